/*
 * log session --list: lists every session that has a record in the logs, with counts. Each session takes one row of a
 * compact table (datadir/history/session-table.ts), and no record is decoded.
 */

import type { TxnPoint } from '../../datadir/history/ephemerals.ts'
import {
  emptyResultFinding,
  type HistoryRange,
  type HistoryWindow,
  inWindow,
  omittedFinding,
  readLogHistory,
} from '../../datadir/history/read-history.ts'
import { NUMBER, SessionTable, WORD } from '../../datadir/history/session-table.ts'
import { ephemeralCreates } from '../../datadir/history/walk-ops.ts'
import { type SessionEnd, sessionEnd } from '../../datadir/history/znode-events.ts'
import type { LogBatch, ReadLogsOptions } from '../../datadir/read/read-logs.ts'
import { payloadLength, recordIndex } from '../../datadir/read/record-table.ts'
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { FIELD, OP, RECORD_HEAD_BYTES } from '../../formats/txnlog/ops.ts'
import { zxidAt } from '../../formats/txnlog/scan.ts'
import type { Finding } from '../../support/finding.ts'

export interface ListedSession {
  readonly session: bigint
  /** Null if the session started before the records that were read. */
  readonly created: (TxnPoint & { readonly timeoutMs: number }) | null
  /** Null if the session does not end in the records that were read. */
  readonly ended: (TxnPoint & { readonly how: SessionEnd }) | null
  readonly txns: number
  /** The number of failed requests, including multis. */
  readonly errors: number
  /** The number of ephemeral znodes that the session created. */
  readonly ephemerals: number
  readonly first: TxnPoint
  readonly last: TxnPoint
}

export interface SessionList extends HistoryRange {
  /** In order of first appearance in the logs. */
  readonly sessions: Iterable<ListedSession>
  /** The number of sessions that are not listed. */
  readonly omitted: number
  readonly findings: readonly Finding[]
  /** False if a log is damaged, apart from a torn tail of the last one. The exit code is then 3. */
  readonly readable: boolean
}

/** Lists at most `maxSessions` sessions. Throws `input.*` if a path is missing or has no logs. */
export async function listSessions(
  options: ReadLogsOptions,
  window: HistoryWindow,
  maxSessions: number,
): Promise<SessionList> {
  const table = new SessionTable()
  const isInWindow = Object.values(window).some((bound) => bound !== undefined) ? inWindow(window) : undefined
  const findings: Finding[] = []
  let readable = true
  const history = readLogHistory(options, window)
  let next = await history.next()
  for (; !next.done; next = await history.next()) {
    if (next.value.kind === 'end') {
      findings.push(...next.value.findings)
      readable &&= next.value.readable
    } else {
      countRecords(table, next.value, isInWindow)
    }
  }
  if (table.count === 0) findings.push(emptyResultFinding('no sessions', next.value))
  const listedCount = Math.min(table.count, maxSessions)
  const omitted = table.count - listedCount
  findings.push(...omittedFinding(omitted, 'sessions'))
  return { sessions: listedSessions(table, listedCount), omitted, ...next.value, findings, readable }
}

/** The loop runs for every record, so it reads 64-bit fields as two halves, which allocates nothing. */
function countRecords(
  table: SessionTable,
  batch: LogBatch,
  isInWindow: ((zxid: bigint, timeMs: bigint) => boolean) | undefined,
): void {
  const { view } = batch
  for (let i = 0; i < batch.count; i++) {
    const at = recordIndex(batch.table, i)
    if (isInWindow !== undefined && !isInWindow(zxidAt(batch, i), view.getBigInt64(at + FIELD.timeMs))) continue

    const sessionHigh = view.getUint32(at + FIELD.session)
    const sessionLow = view.getUint32(at + FIELD.session + INT_BYTES)
    // Session 0 marks transactions that the servers issue themselves.
    if (sessionHigh === 0 && sessionLow === 0) continue
    const row = table.rowOf(sessionHigh, sessionLow)
    const zxidHigh = view.getUint32(at + FIELD.zxid)
    const zxidLow = view.getUint32(at + FIELD.zxid + INT_BYTES)
    const timeMs = view.getInt32(at + FIELD.timeMs) * 2 ** 32 + view.getUint32(at + FIELD.timeMs + INT_BYTES)
    if (table.get(row, NUMBER.txns) === 0) {
      table.setWords(row, WORD.firstZxid, zxidHigh, zxidLow)
      table.set(row, NUMBER.firstAt, timeMs)
    }
    table.add(row, NUMBER.txns, 1)
    table.setWords(row, WORD.lastZxid, zxidHigh, zxidLow)
    table.set(row, NUMBER.lastAt, timeMs)

    const type = view.getInt32(at + FIELD.type)
    if (type === OP.createSession) {
      table.setWords(row, WORD.createdZxid, zxidHigh, zxidLow)
      table.set(row, NUMBER.createdAt, timeMs)
      table.set(row, NUMBER.timeoutMs, view.getInt32(at + FIELD.body))
    } else if (type === OP.closeSession) {
      table.setWords(row, WORD.endedZxid, zxidHigh, zxidLow)
      table.set(row, NUMBER.endedAt, timeMs)
      table.set(row, NUMBER.end, ENDS.indexOf(sessionEnd(view.getInt32(at + FIELD.cxid))))
    } else {
      countRequest(table, row, batch, i)
    }
  }
}

/** Counts a request as an error, or adds the ephemerals that it creates. */
function countRequest(sessions: SessionTable, sessionRow: number, { view, table }: LogBatch, row: number): void {
  const at = recordIndex(table, row)
  const type = view.getInt32(at + FIELD.type)
  const end = at + RECORD_HEAD_BYTES + payloadLength(table, row)
  const ephemerals = type === OP.error ? undefined : ephemeralCreates(view, type, at + FIELD.body, end)
  const hasFailed = ephemerals === undefined
  if (hasFailed) sessions.add(sessionRow, NUMBER.errors, 1)
  else sessions.add(sessionRow, NUMBER.ephemerals, ephemerals)
}

/** `NUMBER.end` stores an index into this list. */
const ENDS = [null, 'session-closed', 'session-expired'] as const

function* listedSessions(table: SessionTable, count: number): Generator<ListedSession> {
  for (let row = 0; row < count; row++) {
    const pointAt = (zxid: number, time: number): TxnPoint => ({
      zxid: table.long(row, zxid),
      timeMs: BigInt(Math.trunc(table.get(row, time))),
    })
    const created = pointAt(WORD.createdZxid, NUMBER.createdAt)
    const beganInLogs = created.zxid !== 0n
    const how = ENDS[table.get(row, NUMBER.end)]!
    yield {
      session: table.long(row, WORD.session),
      created: beganInLogs ? { ...created, timeoutMs: table.get(row, NUMBER.timeoutMs) } : null,
      ended: how === null ? null : { ...pointAt(WORD.endedZxid, NUMBER.endedAt), how },
      txns: table.get(row, NUMBER.txns),
      errors: table.get(row, NUMBER.errors),
      ephemerals: table.get(row, NUMBER.ephemerals),
      first: pointAt(WORD.firstZxid, NUMBER.firstAt),
      last: pointAt(WORD.lastZxid, NUMBER.lastAt),
    }
  }
}
