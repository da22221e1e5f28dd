/* The history of applications as text: their events, and the totals of each lock. */

import type { AppEvent, Cause } from '../../apps/history/events.ts'
import type { Durations } from '../../apps/history/lock-totals.ts'
import type { History } from '../../operations/inspect/history.ts'
import { hex64 } from '../../support/bigint.ts'
import { spanText } from '../common/amounts.ts'
import { printable, type Style } from '../common/style.ts'
import { headedColumns } from '../common/table.ts'

const CAUSES: Readonly<Record<Cause, string>> = {
  released: 'released by its own session',
  deleted: 'deleted by another session',
  replaced: 'replaced by another session',
  'session-closed': 'session closed',
  'session-expired': 'session expired',
}

const EVENT_HEAD = ['TIME (UTC)', 'ZXID', 'PATH', 'EVENT']

export function historyLines({ fromZxid, toZxid, events, locks }: History, style: Style): readonly string[] {
  const range = fromZxid === null || toZxid === null ? '' : ` from ${hex64(fromZxid)} to ${hex64(toZxid)}`
  const title = `History${range}:${events.length === 0 ? ' no events.' : ''}`
  const eventLines = events.length === 0 ? [] : headedColumns(EVENT_HEAD, events.map(eventRow), style)
  return [title, ...eventLines, ...lockTotalLines(locks, style)]
}

function lockTotalLines(locks: History['locks'], style: Style): readonly string[] {
  if (locks.length === 0) return []
  const lockRows = locks.map(({ path, acquired, broken, expired, gaveUp, hold, wait }) => [
    printable(path),
    ...[acquired, broken, expired, gaveUp].map(String),
    ...[hold, wait].map(meanAndMaxText),
  ])
  const lockHead = ['LOCK', 'ACQUIRED', 'BROKEN', 'EXPIRED', 'GAVE UP', 'HOLD MEAN / MAX', 'WAIT MEAN / MAX']
  const rightAligned = [1, 2, 3, 4]
  return ['', ...headedColumns(lockHead, lockRows, style, rightAligned)]
}

function eventRow(event: AppEvent): readonly string[] {
  const time = event.time?.toISOString().replace('T', ' ').replace('Z', '') ?? '-'
  return [time, hex64(event.zxid), printable(event.path), printable(eventText(event))]
}

function eventText(appEvent: AppEvent): string {
  const { role, event, waitMs, holdMs, vacantMs } = appEvent
  const action = event === 'gave-up' ? 'waiter gave up' : `${roleText(appEvent)} ${event}`
  const parts = [`${action}: ${participantName(appEvent)}`]

  const reason = reasonText(appEvent)
  if (reason !== '') parts.push(reason)
  // `vacantMs` is how long the role was unfilled before this election.
  if (vacantMs !== null) parts.push(`${durationText(vacantMs)} without one`)
  if (waitMs !== null && waitMs !== 0) parts.push(`waited ${durationText(waitMs)}`)
  if (holdMs !== null) parts.push(`${role === 'holder' ? 'held' : 'lasted'} ${durationText(holdMs)}`)
  return parts.join(', ')
}

function roleText({ kind, part, role }: AppEvent): string {
  const prefix = part === null ? '' : `${part} `
  if (role === 'holder') return `${prefix}lock`
  if (role === 'active') return `${prefix}active ${kind === 'hdfs' ? 'NameNode' : 'ResourceManager'}`
  return prefix + role
}

/** Uses the participant's name, or else its session. A lock holder is shown with both. */
function participantName({ role, who: name, session }: AppEvent): string {
  if (session === null) return name ?? '(unknown)'
  const owner = `session ${hex64(session)}`
  if (name === null) return owner
  return role === 'holder' ? `${name} (${owner})` : name
}

/**
 * Explains why a role ended or, for an election, why the predecessor lost it. A reason that the application recorded
 * takes precedence over the cause in the log. Returns '' if there is nothing to explain.
 */
function reasonText(appEvent: AppEvent): string {
  const { role, event, cause, previous } = appEvent
  const reason = appEvent.reason ?? causeText(appEvent)
  if (reason === '') return ''
  if (event === 'elected') return `after ${previous ?? 'its predecessor'} (${reason})`
  const isOrdinaryRelease = role === 'holder' && cause === 'released'
  return isOrdinaryRelease ? '' : reason
}

function causeText({ cause, by: endingSession }: AppEvent): string {
  if (cause === null) return ''
  return endingSession === null ? CAUSES[cause] : `${cause} by session ${hex64(endingSession)}`
}

/** Below ten minutes, a duration is shown to a tenth of a second. */
const MAX_PRECISE_MS = 600_000

function durationText(ms: number): string {
  return ms >= 1000 && ms < MAX_PRECISE_MS ? `${(ms / 1000).toFixed(1)} s` : spanText(ms)
}

function meanAndMaxText(durations: Durations | null): string {
  return durations === null ? '-' : `${durationText(durations.meanMs)} / ${durationText(durations.maxMs)}`
}
