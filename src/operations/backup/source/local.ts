/* A data directory on this machine. */

import { existsSync, readFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join, resolve } from 'node:path'
import { backupFinding } from '../../../backup/findings.ts'
import { MARKER_NAME, parseMarker } from '../../../backup/restore-marker.ts'
import { type Ensemble, readEnsemble, votersOf } from '../../../config/ensemble.ts'
import { parseProperties } from '../../../config/java/properties.ts'
import { type Setting, settingsOf } from '../../../config/member.ts'
import { rootOf } from '../../../datadir/data-files.ts'
import { readMemberFiles } from '../../../datadir/member-files.ts'
import { unknownFinding } from '../../../datadir/resolve/findings.ts'
import type { Layout, LayoutOptions } from '../../../datadir/resolve/layout.ts'
import { layoutFindings } from '../../../datadir/resolve/layout-findings.ts'
import { runningServer } from '../../../datadir/running-server.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { openInput } from '../../../input/open.ts'
import { attempt, throwFileError } from '../../../support/errors.ts'
import { statOf } from '../../../support/file-status.ts'
import { textOrEmpty } from '../../../support/text-or-empty.ts'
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
    async list() {
      // A server that has logged nothing yet may still create its directories.
      if (!isSettled) input = await openInput(options, 'server')
      isSettled = false
      const listing = await listDirectories(input, input.layout)
      const { logs, snapshots, currentEpoch } = listing
      isSettled = logs.length > 0
      // A server that has run may have logs elsewhere. Only a restored directory that was never started has no logs.
      const isUnstarted = (snapshot: SourceFile): boolean => (currentEpoch ?? 0) <= epochOf(snapshot.zxid)
      const hasRun = logs.length === 0 && (!snapshots.every(isUnstarted) || (await runningServer(root)) !== undefined)
      const { layout } = input
      const unknown = hasRun ? (layout?.unknowns ?? []).map((fact) => unknownFinding(fact)) : layoutFindings(layout)
      // Without its logs, a backup lacks everything after the last snapshot.
      const findings = unknown.map((finding) => ({
        ...finding,
        severity: logs.length === 0 ? 'error' : finding.severity,
      }))
      return { ...listing, findings: [...listing.findings, ...findings] }
    },
    open: async (file) =>
      existsSync(pathOf(input, file)) ? scratch.readable(pathOf(input, file), file, signal) : undefined,
    isRunning: async () => (await runningServer(root)) !== undefined,
    close: () => scratch.remove(),
  }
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
    ...memberSettings(layout?.config.value ?? null, id, layout?.root),
  }
}

/** Reads the settings of a member that affect its backups. `root` is set for the image of another host. */
function memberSettings(
  config: string | null,
  id: number | undefined,
  root?: string,
): Pick<Listing, 'voters' | 'findings'> {
  const settingsIn = (file: string | null | undefined): readonly Setting[] => {
    const bytes = file ? attempt(() => readFileSync(file)) : undefined
    return bytes === undefined ? [] : settingsOf(file!, parseProperties(bytes))
  }
  const settings = settingsIn(config)
  const settingOf = (name: string): string | undefined => settings.findLast(({ key }) => key === name)?.value
  const dynamic = settingOf('dynamicConfigFile')
  const ensemble = readEnsemble([...settings, ...settingsIn(root && dynamic ? root + resolve('/', dynamic) : dynamic)])
  const isStandalone = settings.length > 0 && ensemble.servers.size <= 1 && dynamic === undefined
  const voters = isStandalone ? 1 : effectiveVoters(ensemble)

  const role =
    (id === undefined ? undefined : ensemble.servers.get(BigInt(id))?.role) ?? settingOf('peerType')?.toLowerCase()
  const sync = settingOf('observer.syncEnabled') ?? settingOf('syncEnabled') ?? 'true'
  if (role !== 'observer' || sync.toLowerCase() === 'true') return { voters, findings: [] }
  const message = `the member is an observer with syncEnabled=${sync} in ${config}, so it does not log its transactions`
  return { voters, findings: [backupFinding('backup.not-logging', 'error', message)] }
}

function effectiveVoters(ensemble: Ensemble): number | undefined {
  // With hierarchical groups, a majority of the members need not be a quorum, so all members are required.
  // A single voter with observers counts as two, because its members do not have the same logs.
  const count = ensemble.servers.size > 1 ? Math.max(2, votersOf(ensemble).length) : 0
  if (ensemble.groups.size > 0) return 2 * count - 1
  return count === 0 ? undefined : count
}
