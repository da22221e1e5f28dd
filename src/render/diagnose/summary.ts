/* The sentences that summarize a diagnosis, in both the text and the HTML report. */

import { startTimeOf } from '../../operations/diagnose/live/present.ts'
import { secondsText } from '../../operations/diagnose/problem.ts'
import { ELECTION_MS } from '../../operations/diagnose/quorum/waits.ts'
import type { DiagnoseResult, DiagnosisFinding, LeaderlessPeriod } from '../../operations/diagnose/result.ts'
import { listText } from '../../support/plural.ts'
import { clockText, countOf, countText } from '../common/amounts.ts'
import { printable, type Style } from '../common/style.ts'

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

  const hasPastIncident = findings.some(({ past }) => past)
  return `The evidence shows no ${hasPastIncident ? 'present fault' : 'cause'} (${parts.join(', ')}).`
}

/** Names the running members whose hosts were reached, but whose data files were not read. A command needs `complete`. */
export function unreadFilesText({ collections }: DiagnoseResult, complete?: Style['advice']): string | undefined {
  const ids = (collections?.at(-1)?.members ?? [])
    .filter(({ hostname, answered, fileFaults }) => hostname !== null && answered && fileFaults === undefined)
    .map(({ id }) => String(id))
  if (ids.length === 0) return undefined
  const servers = `${ids.length === 1 ? 'server' : 'servers'} ${listText(ids)}`
  const check = complete?.(` To check them, run: zkops data doctor --member ${ids.length === 1 ? ids[0] : 'ID'}`)
  return `The data files of ${servers} were not read.${check ?? ''}`
}

/**
 * The events that are no fault in themselves, but may be what the operator came for. A finding about an incident takes
 * the place of its failover, and a present fault that of all.
 */
export function latestEventLines(result: DiagnoseResult): readonly string[] {
  const { cause, findings } = result
  if (cause !== null && !findings[0]?.past) return []
  const failover = findings.some(({ past }) => past) ? undefined : failoverText(result)
  return [failover, restartText(result), expiryText(result)].filter((line) => line !== undefined)
}

/** The latest start of a server whose pod, container or host does not record why it went down. */
function restartText({ collections }: DiagnoseResult): string | undefined {
  const members = collections?.at(-1)?.members ?? []
  const [member] = members
    .filter(({ restart, startedAt }) => restart?.kind === 'unrecorded' && startedAt !== undefined)
    .sort((a, b) => startTimeOf(b) - startTimeOf(a))
  if (member?.restart === undefined) return undefined
  const { reason, remedy } = member.restart
  const time = clockText(new Date(startTimeOf(member)).toISOString())
  const isLatest = !members.some((other) => startTimeOf(other) > startTimeOf(member))
  return printable(`${isLatest ? 'Latest' : 'Earlier'} restart: ${time} UTC; server ${member.id}; ${reason}. ${remedy}`)
}

function expiryText({ latestExpiry }: DiagnoseResult): string | undefined {
  if (latestExpiry === undefined) return undefined
  const { time, count, session, timeoutMs, client, next } = latestExpiry
  const parts = [
    time === null ? undefined : `${clockText(time)} UTC`,
    session && (client === undefined ? session : `${session} of ${client}`),
    timeoutMs && `not heard from for ${secondsText(timeoutMs)}`,
    count > 1 && `${countText(count)} have expired in all`,
  ]
  const advice =
    next === undefined ? '"zkops log session ID DATA_DIR" shows what it owned.' : `For what it owned, run: ${next}`
  return printable(`Latest expired session: ${parts.filter(Boolean).join('; ')}. ${advice}`)
}

/** The latest change of leader. A planned restart and a kill leave the same records, so it is no finding. */
function failoverText({ events, leaderless }: DiagnoseResult): string | undefined {
  const lossTime = events.findLast(({ kind }) => kind === 'leader-lost')?.time
  if (!lossTime) return undefined
  const period = leaderless.find(({ to }) => to !== null && lossTime <= to)
  if (period === undefined) return undefined

  const oldLeader = events.findLast(({ kind, time }) => kind === 'leading' && time! < lossTime)?.serverName
  const laterEvents = events.filter(({ time }) => time! > lossTime)
  const election = laterEvents.find(({ kind }) => kind === 'leading')
  const nextOfOldLeader = laterEvents.find(({ serverName }) => serverName === oldLeader)

  const parts = [`no leader for ${secondsText(durationMs(period))}`]
  if (election !== undefined) parts.push(`then ${election.serverName} led`)
  if (nextOfOldLeader?.kind === 'start') {
    parts.push(`the old leader, ${oldLeader}, went down, and started at ${clockText(nextOfOldLeader.time)}`)
  }
  return printable(`Latest failover: ${clockText(period.from)} UTC; ${parts.join('; ')}.`)
}

/** The period must have ended. */
function durationMs({ from, to }: LeaderlessPeriod): number {
  return Date.parse(to!) - Date.parse(from)
}

/** The longest time without a leader during an incident that is over, and the members whose start ended it. */
export function outageLines(result: DiagnoseResult, incident: DiagnosisFinding): readonly string[] {
  const outage = longestOutage(result, incident)
  if (outage === undefined) return []

  const startedServers = serversStartedDuring(outage, result)
  const ending = startedServers.length === 0 ? '' : `, until ${listText(startedServers)} had started`
  const duration = secondsText(durationMs(outage))
  return [printable(`  outage:   no quorum for ${duration} from ${clockText(outage.from)} UTC${ending}`)]
}

/** Considers the ended periods that overlap the incident. An ordinary election is too short to be an outage. */
function longestOutage(
  { leaderless }: DiagnoseResult,
  { time, until }: DiagnosisFinding,
): LeaderlessPeriod | undefined {
  // ISO times compare correctly as text.
  const overlapping = leaderless.filter(({ from, to }) => to !== null && from <= until! && to >= time!)
  const outages = overlapping.filter((period) => durationMs(period) >= ELECTION_MS)
  return outages.sort((a, b) => durationMs(b) - durationMs(a))[0]
}

function serversStartedDuring({ from, to }: LeaderlessPeriod, { events }: DiagnoseResult): string[] {
  const starts = events.filter(({ kind, time }) => kind === 'start' && time! > from && time! < to!)
  return [...new Set(starts.map(({ serverName }) => serverName))]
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
  const heading = isLead ? 'Possible cause' : 'Likely cause'
  const [causeFinding] = findings
  return causeFinding?.past ? `${heading} of an incident that is over` : heading
}
