/* The entries of undo files, grouped by path in tree order. Only paths and file positions are kept in memory. */

import { closeSync, openSync, readSync } from 'node:fs'
import { prefixChroot } from '../../ensemble/session.ts'
import { limitHeapGrowth } from '../../support/heap-growth.ts'
import { isWithin } from '../../support/znode-path.ts'
import { comparePaths, rebase } from './model.ts'
import { MANY_PATHS } from './read.ts'
import type { LoggedBatch } from './read-undo-file.ts'
import { loggedBatches, undoFileOf, type ZnodeJournal } from './records.ts'
import type { UndoEntry } from './undo-file.ts'

export type LoggedWrite = UndoEntry & {
  /** The transaction that applied it, if that is known. */
  readonly zxid: string | null
}

export interface PathHistory {
  readonly path: string
  /** The writes of the change, oldest first. */
  readonly writes: readonly LoggedWrite[]
  /** The writes of later undos to the same path. */
  readonly later: readonly LoggedWrite[]
  /** The total length of the lines of these writes in the undo files. */
  readonly bytes: number
}

interface BatchSource {
  readonly file: string
  readonly zxid: string | null
}

/** Each entry has three numbers in the index: its batch, and the offset and the length of its line. */
const BATCH = 0
const OFFSET = 1
const LENGTH = 2
const FIELDS_PER_ENTRY = 3
const INITIAL_ENTRIES = 1024

/** Reads and validates the files completely before it yields the first path. Throws `input.*`. */
export async function* pathHistories(
  change: ZnodeJournal,
  laterUndos: readonly ZnodeJournal[],
  signal: AbortSignal,
): AsyncGenerator<PathHistory> {
  using index = new UndoIndex(change)
  for (const journal of [change, ...laterUndos]) {
    for await (const batch of loggedBatches(journal, signal)) index.addBatch(journal, batch)
  }

  const { paths } = index
  // The sort is stable, so within one path the change's own entries stay before the entries of later undos.
  const sortedEntries = Array.from(paths.keys()).sort((a, b) => comparePaths(paths[a]!, paths[b]!))
  let cursor = 0
  while (cursor < sortedEntries.length) {
    const history: GrowingHistory = { path: paths[sortedEntries[cursor]!]!, writes: [], later: [], bytes: 0 }
    while (cursor < sortedEntries.length && paths[sortedEntries[cursor]!] === history.path) {
      index.readInto(history, sortedEntries[cursor]!)
      cursor++
    }
    if (history.writes.length > 0) yield history
  }
}

interface GrowingHistory extends PathHistory {
  readonly writes: LoggedWrite[]
  readonly later: LoggedWrite[]
  bytes: number
}

/** A change can have millions of entries, so their positions are kept in one typed array. */
class UndoIndex {
  /** The path of each entry, relative to the chroot of the change. */
  readonly paths: string[] = []
  private readonly change: ZnodeJournal
  private readonly ownFile: string
  private readonly batches: BatchSource[] = []
  private readonly descriptors = new Map<string, number>()
  private positions = new Float64Array(INITIAL_ENTRIES * FIELDS_PER_ENTRY)

  constructor(change: ZnodeJournal) {
    this.change = change
    this.ownFile = undoFileOf(change.file)
  }

  addBatch(journal: ZnodeJournal, { entries, zxid }: LoggedBatch): void {
    const { change, paths, batches } = this
    const root = change.data.chroot ?? '/'
    const batchIndex = batches.length
    batches.push({ file: undoFileOf(journal.file), zxid })
    for (const { entry, offset, length } of entries) {
      // A later undo may have used another chroot, so its paths are converted to the chroot of the change.
      const serverPath = prefixChroot(journal.data.chroot, entry.path)
      if (!isWithin(serverPath, root)) continue
      if (paths.length * FIELDS_PER_ENTRY === this.positions.length) this.grow()
      if (paths.length === MANY_PATHS) limitHeapGrowth()
      this.positions.set([batchIndex, offset, length], paths.length * FIELDS_PER_ENTRY)
      paths.push(journal === change ? entry.path : rebase(serverPath, root, '/'))
    }
  }

  /**
   * Reads an entry from its undo file and appends it to `history`. An entry of a later undo is skipped if the change
   * itself has not written the path.
   */
  readInto(history: GrowingHistory, entryIndex: number): void {
    const { positions, batches, descriptors, ownFile } = this
    const fieldsStart = entryIndex * FIELDS_PER_ENTRY
    const { file, zxid } = batches[positions[fieldsStart + BATCH]!]!
    if (file !== ownFile && history.writes.length === 0) return

    const descriptor = descriptors.getOrInsertComputed(file, () => openSync(file, 'r'))
    const line = Buffer.allocUnsafe(positions[fieldsStart + LENGTH]!)
    readSync(descriptor, line, 0, line.length, positions[fieldsStart + OFFSET]!)
    const writeList = file === ownFile ? history.writes : history.later
    writeList.push(Object.assign(JSON.parse(line.toString()) as UndoEntry, { zxid }))
    history.bytes += line.length
  }

  [Symbol.dispose](): void {
    for (const descriptor of this.descriptors.values()) closeSync(descriptor)
  }

  private grow(): void {
    const larger = new Float64Array(this.positions.length * 2)
    larger.set(this.positions)
    this.positions = larger
  }
}
