/* A data directory on this machine. */

import { existsSync } from 'node:fs'
import { readdir, readFile, stat } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join, resolve } from 'node:path'
import { MARKER_NAME, parseMarker } from '../../../backup/restore-marker.ts'
import { rootOf } from '../../../datadir/log-files.ts'
import { readMemberFiles } from '../../../datadir/member-files.ts'
import { isLiveLogName } from '../../../datadir/names.ts'
import { unknownFinding } from '../../../datadir/resolve/findings.ts'
import type { LayoutOptions } from '../../../datadir/resolve/layout.ts'
import { layoutFindings } from '../../../datadir/resolve/layout-findings.ts'
import { runningServer } from '../../../datadir/running-server.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { openInput } from '../../../input/open.ts'
import { fileError } from '../../../support/errors.ts'
import { textOrEmpty } from '../../../support/text-or-empty.ts'
import { Scratch } from './scratch.ts'
import { memberSettings } from './settings.ts'
import { type Source, type SourceFile, sourceFiles } from './source.ts'

/** Throws `usage` and `input.*`. */
export async function localSource(options: LayoutOptions, signal: AbortSignal): Promise<Source> {
  let input = await openInput(options, 'server')
  let isSettled = false
  const root = resolve(rootOf(input.snapshots))
  const scratch = new Scratch()
  const copies = new Map<string, string>()
  const names = (directory: string): Promise<string[]> =>
    readdir(directory).catch((error) => Promise.reject(fileError(error, directory)))
  return {
    label: `${hostname()}:${root}`,
    async list() {
      // A server that has logged nothing yet may still create its directories.
      if (!isSettled) input = await openInput(options, 'server')
      isSettled = false
      const { myid, currentEpoch, acceptedEpoch } = await readMemberFiles(input.snapshots)
      const joined = await stat(join(input.snapshots, 'currentEpoch')).catch(() => undefined)
      const markerFile = join(root, MARKER_NAME)
      const marker = parseMarker(await textOrEmpty(markerFile), markerFile)
      const snapshots = sourceFiles(await names(input.snapshots), 'snapshot')
      const logs = sourceFiles(await names(input.logs), 'log')
      isSettled = logs.length > 0
      // A server that has run may have logs elsewhere. Only a restored directory that was never started has no logs.
      const isUnstarted = (only: SourceFile): boolean => (currentEpoch ?? 0n) <= epochOf(only.zxid)
      const hasRun = logs.length === 0 && (!snapshots.every(isUnstarted) || (await runningServer(root)) !== undefined)
      const { layout } = input
      const unknown = hasRun ? (layout?.unknowns ?? []).map((one) => unknownFinding(one)) : layoutFindings(layout)
      const id = myid ?? undefined
      const settings = await memberSettings(layout?.config.value ?? null, id, (file) =>
        readFile(file).catch(() => undefined),
      )
      return {
        id,
        voters: settings.voters,
        logs,
        snapshots,
        currentEpoch: currentEpoch === null ? null : Number(currentEpoch),
        acceptedEpoch: acceptedEpoch === null ? null : Number(acceptedEpoch),
        joinedMs: joined?.mtime.getTime(),
        marker,
        // Without its logs, a backup lacks everything after the last snapshot.
        findings: [
          ...settings.findings,
          ...unknown.map((finding) => ({ ...finding, severity: logs.length === 0 ? 'error' : finding.severity })),
        ],
      }
    },
    async open({ kind, name }) {
      const file = join(kind === 'log' ? input.logs : input.snapshots, name)
      if (!existsSync(file)) return undefined
      if (kind === 'snapshot' || isLiveLogName(name)) return file
      if (!copies.has(name)) copies.set(name, await scratch.decompress(file, name, signal))
      return copies.get(name)
    },
    isRunning: async () => (await runningServer(root)) !== undefined,
    close: () => scratch.remove(),
  }
}
