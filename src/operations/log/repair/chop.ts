/*
 * log chop:
 *
 * 1. All logs are read, and the cut is placed after the last record with the target zxid. The plan is refused if no
 *    record has that zxid, or if the records before it are damaged or out of order.
 * 2. Logs before the cut are copied, the log that contains it is copied up to it, and later logs are omitted. Each copy
 *    is named after its first zxid.
 * 3. The dropped transactions are counted and their paths are listed.
 *
 * The input logs are never modified.
 */

import { removalOf } from '../../../datadir/directory-change.ts'
import { makeLogName, makeSnapshotName } from '../../../datadir/names.ts'
import { headerFindings } from '../../../datadir/read/file-findings.ts'
import { type LogBatch, type LogDone, openLogs, type ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { GAP_CODES, orderCheck } from '../../../datadir/read/zxid-order.ts'
import { targetRefusal } from '../../../datadir/target-checks.ts'
import { LOG_HEADER_BYTES, type LogHeader, writeLogHeader } from '../../../formats/txnlog/header.ts'
import { recordBytes, recordOffset, zxidAt } from '../../../formats/txnlog/scan.ts'
import { spoolStdin } from '../../../io/stdin-copy.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Change, makePlan, type Refusal, refusal, refusedChange } from '../../../support/change.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import { draftsChange, type LogDraft } from './drafts.ts'
import { addWrittenPaths } from './omitted.ts'
import { stepsOf } from './salvage-drafts.ts'

export interface ChopOptions extends ReadLogsOptions {
  readonly toZxid: bigint
  readonly output: string
}

/** Throws `input.*` if a file cannot be opened or decompressed. */
export async function planChop(options: ChopOptions): Promise<Change> {
  const { output } = options
  // The zxids are compared as signed values.
  const toZxid = BigInt.asIntN(64, options.toZxid)
  await spoolStdin(options.logPaths, options.signal)
  const { logs, snapshots, read } = await openLogs(options)
  const scan = new ChopScan(toZxid, snapshots)
  for await (const part of read()) {
    if (part.kind === 'records') scan.addBatch(part)
    else scan.endLog(part)
  }

  const { drafts } = scan
  const findings = [...scan.findings, ...headerFindings(scan.headers), ...newerSnapshotFindings(snapshots, toZxid)]
  const outputRefusal = await targetRefusal(output)
  const refused = scan.refusal() ?? outputRefusal
  const loses = scan.dropped.loss()
  const plan = makePlan({
    kind: 'log chop',
    base: { logs: logs.map(({ file }) => file), toZxid },
    steps: stepsOf(drafts, [], output),
    loses,
    undo: `The input logs are not changed; ${removalOf(output)}.`,
  })
  if (refused !== undefined) return refusedChange(plan, refused, findings)
  return draftsChange({ plan, findings }, drafts, [], options)
}

/** The records of one log that are kept. They end at the offset `end`. */
interface KeptRecords extends Pick<LogDraft, 'records' | 'firstZxid' | 'lastZxid'> {
  readonly end: number
  readonly dbId: bigint
}

/** Divides the records into those that are kept and those that are dropped. */
class ChopScan {
  readonly findings: Finding[] = []
  readonly drafts: LogDraft[] = []
  readonly headers: { file: string; header: LogHeader }[] = []
  readonly dropped = droppedTxns()
  private readonly toZxid: bigint
  private readonly order: ReturnType<typeof orderCheck>
  /** The zxids on both sides of the cut. */
  private readonly nearest: { below: bigint | null; above: bigint | null } = { below: null, above: null }
  private firstRefusal: Refusal | undefined
  private hasFoundZxid = false
  private keptOfCurrentLog: KeptRecords | undefined

  constructor(toZxid: bigint, snapshots: readonly bigint[]) {
    this.toZxid = toZxid
    this.order = orderCheck(snapshots)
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
    if (this.dropped.txns() > 0) this.firstRefusal ??= outOfOrder(batch, row)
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
function droppedTxns() {
  const znodes = new Set<string>()
  let txns = 0
  let bytes = 0
  let firstZxid: bigint | null = null
  let lastZxid: bigint | null = null
  return {
    txns: () => txns,
    add(batch: LogBatch, from: number) {
      for (let i = from; i < batch.count; i++) {
        bytes += recordBytes(batch, i)
        addWrittenPaths(znodes, batch, i)
      }
      if (from >= batch.count) return
      txns += batch.count - from
      firstZxid ??= zxidAt(batch, from)
      lastZxid = zxidAt(batch, batch.count - 1)
    },
    /** Counts the valid records after damage, which normal readers cannot reach. */
    addHidden({ end }: LogDone) {
      if (end.kind !== 'records') return
      bytes += end.rest.endOfNonZero - end.offset
      if (end.rest.hidden === null) return
      txns += end.rest.hidden.count
      firstZxid ??= end.rest.hidden.firstZxid
      lastZxid = end.rest.hidden.lastZxid
    },
    loss: () => ({ txns, firstZxid, lastZxid, znodes: [...znodes], bytes }),
  }
}

/** Warns about snapshots that contain dropped transactions. */
function newerSnapshotFindings(snapshots: readonly bigint[], toZxid: bigint): Finding[] {
  return snapshots
    .filter((snapshot) => snapshot > toZxid)
    .map((snapshot) => {
      const message = `${makeSnapshotName(snapshot)} is newer than the truncation point: loading it restores the dropped transactions`
      const remedy =
        'Do not start a server on the result together with this snapshot. zkops snapshot build --at writes a complete directory.'
      return makeFinding('log.snapshot-above', 'warning', message, { zxid: snapshot, remedy })
    })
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
