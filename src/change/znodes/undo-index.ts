/* The entries of undo files, grouped by path in tree order. Only paths and file positions are kept in memory. */

import { closeSync, openSync, readSync } from 'node:fs'
import { prefixChroot } from '../../ensemble/session.ts'
import { limitHeapGrowth } from '../../support/heap-growth.ts'
import { isWithin } from '../../support/znode-path.ts'
import { comparePaths, rebase } from './model.ts'
import { MANY_PATHS } from './read.ts'
import { loggedBatches, undoFileOf, type ZnodeJournal } from './records.ts'
import type { LoggedBatch, UndoEntry } from './undo-file.ts'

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
const FIELDS = 3
const INITIAL_ENTRIES = 1024

/** Reads and validates the files completely before it yields the first path. Throws `input.*`. */
export async function* pathHistories(
  change: ZnodeJournal,
  laterUndos: readonly ZnodeJournal[],
  signal: AbortSignal,
): AsyncGenerator<PathHistory> {
  const index = new UndoIndex(change)
  for (const journal of [change, ...laterUndos]) {
    for await (const batch of loggedBatches(journal, signal)) index.addBatch(journal, batch)
  }

  const { paths } = index
  const order = Array.from(paths.keys()).sort((a, b) => comparePaths(paths[a]!, paths[b]!))
  try {
    let next = 0
    while (next < order.length) {
      const history: GrowingHistory = { path: paths[order[next]!]!, writes: [], later: [], bytes: 0 }
      while (next < order.length && paths[order[next]!] === history.path) {
        index.readInto(history, order[next]!)
        next++
      }
      if (history.writes.length > 0) yield history
    }
  } finally {
    index.close()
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
  private positions = new Float64Array(INITIAL_ENTRIES * FIELDS)

  constructor(change: ZnodeJournal) {
    this.change = change
    this.ownFile = undoFileOf(change.file)
  }

  addBatch(journal: ZnodeJournal, { entries, zxid }: LoggedBatch): void {
    const { change, paths, batches } = this
    const root = change.data.chroot ?? '/'
    const batch = batches.length
    batches.push({ file: undoFileOf(journal.file), zxid })
    for (const { entry, offset, length } of entries) {
      const real = prefixChroot(journal.data.chroot, entry.path)
      if (!isWithin(real, root)) continue
      if (paths.length * FIELDS === this.positions.length) this.grow()
      if (paths.length === MANY_PATHS) limitHeapGrowth()
      this.positions.set([batch, offset, length], paths.length * FIELDS)
      paths.push(journal === change ? entry.path : rebase(real, root, '/'))
    }
  }

  /** Skips an entry of a later undo if the change itself has not written the path. */
  readInto(history: GrowingHistory, entry: number): void {
    const { positions, batches, descriptors, ownFile } = this
    const first = entry * FIELDS
    const { file, zxid } = batches[positions[first + BATCH]!]!
    if (file !== ownFile && history.writes.length === 0) return

    if (!descriptors.has(file)) descriptors.set(file, openSync(file, 'r'))
    const line = Buffer.allocUnsafe(positions[first + LENGTH]!)
    readSync(descriptors.get(file)!, line, 0, line.length, positions[first + OFFSET]!)
    const into = file === ownFile ? history.writes : history.later
    into.push(Object.assign(JSON.parse(line.toString()) as UndoEntry, { zxid }))
    history.bytes += line.length
  }

  close(): void {
    for (const descriptor of this.descriptors.values()) closeSync(descriptor)
  }

  private grow(): void {
    const larger = new Float64Array(this.positions.length * 2)
    larger.set(this.positions)
    this.positions = larger
  }
}
