/* Follows the logs of a source, and stores the records that the caller selects. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { LogEntry } from '../../../backup/format.ts'
import type { Span } from '../../../backup/spans.ts'
import type { UploadTarget } from '../../../backup/upload.ts'
import type { Kernel } from '../../../formats/kernel/kernel.ts'
import { FIELD, OP } from '../../../formats/txnlog/ops.ts'
import type { RecordBatch } from '../../../formats/txnlog/scan.ts'
import { beginsEpoch } from '../../../formats/zxid.ts'
import { ascending, maxOf, minOf } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import type { TaskContext } from '../../../support/progress.ts'
import type { LiveLog } from '../../log/tail/live-log.ts'
import { isStandalone, type Listing, type Source, type SourceFile } from '../source/source.ts'
import type { Records } from './chains.ts'
import { type Claim, type EpochStart, idleLink, linkAt } from './epoch-link.ts'
import { markAt, openLog, type Run, runsOf, Segment } from './records.ts'

/** How long to wait for a running server to finish writing a record that looks damaged. */
const WRITE_MS = 200
/**
 * Objects that end where the server's logs end can expire together with a snapshot. But each costs several requests,
 * so among thousands of small logs, only the newest ones get an object of their own.
 */
const SEPARATE_LOGS = 64
const JOINED_BYTES = 256 << 10

/** Called with the last transaction that has been passed to an upload. It is not yet durable. */
export type StoreListener = (zxid: bigint, listing: Listing) => Promise<void>

export interface ReadContext extends TaskContext {
  readonly kernel: Kernel
}

interface LogStore extends UploadTarget {
  addLog(entry: LogEntry): Promise<void>
  addIdleLink(claim: Claim): void
  readonly onStore: StoreListener | undefined
}

export interface LogTarget {
  /** Logs that end before this zxid are not read. */
  readonly fromZxid: bigint
  /** Records after this zxid are skipped, after which the shipper cannot be used again. */
  limit?(): bigint | undefined
  /** The zxids in a range for which `onRecords` needs marks. */
  wanted(fromZxid: bigint, toZxid: bigint): readonly bigint[]
  /** Returns the parts to store. */
  onRecords(records: Records, listing: Listing): readonly Span[] | undefined
  readonly store?: LogStore
}

export interface LogPass {
  /** Whether every complete record of the listed logs is stored. */
  readonly complete: boolean
  /** False if the deadline ended the pass. */
  readonly isAtEnd: boolean
  readonly findings: readonly Finding[]
}

export class LogShipper {
  readonly #source: Source
  readonly #target: LogTarget
  readonly #context: ReadContext
  #currentLog: LiveLog | undefined
  /** The zxid in the name of the last log that was opened or skipped. */
  #logZxid = -1n
  /** The record before the next one: `none` at the start, and `unknown` after a skipped or damaged log. */
  #previousRecord: EpochStart['previous'] = 'none'
  /** The last record that was read. */
  #lastZxid = 0n
  #isPastLimit = false
  /** The repository object that is being filled with consecutive records. */
  #segment: Segment | undefined
  /** The previous segment, which is synced while the next one is filled. */
  #endingSegment: Promise<LogEntry> | undefined
  #lastTailCheck: { readonly log: LiveLog; readonly offset: number; readonly findings: readonly Finding[] } | undefined

  constructor(source: Source, context: ReadContext, target: LogTarget) {
    this.#source = source
    this.#target = target
    this.#context = context
  }

  /** False after a truncation, resync or restore of the member, and past the limit. The position is then invalid. */
  isValid(): boolean {
    return !this.#isPastLimit && (this.#currentLog?.refreshState() ?? 'same') === 'same'
  }

  /** Stores the new records. It stops early at `deadline`, a value of `performance.now()`. */
  async ship(listing: Listing, deadline = Number.POSITIVE_INFINITY): Promise<LogPass> {
    const findings: Finding[] = []
    const { logs } = listing
    const stopped = { complete: false, isAtEnd: false, findings }
    if (!(await this.#read(listing, deadline))) return stopped
    for (const [index, log] of logs.entries()) {
      if (log.zxid <= this.#logZxid) continue
      // A server completes a log before it creates the next, and the listing is older than the read.
      if (!this.#joinsSegment(logs.length - index)) await this.#endSegment(listing)
      findings.push(...(await this.#leave(log.zxid)))
      await this.#enter(log, logs[index + 1])
      if (!(await this.#read(listing, deadline))) return stopped
    }

    const damage = await this.#tailDamage(listing, deadline)
    await this.#endSegment(listing)
    await this.#registerEndedSegment()
    const complete = damage.length === 0 && !this.#isPastLimit
    const previousRecord = this.#previousRecord
    const hasLastRecord = previousRecord !== 'none' && previousRecord !== 'unknown'
    const claim = complete && hasLastRecord ? idleLink(previousRecord, listing) : undefined
    if (claim !== undefined) this.#target.store?.addIdleLink(claim)
    return { complete, isAtEnd: true, findings: [...findings, ...damage] }
  }

  #joinsSegment(remainingLogs: number): boolean {
    return remainingLogs > SEPARATE_LOGS && (this.#segment?.rawBytes ?? 0) < JOINED_BYTES
  }

  /** Opens a log, or skips it if the next one starts before the records that are needed. */
  async #enter(log: SourceFile, next: SourceFile | undefined): Promise<void> {
    this.#logZxid = log.zxid
    const isNeeded = next === undefined || next.zxid >= this.#target.fromZxid
    if (isNeeded) this.#context.progress.start(log.name, undefined, 'bytes')
    this.#currentLog = isNeeded
      ? await openLog(this.#source, log, this.#context.kernel, this.#context.signal)
      : undefined
    if (this.#currentLog === undefined) this.#previousRecord = 'unknown'
  }

  async close(): Promise<void> {
    this.#currentLog?.close()
    this.#currentLog = undefined
    await this.#segment?.abort()
    await this.#endingSegment?.catch(() => {})
  }

  /** Returns false if the deadline came first. */
  async #read(listing: Listing, deadline: number): Promise<boolean> {
    for await (const batch of this.#currentLog?.read() ?? []) {
      for (const run of runsOf(batch)) await this.#take(batch, run, listing)
      this.#context.progress.update(this.#currentLog!.offset)
      if (performance.now() < deadline) continue
      await this.#endSegment(listing)
      await this.#registerEndedSegment()
      return false
    }
    return true
  }

  /**
   * Offers a run of consecutive records to the target, and stores the spans that it selects. The target sees only
   * marks, which identify the first record, the last and those that it asks for, and a link if the run begins an epoch.
   */
  async #take(batch: RecordBatch, { row, fromZxid, toZxid: end }: Run, listing: Listing): Promise<void> {
    const toZxid = minOf(end, this.#target.limit?.() ?? end)
    this.#isPastLimit ||= toZxid < end
    const rowOf = (zxid: bigint): number => row + Number(zxid - fromZxid)
    // A server logs a request that it cannot parse under the previous zxid. Such a record changes nothing.
    if (toZxid <= this.#lastZxid || toZxid < fromZxid) return

    const { store, wanted: zxidsToMark, onRecords } = this.#target
    const firstNewZxid = maxOf(fromZxid, this.#lastZxid + 1n)
    const marks = [...new Set([firstNewZxid, ...zxidsToMark(firstNewZxid, toZxid), toZxid])]
      .sort(ascending)
      .map((zxid) => markAt(batch, rowOf(zxid)))
    let link: Claim | undefined
    if (beginsEpoch(this.#lastZxid, fromZxid)) {
      // The table has two entries per record, of which the first is its offset.
      const recordAt = batch.table[2 * row]!
      const keepsTree = batch.view.getInt32(recordAt + FIELD.type) === OP.createSession
      link = linkAt({ previous: this.#previousRecord, first: marks[0]!, keepsTree }, await this.#source.list())
    }

    const spansToStore =
      onRecords({ fromZxid: firstNewZxid, toZxid, logZxid: this.#logZxid, link, marks }, listing) ?? []
    for (const span of spansToStore) {
      if (!this.#segment?.accepts(span.fromZxid)) await this.#endSegment(listing)
      this.#segment ??= new Segment(store!, markAt(batch, rowOf(span.fromZxid)))
      await this.#segment.append(batch, rowOf(span.fromZxid), rowOf(span.toZxid))
      await store!.onStore?.(span.toZxid, listing)
    }
    this.#previousRecord = marks.at(-1)!
    this.#lastZxid = toZxid
  }

  async #endSegment(listing: Listing): Promise<void> {
    if (this.#segment === undefined) return
    await this.#registerEndedSegment()
    this.#endingSegment = this.#segment.end(isStandalone(listing, this.#lastZxid))
    // `registerEndedSegment` reports the failure.
    this.#endingSegment.catch(() => {})
    this.#segment = undefined
  }

  async #registerEndedSegment(): Promise<void> {
    const entry = await this.#endingSegment
    this.#endingSegment = undefined
    if (entry !== undefined) await this.#target.store!.addLog(entry)
  }

  /** Closes the current log. Its end is examined only if the next log does not continue it. */
  async #leave(nextLogZxid: bigint): Promise<readonly Finding[]> {
    const log = this.#currentLog
    if (log === undefined) return []
    const end = nextLogZxid === this.#lastZxid + 1n ? undefined : await log.end(false)
    log.close()
    this.#currentLog = undefined
    if (end?.tail !== 'damaged') return []
    this.#previousRecord = 'unknown'
    return end.findings.map((finding) => ({ ...finding, severity: 'warning' }))
  }

  /** Examines the end of the newest log once, and again whenever reading is stuck at a new offset. */
  async #tailDamage(listing: Listing, deadline: number): Promise<readonly Finding[]> {
    const log = this.#currentLog
    if (log === undefined) return []
    const { offset } = log
    if (this.#lastTailCheck?.log === log && this.#lastTailCheck.offset === offset) return this.#lastTailCheck.findings
    const wasIntact = this.#lastTailCheck?.findings.length === 0
    if (wasIntact && !log.isStuck) return []

    const end = await log.end(true)
    if (end.tail === 'damaged') {
      await sleep(WRITE_MS, undefined, { signal: this.#context.signal })
      await this.#read(listing, deadline)
    }
    // If the second read has advanced, the record was only being written.
    const isDamaged = end.tail === 'damaged' && log.offset === offset
    this.#lastTailCheck = {
      log,
      offset,
      findings: isDamaged ? end.findings.filter(({ severity }) => severity === 'error') : [],
    }
    return this.#lastTailCheck.findings
  }
}
