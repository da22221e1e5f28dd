/* Classifies every entry of a server's version-2 directories. */

import type { Dirent } from 'node:fs'
import { join } from 'node:path'
import { ascending } from '../../support/bigint.ts'
import { readEntries, snapshotFile } from '../data-files.ts'
import { isStrayName, zxidFromName } from '../names.ts'
import type { DataLocation } from '../resolve/input.ts'
import { EPOCH_FILES, EPOCH_LEFTOVERS } from './epoch/files.ts'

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

/** Sorted by kind and zxid: snapshots, logs, the rest. Throws `input.*`. */
export async function dataEntries(location: DataLocation): Promise<readonly DataEntry[]> {
  const hasSeparateLogDir = location.logs !== location.snapshots
  const directories = hasSeparateLogDir ? [location.snapshots, location.logs] : [location.snapshots]
  const entries: DataEntry[] = []
  for (const directory of directories) {
    for (const entry of await readEntries(directory)) entries.push(dataEntry(entry, directory, location))
  }
  return entries.sort(byKind)
}

function dataEntry(entry: Dirent, directory: string, location: DataLocation): DataEntry {
  const file = join(directory, entry.name)
  const logZxid = zxidFromName(entry.name, 'log')
  const nameZxid = entry.isDirectory() ? null : (logZxid ?? snapshotFile(entry.name).nameZxid)
  if (nameZxid === null) return { file, kind: otherKindOf(entry), nameZxid, misplaced: false, stray: false }

  const kind = logZxid === undefined ? 'snapshot' : 'log'
  const expectedDirectory = kind === 'log' ? location.logs : location.snapshots
  return { file, kind, nameZxid, misplaced: directory !== expectedDirectory, stray: isStrayName(entry.name) }
}

function otherKindOf(entry: Dirent): EntryKind {
  if (entry.isDirectory()) return 'folder'
  if (EPOCH_FILES.some((name) => name === entry.name)) return 'epoch'
  return EPOCH_LEFTOVERS.includes(entry.name) ? 'leftover' : 'foreign'
}

const ORDER: readonly EntryKind[] = ['snapshot', 'log', 'epoch', 'leftover', 'folder', 'foreign']

function byKind(a: DataEntry, b: DataEntry): number {
  if (a.kind !== b.kind) return ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind)
  return ascending(a.nameZxid ?? 0n, b.nameZxid ?? 0n) || (a.file < b.file ? -1 : 1)
}
