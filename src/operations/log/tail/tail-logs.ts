/* log tail: prints the last records of a log, and follows new ones. */

import { setTimeout as sleep } from 'node:timers/promises'
import { isDirectory, type LogFile } from '../../../datadir/data-files.ts'
import { type LogBatch, openLogs } from '../../../datadir/read/read-logs.ts'
import { OrderCheck } from '../../../datadir/read/zxid-order.ts'
import { createKernel } from '../../../formats/kernel/create.ts'
import { openSource } from '../../../io/byte-source.ts'
import { isCode, unlessError, ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { type DumpBatch, type DumpLogOptions, recordSelector, withDecoder } from '../dump.ts'
import { createRecordBuffer, lastRecords } from './last-records.ts'
import { type FileState, LiveLog, type LiveLogOptions } from './live-log.ts'
import { isNewer, type LogLocation, logLocation } from './log-location.ts'
import { changeFinding, jumpFinding, waitingFinding } from './notes.ts'

const FIRST_PAUSE_MS = 50
const MAX_PAUSE_MS = 200
/** How long an invalid end is assumed to be a write in progress. */
const STUCK_MS = 3000

export interface TailLogOptions
  extends Pick<DumpLogOptions, 'filter' | 'decode' | 'juteMaxbuffer' | 'signal' | 'progress'> {
  /** A log file, a log directory or a data directory. */
  readonly location: string
  /** The number of trailing records to print. */
  readonly lines: number
  /** Keeps printing new records until the signal aborts. */
  readonly follow: boolean
}

/** Findings that are reported between records. */
interface TailNote {
  readonly kind: 'note'
  readonly findings: readonly Finding[]
  /** False if a log is damaged. The exit code is then 3. */
  readonly readable: boolean
}

/** Throws `input.*` if the path is missing, or if it has no logs and `follow` is off. */
export async function* tailLogs(options: TailLogOptions): AsyncGenerator<DumpBatch | TailNote> {
  if (options.follow) return yield* followLogs(options)
  const logReader = await openLogs({ ...options, logPaths: [options.location] })
  const { records, ends, unmatched } = await lastRecords(logReader, options.lines, options)
  for (const record of records) yield* withDecoder(record, options)
  for (const { findings, readable } of ends) yield note(findings, readable)
  if (unmatched.length > 0) yield note(unmatched)
}

/**
 * log tail -f:
 *
 * 1. The last existing records are printed. They are collected from the newest log backwards.
 * 2. Each poll lists the directory and then reads the newest log to its end. File change notifications are not reliable
 *    enough to replace polling.
 * 3. If the listing taken before the read shows a newer log, the current one is complete, because a server flushes a
 *    log before it creates the next. Its end is classified, and the next log is read from the start.
 * 4. Every change other than an append is reported: a truncated, removed or rewritten log (TRUNC or a resync), zxids
 *    that jump (a SNAP sync) or decrease, and an invalid end.
 *
 * Every complete record is yielded once, in file order, and no incomplete one. Memory use is constant.
 *
 * Runs until the signal aborts, and then throws. Throws `input.missing` if the path does not exist, and `usage` for
 * input that cannot grow.
 */
async function* followLogs(options: TailLogOptions): AsyncGenerator<DumpBatch | TailNote> {
  await requireFollowable(options)
  using follower = new Follower(await logLocation(options.location), options)
  yield* follower.start()
  let pauseMs = FIRST_PAUSE_MS
  for (;;) {
    for await (const part of follower.poll()) {
      pauseMs = FIRST_PAUSE_MS
      yield part
    }
    await sleep(pauseMs, undefined, { signal: options.signal })
    pauseMs = Math.min(pauseMs * 2, MAX_PAUSE_MS)
  }
}

class Follower {
  private readonly location: LogLocation
  private readonly options: TailLogOptions
  private readonly liveOptions: LiveLogOptions
  private readonly select: (batch: LogBatch, maxRecords: number) => number
  private order: OrderCheck
  /** The log being read. Undefined until one exists. */
  private current: LiveLog | undefined
  /** Where the current log has invalid data after its last record, and when that was first seen. */
  private stuck: { readonly offset: number; readonly since: number; isReported: boolean } | undefined

  constructor(location: LogLocation, options: TailLogOptions) {
    this.location = location
    this.options = options
    this.liveOptions = { kernel: createKernel(), juteMaxbuffer: options.juteMaxbuffer, signal: options.signal }
    this.select = recordSelector(options.filter)
    this.order = new OrderCheck(location.snapshots)
  }

  /** Yields the last existing records. */
  async *start(): AsyncGenerator<DumpBatch | TailNote> {
    const { location, options } = this
    const logs = await location.list()
    location.remember(logs)
    const newest = location.isSingleLog ? logs[0] : logs.at(-1)
    if (newest === undefined) {
      yield note([waitingFinding(options.location)])
      return
    }
    this.current = new LiveLog(newest, this.liveOptions)
    const recordBuffer = createRecordBuffer(options.lines)
    for await (const batch of this.current.read()) {
      this.order.batch(batch)
      // Ordering problems in existing records are not reported.
      this.order.endOfFile()
      const count = this.select(batch, Number.POSITIVE_INFINITY)
      if (count > 0) recordBuffer.add({ ...batch, count })
    }
    const olderLogs = location.isSingleLog ? [] : logs.slice(0, -1)
    for (const record of await readLastRecords(olderLogs, options.lines - recordBuffer.records.length, options)) {
      yield* withDecoder(record, options)
    }
    for (const record of recordBuffer.records) yield* withDecoder(record, options)
  }

  /** Yields the records and changes since the previous poll. */
  async *poll(): AsyncGenerator<DumpBatch | TailNote> {
    for (;;) {
      const logs = await this.location.list()
      yield* this.changes(logs)
      yield* this.records()
      const next = logs.find((log) => this.current === undefined || isNewer(log, this.current.log))
      if (next !== undefined) yield* this.switchToLog(next)
      this.location.remember(logs)
      // Several logs may have been created since the last poll. A switch fails if the next log has disappeared.
      const hasSwitched = next !== undefined && this.current?.log === next
      if (hasSwitched) continue
      yield* this.stuckEnd()
      return
    }
  }

  /** Handles truncation, removal and rewriting of the current log. */
  private async *changes(logs: readonly LogFile[]): AsyncGenerator<TailNote> {
    const previousLog = this.current
    if (previousLog === undefined) return
    const fileState = previousLog.refreshState()
    if (fileState === 'same') return
    if (fileState === 'removed' && (await this.isPurged(previousLog, logs))) return

    previousLog.close()
    this.current = await this.reopened(previousLog, fileState)
    this.order = new OrderCheck(this.location.snapshots)
    if (previousLog.lastZxid !== null) {
      yield note([changeFinding(previousLog, fileState, this.current?.lastZxid ?? null)])
    }
  }

  /** A purge removes only logs that have a successor. The open file is still read to its end. */
  private async isPurged({ log }: LiveLog, logs: readonly LogFile[]): Promise<boolean> {
    const hasNewer = (listing: readonly LogFile[]) => listing.some((other) => isNewer(other, log))
    // The successor may have been created after the listing.
    return hasNewer(logs) || hasNewer(await this.location.list())
  }

  /** A rewritten log is read from its start. After a truncation or removal, reading resumes at the end. */
  private async reopened(previousLog: LiveLog, fileState: FileState): Promise<LiveLog | undefined> {
    const remainingLog = fileState === 'removed' ? this.location.survivingLogs().at(-1) : previousLog.log
    const log = remainingLog === undefined ? undefined : openLive(remainingLog, this.liveOptions)
    if (fileState !== 'rewritten') {
      for await (const _ of log?.read() ?? []) {
        // Reading moves the offset past the records that remain.
      }
    }
    return log
  }

  private async *records(): AsyncGenerator<DumpBatch | TailNote> {
    for await (const batch of this.current?.read() ?? []) {
      this.order.batch(batch)
      // A live log has no end, so the ordering findings are collected after each batch.
      const anomalies = this.order.endOfFile().map(jumpFinding)
      const count = this.select(batch, Number.POSITIVE_INFINITY)
      if (count > 0) yield* withDecoder({ ...batch, count }, this.options)
      if (anomalies.length > 0) yield note(anomalies)
    }
  }

  private async *switchToLog(log: LogFile): AsyncGenerator<TailNote> {
    const next = openLive(log, this.liveOptions)
    if (next === undefined) return
    const previousLog = this.current
    this.current = next
    this.stuck = undefined
    if (previousLog === undefined) return
    yield* endNotes(previousLog, { isLast: false })
    previousLog.close()
  }

  /** Reports invalid data after the last record if it does not become a complete record in time. */
  private async *stuckEnd(): AsyncGenerator<TailNote> {
    const { current, stuck } = this
    if (!current?.isStuck) {
      this.stuck = undefined
    } else if (stuck?.offset !== current.offset) {
      this.stuck = { offset: current.offset, since: performance.now(), isReported: false }
    } else if (!stuck.isReported && performance.now() - stuck.since > STUCK_MS) {
      stuck.isReported = true
      yield* endNotes(current, { isLast: true })
    }
  }

  [Symbol.dispose](): void {
    this.current?.close()
  }
}

/** Only a directory or an uncompressed regular file can be followed. A pipe has no size. */
async function requireFollowable({ location, signal }: TailLogOptions): Promise<void> {
  if (location !== '-' && (await isDirectory(location))) return
  const source = await openSource(location, signal)
  await source.close()
  if (source.compression === 'none' && source.sizeBytes !== undefined) return
  throw new ZkopsError('usage', `cannot follow ${location === '-' ? 'standard input' : location}`, {
    hint: 'Pass a log directory or a log that a server is writing, or omit --follow.',
  })
}

/** Returns undefined if the file no longer exists. */
function openLive(log: LogFile, options: LiveLogOptions): LiveLog | undefined {
  return unlessError('input.missing', () => new LiveLog(log, options))
}

async function readLastRecords(
  logs: readonly LogFile[],
  maxRecords: number,
  options: TailLogOptions,
): Promise<readonly LogBatch[]> {
  if (logs.length === 0 || maxRecords <= 0) return []
  try {
    const logReader = await openLogs({ ...options, logPaths: logs.map(({ file }) => file) })
    const { records } = await lastRecords(logReader, maxRecords, options)
    return records
  } catch (error) {
    // A log may have been purged after the listing.
    if (isCode(error, 'input.missing')) return []
    throw error
  }
}

async function* endNotes(log: LiveLog, { isLast }: { readonly isLast: boolean }): AsyncGenerator<TailNote> {
  const { findings, tail } = await log.end(isLast)
  if (findings.length > 0) yield note(findings, tail !== 'damaged')
}

function note(findings: readonly Finding[], readable = true): TailNote {
  return { kind: 'note', findings, readable }
}
