/* Turns the zxid, time and session flags of a log command into exact bounds. */

import { hex64 } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import { checkAmbiguousId, type ParsedId } from '../../support/id64.ts'
import { isoTime, type ParsedTime } from '../../support/time.ts'
import type { HistoryWindow } from '../history/read-history.ts'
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

/** Reads the logs only for an id without 0x. Throws `usage` for an empty range or an ambiguous id, and `input.*`. */
export async function resolveSelection(flags: SelectionFlags, logs: ReadLogsOptions): Promise<LogSelection> {
  const { 'from-zxid': from, 'to-zxid': to, since, until, session } = flags
  await checkIds(flags, logs)
  if (from !== undefined && to !== undefined && from.value > to.value) {
    throw emptyRange(`--from-zxid ${hex64(from.value)} is after --to-zxid ${hex64(to.value)}`)
  }
  if (since !== undefined && until !== undefined && since.timeMs > until.timeMs) {
    throw emptyRange(`--since ${isoTime(since.timeMs)} is after --until ${isoTime(until.timeMs)}`)
  }
  // A date means its midnight, but the same date as both bounds can only mean the whole day.
  const endOfDayMs = since?.timeMs === until?.timeMs ? until?.endOfDayMs : undefined
  return {
    fromZxid: from?.value,
    toZxid: to?.value,
    since: since === undefined ? undefined : new Date(since.timeMs),
    until: until === undefined ? undefined : new Date(endOfDayMs ?? until.timeMs),
    session: session?.value,
  }
}

async function checkIds(flags: SelectionFlags, logs: ReadLogsOptions): Promise<void> {
  const bounds = [flags['from-zxid'], flags['to-zxid']].filter((id) => id !== undefined)
  const wanted = { zxids: bounds.flatMap(candidateValues), sessions: candidateValues(flags.session) }
  if (wanted.zxids.length + wanted.sessions.length === 0) return
  const { zxids, sessions } = await logCoverage(logs, wanted)
  for (const bound of bounds) checkAmbiguousId(bound, 'zxid', (id) => zxids.has(id))
  if (flags.session !== undefined) checkAmbiguousId(flags.session, 'session id', (id) => sessions.has(id))
}

function candidateValues(id: ParsedId | undefined): readonly bigint[] {
  return id?.hexReading === undefined ? [] : [id.value, id.hexReading]
}

function emptyRange(cause: string): ZkopsError {
  return new ZkopsError('usage', `no transaction can match: ${cause}`, { hint: 'Swap or correct the two values.' })
}
