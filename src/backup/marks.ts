/*
 * Looks up a transaction in the metadata of a timeline. A zxid alone does not identify a transaction, because an
 * ensemble that reverts to older data reuses its zxids. The record hash or the time in a stat disambiguates it.
 */

import { maxOf } from '../support/bigint.ts'
import { countWhile, logOrder, orderByZxid } from './entry-order.ts'
import { isLogEntry, type LogEntry, type Mark, type Position, type SnapshotEntry } from './format.ts'
import type { TimelineContent } from './links.ts'

/** `fits` means that the zxid is inside a stored log, and the timestamp is within that log's time range. */
type Verdict = 'same' | 'fits' | 'different' | 'unknown'

const MARKS_PER_LOG = 2

export const marksOf = (entry: LogEntry | SnapshotEntry): readonly Mark[] =>
  isLogEntry(entry) ? [entry.first, entry.last] : entry.marks

/** Looks up the marks (known transactions) and the logs of a timeline by zxid. The indexes are built on first use. */
export class StoredMarks {
  readonly #logs: readonly LogEntry[]
  readonly #nonLogMarks: readonly Mark[]
  /** One mark per zxid, in zxid order, stored as ids for `#markOf` because there can be a million. */
  #ids: Uint32Array | undefined
  /** For each log in zxid order, the highest zxid in it or in an earlier one. */
  #reach: BigUint64Array | undefined

  constructor({
    logs,
    snapshots,
    positions = [],
  }: Pick<TimelineContent, 'logs' | 'snapshots'> & Partial<TimelineContent>) {
    this.#logs = logs
    const positionMarks = positions.filter((position): position is Position & Mark => position.timeMs !== undefined)
    this.#nonLogMarks = [...snapshots.flatMap(marksOf), ...positionMarks]
  }

  at(zxid: bigint): Mark | undefined {
    return this.between(zxid, zxid)[0]
  }

  /** Both ends are inclusive. */
  between(fromZxid: bigint, toZxid: bigint): readonly Mark[] {
    this.#ids ??= this.#index()
    const ids = this.#ids
    const countBefore = (zxid: bigint): number =>
      countWhile(ids.length, (index) => this.#markOf(ids[index]!).zxid < zxid)
    return Array.from(ids.subarray(countBefore(fromZxid), countBefore(toZxid + 1n)), (id) => this.#markOf(id))
  }

  /** The stored logs that contain the zxid. */
  logsAt(zxid: bigint): LogEntry[] {
    const order = logOrder(this.#logs)
    const logAt = (index: number): LogEntry => this.#logs[order[index]!]!
    this.#reach ??= highestZxidsSoFar(this.#logs, order)

    const containingLogs: LogEntry[] = []
    const startedLogCount = countWhile(order.length, (index) => logAt(index).first.zxid <= zxid)
    // Logs can overlap, so the search goes backwards until no earlier log reaches the zxid.
    for (let i = startedLogCount - 1; i >= 0 && this.#reach[i]! >= zxid; i--) {
      if (logAt(i).last.zxid >= zxid) containingLogs.push(logAt(i))
    }
    return containingLogs
  }

  /**
   * Compares a transaction with the stored mark of its zxid, or else with the time ranges of the logs that contain it.
   */
  compare(mark: Mark): Verdict {
    const { zxid, timeMs } = mark
    const storedMark = this.at(zxid)
    if (storedMark !== undefined) return marksAgree(storedMark, mark) ? 'same' : 'different'

    const logs = this.logsAt(zxid)
    if (logs.length === 0) return 'unknown'
    return logs.every(({ minMs, maxMs }) => minMs <= timeMs && timeMs <= maxMs) ? 'fits' : 'different'
  }

  /** The lowest ids are the marks of snapshots and positions. The first and last mark of each log follow in pairs. */
  #markOf(id: number): Mark {
    const logMarkId = id - this.#nonLogMarks.length
    if (logMarkId < 0) return this.#nonLogMarks[id]!
    const log = this.#logs[Math.floor(logMarkId / MARKS_PER_LOG)]!
    return logMarkId % MARKS_PER_LOG === 0 ? log.first : log.last
  }

  /** Builds `#ids`: sorts all ids by zxid, and removes duplicates in place. */
  #index(): Uint32Array {
    const ids = orderByZxid(this.#nonLogMarks.length + MARKS_PER_LOG * this.#logs.length, (id) => this.#markOf(id).zxid)
    let count = 0
    let previousZxid: bigint | undefined
    // If several marks have the same zxid, the last one is kept.
    for (const id of ids) {
      const { zxid } = this.#markOf(id)
      if (zxid !== previousZxid) count++
      ids[count - 1] = id
      previousZxid = zxid
    }
    return ids.subarray(0, count)
  }
}

function marksAgree(a: Mark, b: Mark): boolean {
  return a.timeMs === b.timeMs && isEqualOrUnknown(a.tree, b.tree) && isEqualOrUnknown(a.hash, b.hash)
}

function isEqualOrUnknown(a: string | undefined, b: string | undefined): boolean {
  return a === undefined || b === undefined || a === b
}

/** The running maximum of the last zxids of the logs, taken in the given order. */
function highestZxidsSoFar(logs: readonly LogEntry[], order: Uint32Array): BigUint64Array {
  const zxids = new BigUint64Array(order.length)
  let highestZxid = 0n
  for (let i = 0; i < order.length; i++) {
    highestZxid = maxOf(highestZxid, logs[order[i]!]!.last.zxid)
    zxids[i] = highestZxid
  }
  return zxids
}
