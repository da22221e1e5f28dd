/* Classifies the entries of a data directory by name: data files, a server's other files, and foreign files. */

import { join } from 'node:path'
import { readEntries } from '../log-files.ts'
import { isStrayName, zxidFromName } from '../names.ts'
import type { DataLocation } from '../resolve/input.ts'

export type EntryKind = 'log' | 'snapshot' | 'epoch' | 'leftover' | 'folder' | 'foreign'

export interface DataEntry {
  readonly file: string
  readonly kind: EntryKind
  /** The zxid in its name. */
  readonly nameZxid: bigint | null
  /** A log in the snapshot directory, or the reverse. A server then refuses to start or ignores the file. */
  readonly misplaced: boolean
  /** @description A copy with more than two parts in its name. Servers read it from 3.6 on. */
  readonly stray: boolean
}

const EPOCHS: ReadonlySet<string> = new Set(['currentEpoch', 'acceptedEpoch'])
const LEFTOVERS: ReadonlySet<string> = new Set(['currentEpoch.tmp', 'acceptedEpoch.tmp', 'updatingEpoch'])

/** Sorted by kind and zxid: snapshots, logs, the rest. Throws `input.*`. */
export async function dataEntries(location: DataLocation): Promise<readonly DataEntry[]> {
  const hasSeparateLogDir = location.logs !== location.snapshots
  const directories = hasSeparateLogDir ? [location.snapshots, location.logs] : [location.snapshots]
  const found: DataEntry[] = []
  for (const directory of directories) {
    for (const entry of await readEntries(directory)) {
      const zxids = {
        log: zxidFromName(entry.name, 'log'),
        // Servers use -1 for a name without a zxid.
        snapshot: zxidFromName(entry.name, 'snapshot') === -1n ? undefined : zxidFromName(entry.name, 'snapshot'),
      }
      const kind = entry.isDirectory() ? 'folder' : kindOf(entry.name, zxids)
      const own = kind === 'log' ? location.logs : location.snapshots
      found.push({
        file: join(directory, entry.name),
        kind,
        nameZxid: kind === 'log' ? zxids.log! : kind === 'snapshot' ? zxids.snapshot! : null,
        misplaced: (kind === 'log' || kind === 'snapshot') && directory !== own,
        stray: (kind === 'log' || kind === 'snapshot') && isStrayName(entry.name),
      })
    }
  }
  return found.sort(byKind)
}

function kindOf(name: string, { log, snapshot }: Record<'log' | 'snapshot', bigint | undefined>): EntryKind {
  if (log !== undefined) return 'log'
  if (snapshot !== undefined) return 'snapshot'
  return EPOCHS.has(name) ? 'epoch' : LEFTOVERS.has(name) ? 'leftover' : 'foreign'
}

const ORDER: readonly EntryKind[] = ['snapshot', 'log', 'epoch', 'leftover', 'folder', 'foreign']

function byKind(a: DataEntry, b: DataEntry): number {
  if (a.kind !== b.kind) return ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind)
  const [left, right] = [a.nameZxid ?? 0n, b.nameZxid ?? 0n]
  return left < right ? -1 : left > right ? 1 : a.file < b.file ? -1 : 1
}
