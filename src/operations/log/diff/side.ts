/* A cursor over the records of one member's logs, for `log diff`. */

import { listLogs, versionDirectoryIn } from '../../../datadir/data-files.ts'
import { GAP_CODES } from '../../../datadir/read/order-findings.ts'
import {
  type LogBatch,
  type LogDone,
  type OpenLogs,
  openLogs,
  type ReadOptions,
} from '../../../datadir/read/read-logs.ts'
import { payloadLength, recordIndex } from '../../../datadir/read/record-table.ts'
import { type Gap, OrderCheck } from '../../../datadir/read/zxid-order.ts'
import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { FIELD, RECORD_HEAD_BYTES } from '../../../formats/txnlog/ops.ts'
import { recordBytes, recordOffset, zxidAt } from '../../../formats/txnlog/scan.ts'
import type { Tail } from '../../../formats/txnlog/tail.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import type { MemberLocation } from '../../../input/member/open.ts'
import { openInput } from '../../../input/open.ts'
import { maxOf } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count } from '../../../support/json-types.ts'
import { syncSnapshot } from '../repair/chain.ts'

/** One member's files. */
export interface ComparedInput {
  /** A log, a log directory, the data directory or its zoo.cfg. */
  readonly where: string
  /** The snapshot directory, if it is separate from the logs. */
  readonly data?: string | undefined
  /** Set if `where` is the log directory of a member. */
  readonly opened?: MemberLocation
  /** A zxid at which this member's tree is known to equal the other side's. */
  readonly sameAt?: bigint | undefined
}

/** The location of a record. */
export interface RecordAt {
  readonly file: string
  readonly offset: Count
  /** @description Size of the complete record. */
  readonly bytes: Count
}

/** One side of a comparison: a walk over its records in file order. */
export class Side {
  /** The path as specified. */
  readonly where: string
  /** The number of log files. */
  readonly logs: number
  /** The zxids of this side's snapshots. */
  private readonly snapshots: readonly bigint[]
  /** A zxid at which both sides are known to have the same tree, or -1 if there is none. */
  readonly sameAt: bigint
  private readonly parts: AsyncGenerator<LogBatch | LogDone>
  private readonly order: OrderCheck
  /** The current batch. Rows from `row` on are not yet consumed. */
  batch: LogBatch | undefined
  row = 0
  /** The number of consumed records. */
  records = 0
  firstZxid: bigint | null = null
  /** The zxid of the last consumed record, and the highest one so far. */
  lastZxid: bigint | null = null
  highestZxid: bigint | null = null
  /** How the last log ends. */
  tail: Tail | null = null
  /** The number of records that repeat an earlier zxid, as in copied or overlapping logs. */
  repeated = 0
  readonly findings: Finding[] = []

  private constructor(where: string, logReader: OpenLogs, snapshots: readonly bigint[], sameAt: bigint) {
    this.sameAt = sameAt
    this.where = where
    this.logs = logReader.logs.length
    this.snapshots = snapshots
    this.parts = logReader.read({ passUnknown: true })
    this.order = new OrderCheck(snapshots)
  }

  /** Throws `input.*`. */
  static async open(
    { where, data: snapshotDirectory, opened, sameAt = -1n }: ComparedInput,
    options: ReadOptions,
  ): Promise<Side> {
    const input = await openInput({ ...options, fallback: undefined, opened, logPaths: [where] }, 'logs')
    const logReader = await openLogs(input)
    const separateSnapshots =
      snapshotDirectory === undefined ? [] : (await listLogs(await versionDirectoryIn(snapshotDirectory))).snapshots
    const side = new Side(where, logReader, [...logReader.snapshots, ...separateSnapshots], sameAt)
    side.findings.push(...input.findings)
    return side
  }

  /** Whether a snapshot was found next to the logs or in the specified snapshot directory. */
  get hasSnapshots(): boolean {
    return this.snapshots.length > 0
  }

  get gaps(): readonly Gap[] {
    return this.order.gaps
  }

  /** Whether the current batch has an unconsumed record. */
  get hasNext(): boolean {
    return this.batch !== undefined && this.row < this.batch.count
  }

  /** Reads until a record is available. Returns false at the end of the logs. */
  async fill(): Promise<boolean> {
    while (!this.hasNext) {
      const next = await this.parts.next()
      if (next.done) {
        this.batch = undefined
        return false
      }
      if (next.value.kind === 'end') {
        this.tail = next.value.tail
        // Gap findings are dropped here. The comparison reports gaps itself, using the other side's records.
        this.findings.push(...this.order.endOfFile().filter(({ code }) => !GAP_CODES.has(code)), ...next.value.findings)
        continue
      }
      this.batch = next.value
      this.row = 0
      this.order.batch(next.value)
    }
    return true
  }

  /** The zxid of the current record, or null at the end. */
  get nextZxid(): bigint | null {
    return this.hasNext ? zxidAt(this.batch!, this.row) : null
  }

  /** Consumes `rows` records of the batch. */
  pass(rows: number): void {
    const batch = this.batch!
    this.firstZxid ??= zxidAt(batch, this.row)
    this.row += rows
    this.records += rows
    this.lastZxid = zxidAt(batch, this.row - 1)
    if (this.highestZxid === null || this.lastZxid > this.highestZxid) this.highestZxid = this.lastZxid
  }

  /** Counts the unconsumed records of the batch with zxids below `zxid`, or all of them if it is null. */
  rowsBelow(zxid: bigint | null): number {
    const { view, table, count } = this.batch!
    if (zxid === null) return count - this.row
    // Comparing the halves allocates no bigint per record.
    const epoch = Number(epochOf(zxid))
    const counter = Number(counterOf(zxid))
    let row = this.row
    for (; row < count; row++) {
      const at = recordIndex(table, row) + FIELD.zxid
      const rowEpoch = view.getInt32(at)
      const rowCounter = view.getUint32(at + INT_BYTES)
      if (rowEpoch > epoch || (rowEpoch === epoch && rowCounter >= counter)) break
    }
    return row - this.row
  }

  /** Returns a view of the payload that is `ahead` records after the current one. */
  payload(ahead = 0): Uint8Array {
    const { bytes, table } = this.batch!
    const row = this.row + ahead
    const at = recordIndex(table, row) + RECORD_HEAD_BYTES
    return bytes.subarray(at, at + payloadLength(table, row))
  }

  /** Returns the location of the record that is `ahead` records after the current one. */
  at(ahead = 0): RecordAt {
    const batch = this.batch!
    const row = this.row + ahead
    return { file: batch.log.file, offset: recordOffset(batch, row), bytes: recordBytes(batch, row) }
  }

  /** Finds a snapshot received between `after` and the next logged zxid, `before`, which is null if the logs end. */
  syncSnapshot(after: bigint, before: bigint | null): bigint | undefined {
    if (before === null) return this.snapshots.find((zxid) => zxid > after)
    // Older snapshots suggest a lost log instead of a sync. If the trees are known to be equal at or after the newest
    // snapshot, only that one is passed on, so that the older ones do not count.
    const newestSnapshot = this.snapshots.filter((zxid) => zxid < before).reduce(maxOf, -1n)
    return syncSnapshot(newestSnapshot <= this.sameAt ? [newestSnapshot] : this.snapshots, after, before)
  }

  async close(): Promise<void> {
    await this.parts.return(undefined)
  }
}
