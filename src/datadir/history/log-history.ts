/*
 * log history: lists every change to a znode or a subtree, in zxid order.
 *
 * 1. Only records that contain the bytes of the path are decoded (path-rows.ts), plus the closeSession records of
 *    sessions that own ephemerals below it.
 * 2. Each record updates the state known from the logs so far (watched-znodes.ts), which produces the events.
 * 3. Events outside the window update the state, but are not returned.
 * 4. With audit logs, each event is joined with a user and an address (audit.ts).
 */

import { DIGEST_BYTES, txnAt } from '../../formats/txnlog/decode.ts'
import { DIGEST_VERSION, FIELD, OP, TXN_HEADER_BYTES } from '../../formats/txnlog/ops.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import { checkStoredPath, childPath } from '../../support/znode-path.ts'
import type { PayloadDecoder } from '../read/decode-payloads.ts'
import type { LogBatch, ReadLogsOptions } from '../read/read-logs.ts'
import type { AuditInfo } from './audit.ts'
import { pathRows } from './path-rows.ts'
import {
  emptyResultFinding,
  type HistoryLogEnd,
  type HistoryRange,
  type HistoryWindow,
  inWindow,
  omittedFinding,
  readLogHistory,
} from './read-history.ts'
import { type WatchedZnodes, watchZnodes } from './watched-znodes.ts'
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

/** Throws `usage` for an invalid path, and `input.*` if a log path or an audit log is missing. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: The loop runs for every matching record, and a nested generator would add a step to each event.
export async function* logHistory(
  options: LogHistoryOptions,
): AsyncGenerator<HistoryEvents | HistoryLogEnd | HistoryDone> {
  const { path, recursive, window, audit, signal, limit = Number.POSITIVE_INFINITY } = options
  checkStoredPath(path)
  const prefix = childPath(path, '')
  const watched = (name: string): boolean => name === path || (recursive && name.startsWith(prefix))
  const znodes = watchZnodes({ ...options, watched })
  const join = audit.length === 0 ? undefined : await (await import('./audit.ts')).readAudit(audit, watched, signal)
  // The decoder is imported on demand, because it needs zlib.
  const decoder = options.decode ? { decode: (await import('../../formats/payload/decode.ts')).decodePayload } : {}
  const findPathRows = pathRows(path, recursive)
  const isInWindow = inWindow(window)
  const sessions = createSessionTracker()
  const history = readLogHistory(options, window)
  let count = 0
  let next = await history.next()
  for (; !next.done; next = await history.next()) {
    if (next.value.kind === 'end') {
      yield next.value
      continue
    }
    const batch = next.value
    const gapRows = [...batch.gapRows]
    let events: HistoryEvent[] = []
    for (const row of rowsToRead(batch, findPathRows(batch), sessions, znodes)) {
      const at = batch.table[2 * row]!
      const txn = txnAt(batch, row)
      while (gapRows.length > 0 && gapRows[0]! <= row) {
        znodes.recordGap()
        gapRows.shift()
      }
      for (const event of znodes.apply(txn, { file: batch.log.file, offset: at + batch.base })) {
        if (!isInWindow(event.zxid, event.timeMs)) continue
        count++
        if (count > limit) continue
        events.push(join === undefined ? event : { ...event, audited: join(event) })
      }
      if (events.length < EVENTS_PER_BATCH) continue
      yield { kind: 'events', events, ...decoder }
      events = []
    }
    if (events.length > 0) yield { kind: 'events', events, ...decoder }
    if (gapRows.length > 0) znodes.recordGap()
  }
  const omitted = Math.max(0, count - limit)
  const findings = endFindings(options, next.value, { events: count, unlisted: sessions.unlisted(), znodes })
  yield { kind: 'done', ...next.value, omitted, findings: [...findings, ...omittedFinding(omitted, 'changes')] }
}

/** Yields, in order, the rows that may contain the path, and closeSession rows for sessions that own watched znodes. */
function* rowsToRead(
  { view, table, count }: LogBatch,
  matchingRows: readonly number[],
  sessions: SessionTracker,
  znodes: WatchedZnodes,
): Generator<number> {
  let next = 0
  for (let row = 0; row < count; row++) {
    const at = table[2 * row]!
    const matchesPath = row === matchingRows[next]
    if (matchesPath) next++
    const type = view.getInt32(at + FIELD.type)
    if (type === OP.createSession) {
      sessions.opened(view.getBigInt64(at + FIELD.session))
    } else if (type === OP.closeSession) {
      const session = view.getBigInt64(at + FIELD.session)
      sessions.closed(session, !lacksPathList(view, at, table[2 * row + 1]!), znodes.mayHoldUnknown())
      if (matchesPath || znodes.owns(session)) yield row
    } else if (matchesPath) {
      yield row
    }
  }
}

/** Whether a closeSession has no path list: its header is followed by nothing, or only a digest (decode.ts). */
function lacksPathList(view: DataView, at: number, length: number): boolean {
  if (length === TXN_HEADER_BYTES) return true
  return length === TXN_HEADER_BYTES + DIGEST_BYTES && view.getInt32(at + FIELD.body) === DIGEST_VERSION
}

type SessionTracker = ReturnType<typeof createSessionTracker>

/** Counts the sessions that began before these logs and ended without a list of their ephemerals. */
function createSessionTracker() {
  const createdInLogs = new Set<bigint>()
  let unlisted = 0
  return {
    opened: (session: bigint) => void createdInLogs.add(session),
    closed(session: bigint, listed: boolean, mayOwnZnodes: boolean) {
      if (!createdInLogs.delete(session) && !listed && mayOwnZnodes) unlisted++
    },
    unlisted: () => unlisted,
  }
}

function endFindings(
  { path, recursive }: LogHistoryOptions,
  range: HistoryRange,
  { events, unlisted, znodes }: { readonly events: number; readonly unlisted: number; readonly znodes: WatchedZnodes },
): Finding[] {
  const findings: Finding[] = []
  if (events === 0) {
    findings.push({
      ...emptyResultFinding(`no matching change to ${path}${recursive ? ' or below' : ''}`, range),
      path,
    })
  }
  if (unlisted > 0) {
    const message = `${unlisted} sessions that started before these logs ended without a list of their ephemeral znodes: deletions of znodes that they created earlier are not shown`
    findings.push(makeFinding('story.unlisted-ephemerals', 'info', message, { path, evidence: { sessions: unlisted } }))
  }
  const regression = znodes.versionRegression()
  if (regression !== null) {
    const message = `the version goes back from ${regression.from} to ${regression.to}: the preceding changes were discarded`
    findings.push(
      makeFinding('story.taken-back', 'warning', message, {
        path: regression.path,
        zxid: regression.zxid,
        remedy: 'Run zkops log diff on the logs of two members to find the transactions that were never committed.',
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
