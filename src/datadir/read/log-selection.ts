/* Turns the zxid, time and session flags of a log command into exact bounds. */

import { ambiguousTime, isZoneless } from '../../support/ambiguity.ts'
import { hex64 } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import { checkSessionId, type ParsedId } from '../../support/id64.ts'
import { isoTime, type ParsedTime } from '../../support/time.ts'
import type { HistoryWindow } from '../history/read-history.ts'
import { checkZxids } from './disambiguate.ts'
import { logCoverage } from './log-coverage.ts'
import type { ReadLogsOptions } from './read-logs.ts'

export interface SelectionFlags {
  readonly 'from-zxid'?: ParsedId | undefined
  readonly 'to-zxid'?: ParsedId | undefined
  readonly since?: ParsedTime | undefined
  readonly until?: ParsedTime | undefined
  readonly session?: ParsedId | undefined
}

export interface LogSelection extends Required<HistoryWindow> {
  readonly session: bigint | undefined
}

/** Reads the logs only for a value with two readings. Throws `usage` for an empty range, `usage.ambiguous-*` and `input.*`. */
export async function resolveSelection(flags: SelectionFlags, logs: ReadLogsOptions): Promise<LogSelection> {
  const { 'from-zxid': from, 'to-zxid': to, since, until, session } = flags
  await checkReadings(flags, logs)
  if (from !== undefined && to !== undefined && from.value > to.value) {
    throw emptyRange(`--from-zxid ${hex64(from.value)} is after --to-zxid ${hex64(to.value)}`)
  }
  if (since !== undefined && until !== undefined && since.timeMs > until.timeMs) {
    throw emptyRange(`--since ${isoTime(since.timeMs)} is after --until ${isoTime(until.timeMs)}`)
  }
  const { sinceMs, untilMs } = periodOf(flags, asUtc)
  return {
    fromZxid: from?.value,
    toZxid: to?.value,
    since: since === undefined ? undefined : new Date(sinceMs),
    until: until === undefined ? undefined : new Date(untilMs),
    session: session?.value,
  }
}

/** The bounds are inclusive. */
interface Period {
  readonly sinceMs: number
  readonly untilMs: number
}

const asUtc = ({ timeMs }: ParsedTime): number => timeMs
const asLocal = ({ timeMs, localMs = timeMs }: ParsedTime): number => localMs

function periodOf({ since, until }: SelectionFlags, read: (time: ParsedTime) => number): Period {
  const sinceMs = since === undefined ? -Infinity : read(since)
  if (until === undefined) return { sinceMs, untilMs: Infinity }
  // A date means its midnight, but the same date as both bounds can only mean the whole day.
  const endMs = since?.timeMs === until.timeMs ? (until.endOfDayMs ?? until.timeMs) : until.timeMs
  return { sinceMs, untilMs: read(until) + (endMs - until.timeMs) }
}

async function checkReadings(flags: SelectionFlags, logs: ReadLogsOptions): Promise<void> {
  const bounds = [flags['from-zxid'], flags['to-zxid']].filter((id) => id !== undefined)
  const zonelessTime = [flags.since, flags.until].find(isZoneless)
  const query = {
    zxids: bounds.flatMap(candidateValues),
    sessions: candidateValues(flags.session),
    matches: zonelessTime === undefined ? undefined : selectedInOneZone(flags),
  }
  if (query.zxids.length + query.sessions.length === 0 && zonelessTime === undefined) return

  // A named pipe has no coverage, and may contain any reading.
  const coverage = await logCoverage(logs, query)
  const spans = coverage?.span ? [coverage.span] : []
  checkZxids(bounds, { exists: (id) => coverage?.zxids.has(id) ?? true, spans })
  if (flags.session !== undefined) checkSessionId(flags.session, (id) => coverage?.sessions.has(id) ?? true)
  if (zonelessTime === undefined || coverage?.hasMatch === false) return
  const why = coverage === undefined ? 'a pipe cannot be read twice' : 'its readings select different transactions'
  throw ambiguousTime(zonelessTime, why)
}

function selectedInOneZone(flags: SelectionFlags): (zxid: bigint, timeMs: number) => boolean {
  const { 'from-zxid': from, 'to-zxid': to } = flags
  const [utc, local] = [periodOf(flags, asUtc), periodOf(flags, asLocal)]
  const includes = ({ sinceMs, untilMs }: Period, timeMs: number): boolean => sinceMs <= timeMs && timeMs <= untilMs
  return (zxid, timeMs) => {
    const isInZxidRange = zxid >= (from?.value ?? zxid) && zxid <= (to?.value ?? zxid)
    return isInZxidRange && includes(utc, timeMs) !== includes(local, timeMs)
  }
}

function candidateValues(id: ParsedId | undefined): readonly bigint[] {
  return id?.hexReading === undefined ? [] : [id.value, id.hexReading]
}

function emptyRange(cause: string): ZkopsError {
  return new ZkopsError('usage', `no transaction can match: ${cause}`, { hint: 'Swap or correct the two values.' })
}
