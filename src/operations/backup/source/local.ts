/* A data directory on this machine. */

import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join, resolve } from 'node:path'
import { parseMarker } from '../../../backup/restore-marker.ts'
import { rootOf } from '../../../datadir/data-files.ts'
import { readMemberFiles } from '../../../datadir/member-files.ts'
import { unknownFinding } from '../../../datadir/resolve/findings.ts'
import type { Layout, LayoutOptions } from '../../../datadir/resolve/layout.ts'
import { layoutFindings } from '../../../datadir/resolve/layout-findings.ts'
import { MARKER_NAME } from '../../../datadir/resolve/stores.ts'
import { runningServer } from '../../../datadir/running-server.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { openInput } from '../../../input/open.ts'
import { throwFileError } from '../../../support/errors.ts'
import { statOf } from '../../../support/file-status.ts'
import type { Finding } from '../../../support/finding.ts'
import { textOrEmpty } from '../../../support/text-or-empty.ts'
import { memberSettings } from './member-settings.ts'
import { Scratch } from './scratch.ts'
import { type Listing, type Source, type SourceFile, sourceFiles } from './source.ts'

type Directories = Pick<Layout, 'snapshots' | 'logs'>

/** Throws `usage` and `input.*`. */
export async function localSource(options: LayoutOptions, signal: AbortSignal): Promise<Source> {
  let input = await openInput(options, 'server')
  let isSettled = false
  const root = resolve(rootOf(input.snapshots))
  const scratch = new Scratch()
  return {
    label: `${hostname()}:${root}`,
    // The pod of a job has a new name in every run.
    host: process.env.KUBERNETES_SERVICE_HOST ? undefined : hostname(),
    async list() {
      // A server that has logged nothing yet may still create its directories.
      if (!isSettled) input = await openInput(options, 'server')
      // If the listing fails, the next call resolves the directories again.
      isSettled = false
      const listing = await listDirectories(input, input.layout)
      const hasLogs = listing.logs.length > 0
      isSettled = hasLogs
      if (hasLogs) return { ...listing, findings: [...listing.findings, ...layoutFindings(input.layout)] }

      const hasRun = hasJoinedLaterEpoch(listing) || (await runningServer(root)) !== undefined
      const findings = missingLogFindings(input.layout, hasRun)
      return { ...listing, findings: [...listing.findings, ...findings] }
    },
    open: async (file) =>
      existsSync(pathOf(input, file)) ? scratch.readable(pathOf(input, file), file, signal) : undefined,
    isRunning: async () => (await runningServer(root)) !== undefined,
    close: () => scratch.remove(),
  }
}

function hasJoinedLaterEpoch({ snapshots, currentEpoch }: Listing): boolean {
  return snapshots.some(({ zxid }) => (currentEpoch ?? 0) > epochOf(zxid))
}

/** Without its logs, a backup lacks everything after the last snapshot, so every doubt about the layout is an error. */
function missingLogFindings(layout: Layout | undefined, hasRun: boolean): Finding[] {
  // A server that has run may have logs elsewhere. Only a restored directory that was never started has no logs.
  const doubts = hasRun ? (layout?.unknowns ?? []).map((fact) => unknownFinding(fact)) : layoutFindings(layout)
  return doubts.map((finding) => ({ ...finding, severity: 'error' }))
}

export const pathOf = ({ logs, snapshots }: Directories, { kind, name }: SourceFile): string =>
  join(kind === 'log' ? logs : snapshots, name)

/** `knownId` takes the place of the myid file. */
export async function listDirectories(
  input: Directories,
  layout: Layout | undefined,
  knownId?: number,
): Promise<Listing> {
  const names = (directory: string): Promise<string[]> => readdir(directory).catch(throwFileError(directory))
  const { myid, currentEpoch, acceptedEpoch } = await readMemberFiles(input.snapshots)
  const markerFile = resolve(rootOf(input.snapshots), MARKER_NAME)
  const id = knownId ?? myid ?? undefined
  return {
    id,
    currentEpoch: currentEpoch === null ? null : Number(currentEpoch),
    acceptedEpoch: acceptedEpoch === null ? null : Number(acceptedEpoch),
    joinedMs: statOf(join(input.snapshots, 'currentEpoch'))?.mtime.getTime(),
    marker: parseMarker(await textOrEmpty(markerFile), markerFile),
    snapshots: sourceFiles(await names(input.snapshots), 'snapshot'),
    logs: sourceFiles(await names(input.logs), 'log'),
    ...memberSettings(layout?.config.value ?? null, id, { root: layout?.root, dataDir: layout?.dataDir.value }),
  }
}
