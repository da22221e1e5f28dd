/*
 * log history: lists every change to a znode or a subtree, in zxid order.
 *
 * 1. Only records that contain the bytes of the path are decoded (path-rows.ts), plus the closeSession records of
 *    sessions that own ephemerals below it.
 * 2. Each record updates the state known from the logs so far (watched-znodes.ts), which produces the events.
 * 3. Events outside the window update the state, but are not returned.
 * 4. With audit logs, each event is joined with a user and an address (audit.ts).
 */

import { txnAt } from '../../formats/txnlog/decode.ts'
import { recordOffset } from '../../formats/txnlog/scan.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import { limitHeapGrowth } from '../../support/heap-growth.ts'
import { checkStoredPath, childPath } from '../../support/znode-path.ts'
import type { PayloadDecoder } from '../read/decode-payloads.ts'
import type { ReadLogsOptions } from '../read/read-logs.ts'
import type { AuditInfo, AuditJoin } from './audit.ts'
import { pathRows } from './path-rows.ts'
import {
  emptyResultFinding,
  type HistoryBatch,
  type HistoryLogEnd,
  type HistoryRange,
  type HistoryWindow,
  inWindow,
  omittedFinding,
  readLogHistory,
} from './read-history.ts'
import { WatchedRows } from './watched-rows.ts'
import { WatchedZnodes } from './watched-znodes.ts'
import type { ZnodeEvent } from './znode-events.ts'

export interface LogHistoryOptions extends ReadLogsOptions {
  readonly path: string
  readonly recursive: boolean
  readonly window: HistoryWindow
  /** Audit logs of the servers. */
  readonly audit: readonly string[]
  /** If false, only sizes are reported. */
  readonly data: boolean
  /** Detect the format of payloads and decode them. */
  readonly decode: boolean
  /** The maximum number of changes to return. The rest are only counted. */
  readonly limit?: number | undefined
}

export interface HistoryEvent extends ZnodeEvent {
  /** With audit logs only. */
  readonly audited?: AuditInfo
}

export interface HistoryEvents {
  readonly kind: 'events'
  readonly events: readonly HistoryEvent[]
  /** Present if decoding was requested. */
  readonly decode?: PayloadDecoder
}

/** Yielded after the last log. */
export interface HistoryDone extends HistoryRange {
  readonly kind: 'done'
  readonly findings: readonly Finding[]
  readonly omitted: number
}

/** Events per batch: few enough to be collected in V8's young generation. */
const EVENTS_PER_BATCH = 256
/** From this count on, garbage would take a large part of the memory. */
const MANY_EVENTS = 50_000

/** Throws `usage` for an invalid path, and `input.*` if a log path or an audit log is missing. */
export async function* logHistory(
  options: LogHistoryOptions,
): AsyncGenerator<HistoryEvents | HistoryLogEnd | HistoryDone> {
  const { path, recursive, window } = options
  checkStoredPath(path)
  const descendantPrefix = childPath(path, '')
  const isWatched = (znode: string): boolean => znode === path || (recursive && znode.startsWith(descendantPrefix))
  const scan = new HistoryScan(options, isWatched, await loadAudit(options, isWatched))
  const decoderField = await loadDecoder(options)

  // The generator returns the zxid range of the logs, which `for await` would discard, so it is iterated by hand.
  const history = readLogHistory(options, window)
  let next = await history.next()
  for (; !next.done; next = await history.next()) {
    const part = next.value
    if (part.kind === 'end') {
      yield part
    } else {
      for (const events of scan.eventsIn(part)) yield { kind: 'events', events, ...decoderField }
    }
  }
  yield scan.finish(next.value)
}

async function loadAudit(
  { audit, signal }: LogHistoryOptions,
  isWatched: (znode: string) => boolean,
): Promise<AuditJoin | undefined> {
  if (audit.length === 0) return undefined
  const { readAudit } = await import('./audit.ts')
  return readAudit(audit, isWatched, signal)
}

/** The decoder is imported on demand, because it needs zlib. */
async function loadDecoder(options: LogHistoryOptions): Promise<Pick<HistoryEvents, 'decode'>> {
  if (!options.decode) return {}
  const { decodePayload } = await import('../../formats/payload/decode.ts')
  return { decode: decodePayload }
}

/** Turns batches of records into events. */
class HistoryScan {
  private readonly options: LogHistoryOptions
  private readonly limit: number
  private readonly joinAudit: AuditJoin | undefined
  private readonly znodes: WatchedZnodes
  private readonly rows: WatchedRows
  private readonly isInWindow: (zxid: bigint, timeMs: bigint) => boolean
  /** Counts the events in the window, including those beyond the limit. */
  private eventCount = 0

  constructor(options: LogHistoryOptions, isWatched: (znode: string) => boolean, joinAudit: AuditJoin | undefined) {
    this.options = options
    this.limit = options.limit ?? Number.POSITIVE_INFINITY
    this.joinAudit = joinAudit
    this.znodes = new WatchedZnodes({ ...options, watched: isWatched })
    this.rows = new WatchedRows(pathRows(options.path, options.recursive), this.znodes)
    this.isInWindow = inWindow(options.window)
  }

  /** Yields the events in groups of about `EVENTS_PER_BATCH`. */
  *eventsIn(batch: HistoryBatch): Generator<HistoryEvent[]> {
    const pendingGapRows = [...batch.gapRows]
    let events: HistoryEvent[] = []
    for (const row of this.rows.rowsIn(batch)) {
      // A gap invalidates the known states, so it is recorded before any later record is applied.
      while (pendingGapRows.length > 0 && pendingGapRows[0]! <= row) {
        this.znodes.recordGap()
        pendingGapRows.shift()
      }
      this.appendEvents(events, batch, row)
      if (events.length >= EVENTS_PER_BATCH) {
        yield events
        events = []
      }
    }
    if (events.length > 0) yield events
    // A gap after the last watched row still invalidates the states for the next batch.
    if (pendingGapRows.length > 0) this.znodes.recordGap()
  }

  finish(range: HistoryRange): HistoryDone {
    const { path, recursive } = this.options
    const omitted = Math.max(0, this.eventCount - this.limit)
    const findings: Finding[] = []
    if (this.eventCount === 0) {
      const scope = recursive ? `${path} or below` : path
      findings.push({ ...emptyResultFinding(`no matching change to ${scope}`, range), path })
    }
    findings.push(...completenessFindings(path, this.rows.unlistedSessions, this.znodes))
    findings.push(...omittedFinding(omitted, 'changes'))
    return { kind: 'done', ...range, omitted, findings }
  }

  /** Applies one record, and appends those of its events that are within the window and the limit. */
  private appendEvents(events: HistoryEvent[], batch: HistoryBatch, row: number): void {
    if (this.eventCount >= this.limit) this.znodes.keepsValues = false
    const location = { file: batch.log.file, offset: recordOffset(batch, row) }
    for (const event of this.znodes.apply(txnAt(batch, row), location)) {
      if (!this.isInWindow(event.zxid, event.timeMs)) continue
      this.eventCount++
      if (this.eventCount === MANY_EVENTS) limitHeapGrowth()
      if (this.eventCount > this.limit) continue
      events.push(this.joinAudit === undefined ? event : { ...event, audited: this.joinAudit(event) })
    }
  }
}

/** Reports why the history may mislead: deletions that are not listed, discarded changes, and evicted values. */
function completenessFindings(path: string, unlistedSessions: number, znodes: WatchedZnodes): Finding[] {
  const findings: Finding[] = []
  if (unlistedSessions > 0) {
    const message = `${unlistedSessions} sessions that started before these logs ended without a list of their ephemeral znodes: deletions of znodes that they created earlier are not shown`
    findings.push(
      makeFinding('story.unlisted-ephemerals', 'info', message, { path, evidence: { sessions: unlistedSessions } }),
    )
  }
  const regression = znodes.firstRegression
  if (regression !== null) {
    const message = `the version goes back from ${regression.from} to ${regression.to}: the preceding changes were discarded`
    findings.push(
      makeFinding('story.taken-back', 'warning', message, {
        path: regression.path,
        zxid: regression.zxid,
        remedy:
          'Compare the logs of two members with "zkops log diff" to find the transactions that were never committed.',
      }),
    )
  }
  const evictedCount = znodes.evictedCount()
  if (evictedCount > 0) {
    const message = `${evictedCount} values were not kept in memory, so later changes to them are shown without the old data`
    findings.push(makeFinding('story.values-forgotten', 'info', message, { path, evidence: { values: evictedCount } }))
  }
  return findings
}
