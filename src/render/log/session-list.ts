/* The list of the sessions in a log as text, JSON, JSON Lines and CSV. */

import type { ListedSession, SessionList } from '../../operations/log/session-list.ts'
import { hex64 } from '../../support/bigint.ts'
import { csvLine } from '../common/csv.ts'
import { jsonLine } from '../common/json.ts'
import type { Style } from '../common/style.ts'
import type { ListedSessionJson, SessionListJson } from './json-types.ts'
import { endReasonText, zxidTimeJson } from './session-json.ts'
import { timeText } from './txn-json.ts'

/** `log session --list --json`. */
export function sessionsJson({ sessions, omitted, fromZxid, toZxid, findings }: SessionList): SessionListJson {
  return { sessions: Array.from(sessions, listedSessionJson), sessionsOmitted: omitted, fromZxid, toZxid, findings }
}

function listedSessionJson({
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
    created: created === null ? null : { ...zxidTimeJson(created), timeoutMs: created.timeoutMs },
    ended: ended === null ? null : { ...zxidTimeJson(ended), how: endReasonText(ended.how) },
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
  const line = format === 'csv' ? listedSessionCsv : jsonLine
  for (const session of sessions) yield line(listedSessionJson(session))
}

function listedSessionCsv({
  session,
  created,
  ended,
  txns,
  errors,
  ephemerals,
  first,
  last,
}: ListedSessionJson): string {
  const life = [created?.zxid, created?.time, created?.timeoutMs, ended?.zxid, ended?.time, ended?.how]
  return csvLine([session, ...life, txns, errors, ephemerals, first.zxid, first.time, last.zxid, last.time])
}

/** Prints one line of 80 columns per session. */
function* sessionsText(sessions: Iterable<ListedSession>, { color }: Style): Generator<string> {
  yield `${color.bold(tableLine('session', 'created (UTC)', 'timeout', ['txns', 'failed', 'eph.'], 'end'))}\n`
  for (const { session, created, ended, txns, errors, ephemerals } of sessions) {
    const startTime = created === null ? null : timeText(created.timeMs)
    const startText = startTime === null ? '-' : startTime.slice(0, TIME_WIDTH).replace('T', ' ')
    const timeout = created === null ? '-' : `${created.timeoutMs} ms`
    const end = ended === null ? '' : endReasonText(ended.how)
    yield `${tableLine(hex64(session), startText, timeout, [txns, errors, ephemerals], end)}\n`
  }
}

const SESSION_WIDTH = 18
const TIME_WIDTH = 'YYYY-MM-DD hh:mm:ss'.length
const TIMEOUT_WIDTH = 9
const COUNT_WIDTHS = [8, 6, 5]

function tableLine(
  session: string,
  created: string,
  timeout: string,
  counts: (number | string)[],
  end: string,
): string {
  const numbers = counts.map((count, i) => String(count).padStart(COUNT_WIDTHS[i]!)).join(' ')
  const cells = [session.padEnd(SESSION_WIDTH), created.padEnd(TIME_WIDTH), timeout.padStart(TIMEOUT_WIDTH), numbers]
  return `${cells.join(' ')}  ${end}`.trimEnd()
}
