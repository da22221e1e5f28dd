/*
 * Places the cut of log chop in one pass over the logs. The records up to the target zxid become drafts, which describe
 * the logs to write, and the later ones are totaled as the loss. The scan continues after a reason to refuse, and keeps
 * the first one.
 */

import { makeLogName } from '../../../datadir/names.ts'
import { GAP_CODES } from '../../../datadir/read/order-findings.ts'
import type { LogBatch, LogDone } from '../../../datadir/read/read-logs.ts'
import { OrderCheck } from '../../../datadir/read/zxid-order.ts'
import { LOG_HEADER_BYTES, type LogHeader, writeLogHeader } from '../../../formats/txnlog/header.ts'
import { recordBytes, recordOffset, zxidAt } from '../../../formats/txnlog/scan.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Loss, type Refusal, refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import type { LogDraft } from './drafts.ts'
import { addWrittenPaths } from './omitted.ts'

/** The records of one log that are kept. They end at the offset `end`. */
interface KeptRecords extends Pick<LogDraft, 'records' | 'firstZxid' | 'lastZxid'> {
  readonly end: number
  readonly dbId: bigint
}

/** Divides the records into those that are kept and those that are dropped. */
export class ChopScan {
  readonly findings: Finding[] = []
  readonly drafts: LogDraft[] = []
  readonly headers: { file: string; header: LogHeader }[] = []
  readonly dropped = new DroppedTxns()
  private readonly toZxid: bigint
  private readonly order: OrderCheck
  /** The zxids on both sides of the cut. */
  private readonly nearest: { below: bigint | null; above: bigint | null } = { below: null, above: null }
  private firstRefusal: Refusal | undefined
  private hasFoundZxid = false
  private keptOfCurrentLog: KeptRecords | undefined

  constructor(toZxid: bigint, snapshots: readonly bigint[]) {
    this.toZxid = toZxid
    this.order = new OrderCheck(snapshots)
  }

  addBatch(batch: LogBatch): void {
    const lastKept = lastUpTo(batch, this.toZxid)
    const firstDropped = lastKept + 1
    if (lastKept >= 0) this.keepUpTo(batch, lastKept)
    if (firstDropped < batch.count) this.nearest.above ??= zxidAt(batch, firstDropped)
    this.dropped.add(batch, firstDropped)
  }

  endLog(done: LogDone): void {
    const orderErrors = this.order.endOfFile().filter(({ severity }) => severity === 'error')
    this.findings.push(...orderErrors, ...done.findings)
    // A gap does not block the plan: it is reported and preserved in the copy.
    const mixedHistory = orderErrors.find(({ code }) => !GAP_CODES.has(code))
    if (mixedHistory !== undefined) this.firstRefusal ??= mixedHistoryRefusal(done, mixedHistory)

    // Damage after the cut only adds to the loss. Damage before it may hide records that should be kept.
    if (this.hasFoundZxid) this.dropped.addHidden(done)
    else if (this.nearest.above === null) this.firstRefusal ??= damageBefore(done)

    if (this.keptOfCurrentLog !== undefined) this.addDraft(done, this.keptOfCurrentLog)
    this.keptOfCurrentLog = undefined
  }

  refusal(): Refusal | undefined {
    // Damage takes precedence, because the record may be located after it.
    if (this.hasFoundZxid || this.firstRefusal?.code === 'refused.damaged') return this.firstRefusal
    return missingZxidRefusal(this.toZxid, this.nearest)
  }

  private keepUpTo(batch: LogBatch, row: number): void {
    // A kept record that follows dropped records is out of order.
    if (this.dropped.txns > 0) this.firstRefusal ??= outOfOrder(batch, row)
    this.order.batch({ ...batch, count: row + 1 })

    const zxid = zxidAt(batch, row)
    this.hasFoundZxid ||= zxid === this.toZxid
    this.nearest.below = zxid
    this.keptOfCurrentLog = {
      records: (this.keptOfCurrentLog?.records ?? 0) + row + 1,
      firstZxid: this.keptOfCurrentLog?.firstZxid ?? zxidAt(batch, 0),
      lastZxid: zxid,
      end: recordOffset(batch, row) + recordBytes(batch, row),
      dbId: batch.header.dbId,
    }
  }

  private addDraft(done: LogDone, { records, firstZxid, lastZxid, end, dbId }: KeptRecords): void {
    const { file } = done.log
    if (done.end.kind === 'records') this.headers.push({ file, header: done.end.header })
    const name = makeLogName(firstZxid)
    if (this.drafts.some((draft) => draft.name === name)) {
      const why = `two logs would be named ${name}: they start with the same zxid`
      this.firstRefusal ??= refusal('same-name', why, { name })
    }
    const pieces = [
      { kind: 'bytes', bytes: writeLogHeader(dbId) },
      { kind: 'range', file, from: LOG_HEADER_BYTES, to: end },
    ] as const
    this.drafts.push({ name, pieces, records, firstZxid, lastZxid })
  }
}

/** Index of the last record with a zxid up to `zxid`; -1 when there is none. */
function lastUpTo(batch: LogBatch, zxid: bigint): number {
  let i = batch.count - 1
  while (i >= 0 && zxidAt(batch, i) > zxid) i--
  return i
}

/** Totals the transactions after the cut, for the loss that the plan states. */
class DroppedTxns {
  txns = 0
  private bytes = 0
  private firstZxid: bigint | null = null
  private lastZxid: bigint | null = null
  private readonly znodes = new Set<string>()

  add(batch: LogBatch, from: number): void {
    for (let i = from; i < batch.count; i++) {
      this.bytes += recordBytes(batch, i)
      addWrittenPaths(this.znodes, batch, i)
    }
    if (from >= batch.count) return
    this.txns += batch.count - from
    this.firstZxid ??= zxidAt(batch, from)
    this.lastZxid = zxidAt(batch, batch.count - 1)
  }

  /** Counts the valid records after damage, which normal readers cannot reach. */
  addHidden({ end }: LogDone): void {
    if (end.kind !== 'records') return
    this.bytes += end.rest.endOfNonZero - end.offset
    if (end.rest.hidden === null) return
    this.txns += end.rest.hidden.count
    this.firstZxid ??= end.rest.hidden.firstZxid
    this.lastZxid = end.rest.hidden.lastZxid
  }

  loss(): Loss {
    const { txns, firstZxid, lastZxid, znodes, bytes } = this
    return { txns, firstZxid, lastZxid, znodes: [...znodes], bytes }
  }
}

function missingZxidRefusal(zxid: bigint, { below, above }: { below: bigint | null; above: bigint | null }): Refusal {
  const why =
    below === null
      ? `${hex64(zxid)} is before the first record`
      : `cannot truncate at ${hex64(zxid)}: no record has this zxid`
  return refusal('not-a-boundary', why, { before: below, behind: above })
}

function outOfOrder(batch: LogBatch, i: number): Refusal {
  const why = `${batch.log.file} contains ${hex64(zxidAt(batch, i))} after records that would be dropped: the logs are out of order`
  return refusal('out-of-order', why, { zxid: zxidAt(batch, i), file: batch.log.file })
}

function mixedHistoryRefusal({ log: { file } }: LogDone, { code, message }: Finding): Refusal {
  const why = `${file}: ${message}. Pass the logs of one history only, without overlapping transactions`
  return refusal('out-of-order', why, { finding: code, file })
}

/** Refuses damage before the cut. A torn tail that a crash left before the next log does not count. */
function damageBefore({ log: { file }, findings }: LogDone): Refusal | undefined {
  const problem = findings.find(({ severity }) => severity === 'error')
  if (problem === undefined) return undefined
  const why = `cannot read ${file} up to the truncation point (${problem.message}): salvage it first`
  return refusal('damaged', why, { finding: problem.code, file, offset: problem.offset ?? null })
}
