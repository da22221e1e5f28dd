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

export function historyLines({ fromZxid, toZxid, events, locks }: History, style: Style): readonly string[] {
  const range = fromZxid === null || toZxid === null ? '' : ` from ${hex64(fromZxid)} to ${hex64(toZxid)}`
  const totals = locks.map(({ path, acquired, broken, expired, gaveUp, hold, wait }) => [
    printable(path),
    ...[acquired, broken, expired, gaveUp].map(String),
    ...[hold, wait].map(durationsText),
  ])
  const head = ['LOCK', 'ACQUIRED', 'BROKEN', 'EXPIRED', 'GAVE UP', 'HOLD MEAN / MAX', 'WAIT MEAN / MAX']
  return [
    `History${range}:${events.length === 0 ? ' no events.' : ''}`,
    ...(events.length === 0 ? [] : headedColumns(['TIME (UTC)', 'ZXID', 'PATH', 'EVENT'], events.map(eventRow), style)),
    ...(totals.length === 0 ? [] : ['', ...headedColumns(head, totals, style, [1, 2, 3, 4])]),
  ]
}

function eventRow(event: AppEvent): readonly string[] {
  const time = event.time?.toISOString().replace('T', ' ').slice(0, -1) ?? '-'
  return [time, hex64(event.zxid), printable(event.path), printable(eventText(event))]
}

function eventText(appEvent: AppEvent): string {
  const { kind, part, role, event, who, session, cause, by, previous, waitMs, holdMs, vacantMs } = appEvent
  const owner = session === null ? null : `session ${hex64(session)}`
  const name = who === null ? (owner ?? '(unknown)') : role === 'holder' && owner !== null ? `${who} (${owner})` : who
  const causeText = cause === null ? '' : by === null ? CAUSES[cause] : `${cause} by session ${hex64(by)}`
  const reason = appEvent.reason ?? causeText
  const details = [
    event === 'elected' && reason !== '' ? `after ${previous ?? 'its predecessor'} (${reason})` : '',
    event !== 'elected' && !(role === 'holder' && cause === 'released') ? reason : '',
    vacantMs === null ? '' : `${durationText(vacantMs)} without one`,
    waitMs === null || waitMs === 0 ? '' : `waited ${durationText(waitMs)}`,
    holdMs === null ? '' : `${role === 'holder' ? 'held' : 'lasted'} ${durationText(holdMs)}`,
  ].filter((detail) => detail !== '')
  const title = role === 'active' ? `active ${kind === 'hdfs' ? 'NameNode' : 'ResourceManager'}` : role
  const subject = (part === null ? '' : `${part} `) + (role === 'holder' ? 'lock' : title)
  const action = event === 'gave-up' ? `waiter gave up: ${name}` : `${subject} ${event}: ${name}`
  return [action, ...details].join(', ')
}

function durationText(ms: number): string {
  return ms >= 1000 && ms < 600_000 ? `${(ms / 1000).toFixed(1)} s` : spanText(ms)
}

function durationsText(durations: Durations | null): string {
  return durations === null ? '-' : `${durationText(durations.meanMs)} / ${durationText(durations.maxMs)}`
}
