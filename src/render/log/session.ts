/*
 * A session's history and the session list as text, JSON, JSON Lines and CSV.
 */

import type { Ephemeral, TxnPoint } from '../../datadir/history/ephemerals.ts'
import type { HistoryLogEnd } from '../../datadir/history/read-history.ts'
import type { SessionEnd } from '../../datadir/history/znode-events.ts'
import type { DumpBatch } from '../../operations/log/dump.ts'
import type { SessionSummary } from '../../operations/log/session.ts'
import type { ListedSession, SessionList } from '../../operations/log/session-list.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { csvLine } from '../common/csv.ts'
import { jsonLine } from '../common/json.ts'
import { printable, type Style } from '../common/style.ts'
import type {
  EphemeralJson,
  ListedSessionJson,
  SessionJson,
  SessionListJson,
  SessionSummaryJson,
  TxnJson,
  ZxidTimeJson,
} from './json-types.ts'
import { type TxnJsonOptions, timeText, txnJson } from './txn-json.ts'

/** Converts everything except the records. */
function summaryJson(sessionSummary: SessionSummary): SessionSummaryJson {
  const { session, created, ended, txns, byType, errors, first, last, ephemerals, ephemeralsOmitted } = sessionSummary
  const position = ({ file, offset }: Pick<TxnJson, 'file' | 'offset'>) => ({ file, offset })
  return {
    session: hex64(session),
    created: created && { ...zxidTimeJson(created), timeoutMs: created.timeoutMs, ...position(created) },
    ended: ended && { ...zxidTimeJson(ended), cxid: ended.cxid, how: endReasonText(ended.how), ...position(ended) },
    txns,
    byType,
    errors,
    first: first && zxidTimeJson(first),
    last: last && zxidTimeJson(last),
    ephemerals: ephemerals.map(ephemeralJson),
    ephemeralsOmitted,
    recordsOmitted: sessionSummary.recordsOmitted,
    fromZxid: sessionSummary.fromZxid,
    toZxid: sessionSummary.toZxid,
  }
}

/** Builds the document of `log session --json` as the records arrive. */
export function sessionDocument(options: TxnJsonOptions) {
  const records: TxnJson[] = []
  const findings: Finding[] = []
  let sessionSummary: SessionSummaryJson
  return {
    records(batch: DumpBatch): void {
      for (let row = 0; row < batch.count; row++) records.push(txnJson(batch, row, options))
    },
    end(part: HistoryLogEnd | SessionSummary): void {
      findings.push(...part.findings)
      if (part.kind === 'life') sessionSummary = summaryJson(part)
    },
    result: (): SessionJson => ({ ...sessionSummary, records, findings }),
  }
}

/** `log session --list --json`. */
export function sessionsJson({ sessions, omitted, fromZxid, toZxid, findings }: SessionList): SessionListJson {
  return { sessions: Array.from(sessions, listedJson), sessionsOmitted: omitted, fromZxid, toZxid, findings }
}

function listedJson({
  session,
  created,
  ended,
  txns,
  errors,
  ephemerals,
  first,
  last,
}: ListedSession): ListedSessionJson {
  return {
    session: hex64(session),
    created: created && { ...zxidTimeJson(created), timeoutMs: created.timeoutMs },
    ended: ended && { ...zxidTimeJson(ended), how: endReasonText(ended.how) },
    txns,
    errors,
    ephemerals,
    first: zxidTimeJson(first),
    last: zxidTimeJson(last),
  }
}

const CSV_HEADER = csvLine([
  'session',
  'created.zxid',
  'created.time',
  'timeoutMs',
  'ended.zxid',
  'ended.time',
  'how',
  'txns',
  'errors',
  'ephemerals',
  'first.zxid',
  'first.time',
  'last.zxid',
  'last.time',
])

/** Formats the list lazily, in chunks. */
export function* sessionLines(
  sessions: Iterable<ListedSession>,
  format: 'text' | 'jsonl' | 'csv',
  style: Style,
): Iterable<string> {
  if (format === 'text') return yield* sessionsText(sessions, style)
  if (format === 'csv') yield CSV_HEADER
  const line = format === 'csv' ? listedCsv : jsonLine
  for (const session of sessions) yield line(listedJson(session))
}

function listedCsv({ session, created, ended, txns, errors, ephemerals, first, last }: ListedSessionJson): string {
  const life = [created?.zxid, created?.time, created?.timeoutMs, ended?.zxid, ended?.time, ended?.how]
  return csvLine([session, ...life, txns, errors, ephemerals, first.zxid, first.time, last.zxid, last.time])
}

/** Prints one line of 80 columns per session. */
function* sessionsText(sessions: Iterable<ListedSession>, { color }: Style): Generator<string> {
  yield `${color.bold(row('session', 'created (UTC)', 'timeout', ['txns', 'failed', 'eph.'], 'end'))}\n`
  for (const { session, created, ended, txns, errors, ephemerals } of sessions) {
    const startText = created === null ? '-' : (timeText(created.timeMs)?.slice(0, 19).replace('T', ' ') ?? '-')
    const timeout = created === null ? '-' : `${created.timeoutMs} ms`
    const end = ended === null ? '' : endReasonText(ended.how)
    yield `${row(hex64(session), startText, timeout, [txns, errors, ephemerals], end)}\n`
  }
}

const COUNT_WIDTHS = [8, 6, 5]

function row(session: string, created: string, timeout: string, counts: (number | string)[], end: string): string {
  const numbers = counts.map((count, i) => String(count).padStart(COUNT_WIDTHS[i]!)).join(' ')
  return `${session.padEnd(18)} ${created.padEnd(19)} ${timeout.padStart(9)} ${numbers}  ${end}`.trimEnd()
}

/** Formats the summary that follows the session's records. */
export function summaryText(sessionSummary: SessionSummary, { color }: Style): string {
  const { session, created, ended, txns, byType, errors, ephemerals, ephemeralsOmitted } = sessionSummary
  const startText = created === null ? 'before these logs' : `${zxidTimeText(created)}, timeout ${created.timeoutMs} ms`
  const activityText = `${plural(txns, 'transaction')}, ${errors} failed: ${byType.map(({ type, count }) => `${type} ${count}`).join(', ')}`
  const more = ephemeralsOmitted === 0 ? [] : [`  and ${ephemeralsOmitted} more`]
  const lines = [
    color.bold(`session ${hex64(session)}`),
    `created ${startText}`,
    `ended   ${endText(ended)}`,
    activityText,
    ...(ephemerals.length === 0 ? [] : ['ephemerals:', ...ephemerals.map(ephemeralText), ...more]),
  ]
  return txns === 0 ? '' : `${lines.join('\n')}\n`
}

function endText(ended: SessionSummary['ended']): string {
  if (ended === null) return 'not in these logs'
  if (ended.how === 'session-closed') return `${zxidTimeText(ended)}, closed by its client (cxid ${ended.cxid})`
  return `${zxidTimeText(ended)}, expired (closed by the servers)`
}

function ephemeralText({ path, created, removed }: Ephemeral): string {
  const from = created === null ? 'before' : hex64(created.zxid)
  const to = removed === null ? 'the end of the logs' : `${hex64(removed.zxid)} ${REMOVALS[removed.cause]}`
  const removedBy = removed?.cause === 'explicit' || removed?.cause === 'multi' ? ` by ${hex64(removed.session)}` : ''
  return `  ${printable(path)}  ${from} to ${to}${removedBy}`
}

const REMOVALS = {
  explicit: 'deleted',
  multi: 'deleted in a multi',
  'session-closed': 'with the session',
  'session-expired': 'with the session',
} as const

function ephemeralJson({ path, created, removed }: Ephemeral): EphemeralJson {
  return {
    path,
    created: created && zxidTimeJson(created),
    removed: removed && { ...zxidTimeJson(removed), cause: removed.cause, session: hex64(removed.session) },
  }
}

function zxidTimeJson({ zxid, timeMs }: TxnPoint): ZxidTimeJson {
  return { zxid: hex64(zxid), time: timeText(timeMs) }
}

function zxidTimeText({ zxid, timeMs }: TxnPoint): string {
  return `${timeText(timeMs) ?? '(no time)'}, ${hex64(zxid)}`
}

function endReasonText(how: SessionEnd): 'closed' | 'expired' {
  return how === 'session-closed' ? 'closed' : 'expired'
}
