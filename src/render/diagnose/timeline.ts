/* The rows of the timeline, with repeats collapsed. */

import { listText, secondsText } from '../../operations/diagnose/problem.ts'
import type {
  DiagnoseResult,
  DiagnosisFinding,
  LeaderlessPeriod,
  TimelineEvent,
} from '../../operations/diagnose/result.ts'
import { ELECTION_MS } from '../../operations/diagnose/waits.ts'
import { isState } from '../../serverlog/events.ts'
import { clockText, countOf, countText, spanText } from '../common/amounts.ts'
import { printable } from '../common/style.ts'
import { clockNotes } from './collection.ts'

export interface TimelineRow {
  readonly time: string | null
  /** The first of the events that the row represents. Undefined for a period without a leader. */
  readonly event: TimelineEvent | undefined
  readonly text: string
}

interface Repeat {
  readonly event: TimelineEvent
  count: number
  until: string | null
}

const REPEAT_GAP_MS = 5 * 60_000
/** A member's state changes are listed individually until one of them has occurred this many times. */
const LISTED_ROUNDS = 3
const ROUND_GAP_MS = 60_000

export function isStateEvent({ kind }: TimelineEvent): boolean {
  return isState(kind)
}

export function timelineRows({ events, leaderless }: DiagnoseResult): readonly TimelineRow[] {
  const repeats: Repeat[] = []
  const open = new Map<string, { repeat: Repeat; round: number }>()
  for (const event of events) {
    const key = `${event.serverName} ${event.kind} ${event.code} ${event.peer}`
    const last = open.get(key)
    const until = event.until ?? event.time
    const gap = Date.parse(event.time ?? '') - Date.parse(last?.repeat.until ?? '')
    const isState = isStateEvent(event)
    const round = last === undefined || gap > (isState ? ROUND_GAP_MS : REPEAT_GAP_MS) ? 1 : last.round + 1
    if (round > (isState ? LISTED_ROUNDS : 1)) {
      last!.repeat.count += event.count ?? 1
      last!.repeat.until = until
      continue
    }
    const repeat = { event, count: event.count ?? 1, until }
    repeats.push(repeat)
    open.set(key, { repeat, round })
  }
  const rows = [
    ...repeats.map((repeat) => ({ time: repeat.event.time, event: repeat.event, text: repeatText(repeat) })),
    ...leaderless.map((period) => ({ time: period.from, event: undefined, text: leaderlessText(period) })),
  ]
  return rows.sort((a, b) => ((a.time ?? '') < (b.time ?? '') ? -1 : (a.time ?? '') > (b.time ?? '') ? 1 : 0))
}

function repeatText({ event, count, until }: Repeat): string {
  const description = `${event.kind}${event.peer === undefined ? '' : ` (server ${event.peer})`}${event.kind === 'start-failed' ? ` (${event.code})` : ''}`
  if (count === 1) return description
  const span = Date.parse(until ?? '') - Date.parse(event.time ?? '')
  return `${description}, ${countText(count)} times${span > 0 ? ` in ${spanText(span)}` : ''}`
}

export function leaderlessText({ from, to }: LeaderlessPeriod): string {
  return to === null
    ? 'no leader until the logs end'
    : `no leader for ${spanText(Math.max(0, Date.parse(to) - Date.parse(from)))}`
}

/** Returns notes on how the time zones of the logs were determined, on logs without dates, and on clock corrections. */
export function zoneNotes(result: DiagnoseResult, showsKnown = true): readonly string[] {
  const { logs } = result
  const zones = (status: string): string =>
    [...new Set(logs.flatMap((log) => (log.timeZoneStatus === status ? [log.timeZone] : [])))].join(', ')
  const assumed = logs.filter(({ timeZoneStatus }) => timeZoneStatus === 'assumed')
  const logsPhrase =
    assumed.length === logs.length
      ? 'The logs name'
      : `${assumed.length === 1 ? `${assumed[0]!.file} names` : `${assumed.length} logs name`}`
  const undated = logs.filter(({ timeZoneStatus }) => timeZoneStatus === null)
  const subject = undated.length === 1 ? `${undated[0]!.file} has` : `${undated.length} logs have`
  const known = [
    ...(zones('given') ? [`Times without a zone were read as ${zones('given')} (--time-zone).`] : []),
    ...(zones('inferred') ? [`Time zone shown by the log lines or their wrappers: ${zones('inferred')}.`] : []),
    ...(zones('collected') ? [`Time zone of the members: ${zones('collected')}.`] : []),
    ...clockNotes(result),
  ]
  return [
    ...(undated.length > 0
      ? [`${subject} no dates: the events are in file order, and periods without a leader were not checked.`]
      : []),
    ...(assumed.length > 0
      ? [`${logsPhrase} no time zone, so UTC is assumed. Pass --time-zone if the servers use another.`]
      : []),
    ...(showsKnown ? known : []),
  ]
}

export const NOTHING_EXAMINED = 'Nothing was examined: no log, configuration, data directory or member could be read.'

/** Describes the evidence that was examined when no cause was found. */
export function noCauseText({ logs, servers, directories, configs, health, findings }: DiagnoseResult): string {
  const serverLogCount = logs.filter(({ file }) => servers.some(({ files }) => files.includes(file))).length
  const counts = [
    [serverLogCount, 'server log', 'server logs'],
    [logs.length - serverLogCount, 'client log', 'client logs'],
    [directories.length, 'data directory', 'data directories'],
    [configs.length, 'configuration', 'configurations'],
  ] as const
  const parts = [
    ...counts.flatMap(([count, one, many]) => (count === 0 ? [] : [`${count} ${count === 1 ? one : many}`])),
    ...(health === null ? [] : ['the health check']),
  ]
  if (parts.length === 0) return NOTHING_EXAMINED
  return `The evidence shows no ${findings.some(({ past }) => past) ? 'present fault' : 'cause'} (${parts.join(', ')}).`
}

/** The latest change of leader. A planned restart and a kill leave the same records, so it is no finding. */
export function failoverText({ events, leaderless }: DiagnoseResult): string | undefined {
  const lost = events.findLast(({ kind }) => kind === 'leader-lost')?.time
  const period = leaderless.find(({ to }) => to !== null && lost && lost <= to)
  if (period === undefined) return undefined
  const before = events.findLast(({ kind, time }) => kind === 'leading' && time! < lost!)
  const after = events.filter(({ time }) => time! > lost!)
  const next = after.find(({ serverName }) => serverName === before?.serverName)
  const start = next?.kind === 'start' ? next : undefined
  const elected = after.find(({ kind }) => kind === 'leading')
  const parts = [
    `no leader for ${secondsText(Date.parse(period.to!) - Date.parse(period.from))}`,
    elected && `then ${elected.serverName} led`,
    start && `the old leader, ${start.serverName}, was stopped or killed, and started at ${clockText(start.time!)}`,
  ]
  return printable(`Latest failover: ${clockText(period.from)} UTC; ${parts.filter(Boolean).join('; ')}.`)
}

/** The longest time without a leader during an incident that is over, and the members whose start ended it. */
export function outageLines(
  { events, leaderless }: DiagnoseResult,
  { time, until }: DiagnosisFinding,
): readonly string[] {
  const msOf = ({ from, to }: LeaderlessPeriod): number => Date.parse(to!) - Date.parse(from)
  const during = leaderless.filter(({ from, to }) => to !== null && from <= until! && to >= time!)
  const [period] = during.filter((one) => msOf(one) >= ELECTION_MS).sort((a, b) => msOf(b) - msOf(a))
  if (period === undefined) return []
  const starts = events.filter((one) => one.kind === 'start' && one.time! > period.from && one.time! < period.to!)
  const ended =
    starts.length === 0
      ? ''
      : `, until ${listText([...new Set(starts.map(({ serverName }) => serverName))])} had started`
  return [
    printable(`  outage:   no quorum for ${secondsText(msOf(period))} from ${clockText(period.from)} UTC${ended}`),
  ]
}

/** Reports how much of the logs no rule recognized. Undefined if the rules recognized all. */
export function unexplainedText({ unexplained: { errors, warnings } }: DiagnoseResult): string | undefined {
  if (errors + warnings === 0) return undefined
  const parts = [
    ...(errors > 0 ? [countOf(errors, 'error')] : []),
    ...(warnings > 0 ? [countOf(warnings, 'warning')] : []),
  ]
  return `${parts.join(' and ')} in the logs ${errors + warnings === 1 ? 'was' : 'were'} not understood.`
}

/** A record that no rule explains is a lead, not a diagnosis. */
export function causeHeading({ cause, findings }: DiagnoseResult): string {
  const isLead = cause === 'diagnose.unknown-error' || cause === 'diagnose.log-flood'
  return `${isLead ? 'Possible' : 'Likely'} cause${findings[0]?.past ? ' of an incident that is over' : ''}`
}
