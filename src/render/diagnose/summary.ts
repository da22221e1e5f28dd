/* The sentences that summarize a diagnosis, in both the text and the HTML report. */

import { listText, secondsText } from '../../operations/diagnose/problem.ts'
import type { DiagnoseResult, DiagnosisFinding, LeaderlessPeriod } from '../../operations/diagnose/result.ts'
import { ELECTION_MS } from '../../operations/diagnose/waits.ts'
import { clockText, countOf } from '../common/amounts.ts'
import { printable } from '../common/style.ts'
import { clockNotes } from './collection.ts'

/** Returns notes on how the time zones of the logs were determined, on logs without dates, and on clock corrections. */
export function zoneNotes(result: DiagnoseResult, showsKnown = true): readonly string[] {
  const { logs } = result
  const notes: string[] = []

  const undated = logs.filter(({ timeZoneStatus }) => timeZoneStatus === null)
  if (undated.length > 0) {
    const subject = undated.length === 1 ? `${undated[0]!.file} has` : `${undated.length} logs have`
    notes.push(`${subject} no dates: the events are in file order, and periods without a leader were not checked.`)
  }

  const assumed = logs.filter(({ timeZoneStatus }) => timeZoneStatus === 'assumed')
  if (assumed.length > 0) {
    const subset = assumed.length === 1 ? `${assumed[0]!.file} names` : `${assumed.length} logs name`
    const subject = assumed.length === logs.length ? 'The logs name' : subset
    notes.push(`${subject} no time zone, so UTC is assumed. Pass --time-zone if the servers use another.`)
  }

  if (showsKnown) notes.push(...knownZoneNotes(result), ...clockNotes(result))
  return notes
}

function knownZoneNotes({ logs }: DiagnoseResult): readonly string[] {
  const zones = (status: string): string =>
    [...new Set(logs.filter((log) => log.timeZoneStatus === status).map((log) => log.timeZone))].join(', ')
  const notes: string[] = []
  if (zones('given')) notes.push(`Times without a zone were read as ${zones('given')} (--time-zone).`)
  if (zones('inferred')) notes.push(`Time zone shown by the log lines or their wrappers: ${zones('inferred')}.`)
  if (zones('collected')) notes.push(`Time zone of the members: ${zones('collected')}.`)
  return notes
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
  const parts = counts
    .filter(([count]) => count !== 0)
    .map(([count, singular, plural]) => `${count} ${count === 1 ? singular : plural}`)
  if (health !== null) parts.push('the health check')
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
  const [period] = during.filter((outage) => msOf(outage) >= ELECTION_MS).sort((a, b) => msOf(b) - msOf(a))
  if (period === undefined) return []
  const starts = events.filter(
    (event) => event.kind === 'start' && event.time! > period.from && event.time! < period.to!,
  )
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
  const parts: string[] = []
  if (errors > 0) parts.push(countOf(errors, 'error'))
  if (warnings > 0) parts.push(countOf(warnings, 'warning'))
  return `${parts.join(' and ')} in the logs ${errors + warnings === 1 ? 'was' : 'were'} not understood.`
}

/** A record that no rule explains is a lead, not a diagnosis. */
export function causeHeading({ cause, findings }: DiagnoseResult): string {
  const isLead = cause === 'diagnose.unknown-error' || cause === 'diagnose.log-flood'
  return `${isLead ? 'Possible' : 'Likely'} cause${findings[0]?.past ? ' of an incident that is over' : ''}`
}
