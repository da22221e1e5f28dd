/* Turns the history into ranked findings, each with its evidence and the next command. */

import { DATA_FINDINGS } from '../../datadir/startup/findings.ts'
import { LOG_FINDINGS } from '../../formats/txnlog/findings.ts'
import { phraseOf } from '../../serverlog/advice/advice.ts'
import { CLIENT_LOG_FINDINGS } from '../../serverlog/client-findings.ts'
import { SERVER_LOG_FINDINGS } from '../../serverlog/findings.ts'
import type { LeaderlessPeriod } from '../../serverlog/leaderless.ts'
import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import type { FindingCatalogue, Severity } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { isLongStall } from './causality.ts'
import { departedMembers } from './departures.ts'
import type { Draft } from './draft.ts'
import { expiringClients, runtimeFaults } from './faults.ts'
import { duplicateIds, loopbackBinds, unlistedPeers, unsharedPeers } from './identity.ts'
import { isolatedMembers, withBlockedQuorumPorts } from './network.ts'
import { clientInquiry, serverInquiry } from './next.ts'
import { areServing, canBeStalled, type LiveState, withLiveRecovery } from './present.ts'
import { lastTime, listText, occurrences, type Problem, recoveredAt, secondsText } from './problem.ts'
import { electionLoops, failedJoins, missingLeader, missingPeers, snapshotTransfers } from './quorum.ts'
import { type Ranked, rank } from './rank.ts'
import { hasStopped, mayBeUnderWay, rhythmOf } from './recency.ts'
import { isoOrNull } from './result.ts'
import { startFailures } from './start-failures.ts'
import { exits, unexplained } from './unexplained.ts'

/** A client reconnects within this time while a server restarts or a leader is elected. */
const RECONNECT_MS = 30_000
const MAX_ADDRESSES = 3

/** Findings from client logs, correlated with the server logs. */
function clientProblems({ clients, members }: History): readonly Problem[] {
  return clients.flatMap((client) => {
    const connections = client.events.filter(({ kind }) => kind === 'client-connected')
    const reconnection = (event: MemberEvent): MemberEvent | undefined =>
      connections.find(({ order, until }) => (order > event.order && !(until < event.until)) || until > event.until)
    const faults = groupBy(client.events, (event) => (isEcho(event, client.events) ? undefined : event.clientFault))
    const hasOtherFault = [...faults.keys()].some(({ code }) => code.startsWith('client.') && code !== 'client.sasl')
    return [...faults].map(([fault, events]): Problem => {
      const shown = events.at(-1)!
      const isAboutConnection = fault.category !== undefined || /^client\.(?!broker|sasl|not-)/.test(fault.code)
      const end = isAboutConnection && fault.category !== 'ordinary' ? reconnection(shown) : undefined
      const isBrief =
        end !== undefined && events.every((event) => !(reconnection(event)!.time - event.time > RECONNECT_MS))
      const isHarmless =
        fault.category === 'ordinary'
          ? events.every(({ value }) => value === 0)
          : (fault.variant === 'no-login' && hasOtherFault) ||
            (isBrief && (fault.category === 'transient' || fault.code === 'server.connection-loss'))
      const isOpen = end === undefined && fault.code.startsWith('client.') && fault.variant !== 'no-login'
      const severity: Severity = isHarmless
        ? 'info'
        : isOpen && fault.code !== 'client.not-whitelisted'
          ? 'error'
          : 'warning'
      const addresses = [...new Set(events.flatMap(({ subject }) => subject ?? []))].slice(-MAX_ADDRESSES)
      const decoded = shown.decoded === undefined ? '' : `: its length field is ${shown.decoded}`
      const port = isOpen ? portNote(shown.subject, members) : ''
      return {
        code: fault.code,
        variant: fault.variant,
        severity,
        message: `${client.name} ${phraseOf(fault.phrase, listText(addresses))}${decoded}${port}`,
        remedy: fault.remedy,
        events,
        shown,
        recovery: end && recoveredAt('connected', end.time),
      }
    })
  })
}

/** Whether a record merely repeats another fault with a more generic message. */
function isEcho({ clientFault, text, time }: MemberEvent, all: readonly MemberEvent[]): boolean {
  const isNear = (other: MemberEvent): boolean =>
    !(time < other.time - RECONNECT_MS || time > other.until + RECONNECT_MS)
  if (clientFault?.code === 'server.node-exists') {
    return all.some((other) => other.code === 'client.broker-registered' && isNear(other))
  }
  // Kafka and Curator report an authentication failure even if the client just has no JAAS section.
  const isBare = clientFault?.code === 'client.sasl' && /\bAuth(?:entication)? failed(?:\.|, init| \(|$)/.test(text)
  return isBare && all.some((other) => other.clientFault?.variant === 'no-login' && isNear(other))
}

/** Compares the port that a client dialed with those on which the servers listen. */
function portNote(address: string | undefined, members: readonly Member[]): string {
  const port = /^[^,]*:(\d+)$/.exec(address ?? '')?.[1]
  const ports = [...new Set(members.flatMap(({ clientPorts }) => clientPorts ?? []))]
  if (port === undefined || ports.includes(Number(port))) return ''
  const elector = members.find(({ electionAddress }) => electionAddress?.endsWith(`:${port}`))
  if (elector !== undefined) return `; ${port} is the election port of ${elector.name}`
  return ports.length === 0
    ? ''
    : `; the server logs show the client port ${listText(ports.map(String), 'or')}, not ${port}`
}

export interface LogFinding extends Pick<Ranked, 'impact' | 'incident' | 'root'> {
  readonly finding: Draft
  readonly member: Member
  readonly stopsStart: boolean
  /** The ids of all members that the finding is about. */
  readonly memberIds: readonly (number | null)[]
  /** Whether the root cause of the incident is recent enough to explain the present state. */
  readonly isActive: boolean
}

const CATALOGUE: FindingCatalogue = {
  ...LOG_FINDINGS,
  ...DATA_FINDINGS,
  ...SERVER_LOG_FINDINGS,
  ...CLIENT_LOG_FINDINGS,
}
const AFTER_FULL_DISK =
  'The failed write may have left a torn record, after which a start drops the rest of that log. Check the files with zkops data doctor.'
const SHORT_LOG = ['log.empty', 'log.header-short']

export function logFindings(
  history: History,
  periods: readonly LeaderlessPeriod[],
  present: LiveState | undefined,
): readonly LogFinding[] {
  const failures = startFailures(history)
  // The loader can log a fault as a warning before the start fails on it.
  const faults = runtimeFaults(history).filter(({ code, events }) => {
    const failedRuns = failures.flatMap((failure) =>
      failure.code === code ? failure.events.map(({ run }) => run) : [],
    )
    return !events.every(({ run }) => failedRuns.includes(run))
  })
  // A member that is serving had nothing to log between the end of its collected log and the collection.
  const endOf = (problem: Problem): number =>
    present?.endsLogs && areServing(present, idsOf(problem))
      ? Math.max(history.end, Date.parse(present.at))
      : history.end
  const isUnderWay = (problem: Problem): boolean =>
    mayBeUnderWay(problem, present?.endsLogs ? Date.parse(present.at) : history.end)
  // A recovery does not end a periodic fault. A stall is logged only when it ends, so a member may be stalled again.
  const reopened = (fault: Problem): Problem => {
    const isStalled =
      present !== undefined && isLongStall(fault) && isUnderWay(fault) && canBeStalled(present, idsOf(fault))
    const isOpen = fault.recurs && (isStalled || rhythmOf(fault.events)) && !hasStopped(fault.events, endOf(fault))
    return isOpen ? { ...fault, recovery: undefined } : fault
  }
  const lists = unsharedPeers(history)
  const isolated = isolatedMembers(history)
  const explained = new Set([...lists, ...isolated].flatMap(({ events }) => events))
  const loops = withBlockedQuorumPorts(history, electionLoops(history))
  const missing = missingPeers(history, periods, explained)
  const isReported = (peer: number | undefined): boolean =>
    missing.some((one) => one.peer === peer && one.recovery === undefined && one.severity !== 'info')
  // The health check shows whether a peer is still a member.
  const isMember = (peer: number | undefined): boolean =>
    present === undefined || present.members.length < 2 || present.members.some(({ id }) => id === peer || id === null)
  const symptoms = [
    ...isolated,
    ...loops,
    ...(loops.some(({ recovery }) => recovery === undefined) ? [] : failedJoins(history)),
    ...missing,
    ...departedMembers(history).filter(({ peer }) => !isReported(peer) && isMember(peer)),
    ...missingLeader(history, periods).filter(({ events }) => !events.every((event) => explained.has(event))),
  ].map((symptom) => withLiveRecovery(symptom, present))
  const known = [
    ...[...failures, ...faults, ...exits(history)].map((fault) => reopened(withLiveRecovery(fault, present))),
    ...duplicateIds(history),
    ...lists,
    ...unlistedPeers(history),
    ...loopbackBinds(history, symptoms),
    ...symptoms,
    ...snapshotTransfers(history, present),
    ...clientProblems(history),
    ...expiringClients(history),
  ]
  const unknown = unexplained(history, new Set(known.map(({ shown }) => shown)))
  const problems = [...known, ...unknown.map((problem) => withLiveRecovery(problem, present))]
  return rank(problems, endOf).map(({ problem, cause, isAlone, ...ranked }): LogFinding => {
    const { root, incident } = ranked
    const finding = findingOf(problem, cause, incident === 'recurring' && problem.recurs === true)
    // A fault that stopped without consequences is only a note, except for session expiry, which is harmful in itself.
    const isNote = incident === 'stopped' && isAlone && problem.code !== 'diagnose.session-expiry'
    const quietMs = endOf(root) - lastTime(root.events)
    const message = `${finding.message}; not logged in the last ${secondsText(quietMs)} of the evidence`
    const stopped = incident === 'stopped' && problem === root && problem.severity !== 'info'
    const severity = isNote ? 'info' : finding.severity
    return {
      ...ranked,
      ...(isNote && { impact: 'info' }),
      finding: stopped ? { ...finding, severity, message, recovered: true, past: true } : finding,
      member: problem.shown.member,
      stopsStart: problem.stopsStart === true,
      memberIds: problem.peer === undefined ? idsOf(problem) : [problem.peer],
      isActive: incident === 'ongoing' || (incident === 'recurring' && isUnderWay(root)),
    }
  })
}

function idsOf({ events }: Problem): readonly (number | null)[] {
  return [...new Set(events.map(({ member }) => member.id))]
}

function findingOf(problem: Problem, cause: Problem | undefined, isRecurring: boolean): Draft {
  const { code, severity, message, events, shown, recovery } = problem
  const time = isoOrNull(events[0]!.time)
  const until = isoOrNull(lastTime(events))
  const alternatives = alternativesOf(problem)
  const periodMs = isRecurring && severity !== 'info' && recovery === undefined ? rhythmOf(events)?.periodMs : undefined
  const rhythm = periodMs ? `; it returns about every ${secondsText(periodMs)}, last at ${until!.slice(11, 16)}` : ''
  const variant = problem.variant ?? shown.advice?.variant
  return {
    code,
    ...(variant === undefined ? {} : { variant }),
    severity,
    message: `${message}${recovery === undefined ? rhythm : `; recovered: ${recovery.text}`}`,
    source: 'log',
    file: shown.run.stream.file,
    line: shown.line,
    excerpt: shown.text,
    ...(shown.member.id === null ? {} : { member: String(shown.member.id) }),
    ...(time === null || until === null ? {} : { time, until }),
    count: shown.kind === 'session-expired' ? shown.value : occurrences(events),
    ...(periodMs === undefined ? {} : { periodMs }),
    recovered: recovery !== undefined,
    ...(alternatives.length === 0 ? {} : { alternatives }),
    ...(cause === undefined ? {} : { consequenceOf: cause.code }),
    remedy:
      code === 'data.disk-full' && recovery
        ? AFTER_FULL_DISK
        : (problem.remedy ?? shown.advice?.remedy ?? CATALOGUE[code]!.remedy),
    inquiry: shown.member.isClient ? clientInquiry(problem) : serverInquiry(problem),
  }
}

function alternativesOf({ code, shown }: Problem): readonly string[] {
  if (SHORT_LOG.includes(code)) return SHORT_LOG.filter((other) => other !== code)
  if (shown.advice?.variant === 'address-not-local') return ['data.other-id']
  if (code !== 'data.no-valid-snapshot') return shown.rule.alternatives ?? []
  return (
    shown.member.events.findLast(({ run, code }) => run === shown.run && code === 'data.snapshot-failed')?.rule
      .alternatives ?? []
  )
}
