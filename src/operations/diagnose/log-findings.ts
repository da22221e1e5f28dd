/* Turns the history into ranked findings, each with its evidence and the next command. */

import { DATA_FINDINGS } from '../../datadir/startup/findings.ts'
import { LOG_FINDINGS } from '../../formats/txnlog/findings.ts'
import { CLIENT_LOG_FINDINGS } from '../../serverlog/client-findings.ts'
import { SERVER_LOG_FINDINGS } from '../../serverlog/findings.ts'
import type { LeaderlessPeriod } from '../../serverlog/leaderless.ts'
import type { History, Member } from '../../serverlog/members.ts'
import type { FindingCatalogue } from '../../support/finding.ts'
import { isLongStall } from './causality.ts'
import { clientProblems, expiringClients } from './clients.ts'
import { departedMembers } from './departures.ts'
import type { Draft } from './draft.ts'
import { runtimeFaults } from './faults.ts'
import { duplicateIds, loopbackBinds, unlistedPeers, unsharedPeers } from './identity.ts'
import { withLiveRecovery } from './live-recovery.ts'
import { isolatedMembers, withBlockedQuorumPorts } from './network.ts'
import { clientInquiry, serverInquiry } from './next.ts'
import { areServing, canBeStalled, type LiveState } from './present.ts'
import { lastTime, occurrences, type Problem, secondsText } from './problem.ts'
import { electionLoops, failedJoins, missingLeader, missingPeers, snapshotTransfers } from './quorum.ts'
import { type Ranked, rank } from './rank.ts'
import { hasStopped, mayBeUnderWay, rhythmOf } from './recency.ts'
import { isoOrNull } from './result.ts'
import { startFailures } from './start-failures.ts'
import { exits, unexplained } from './unexplained.ts'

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
  const faults = ownFaults(history).map((fault) => reopenIfPresent(withLiveRecovery(fault, present), history, present))
  const lists = unsharedPeers(history)
  const symptoms = quorumSymptoms(history, periods, lists, present)
  const known = [
    ...faults,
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
  const ranking = rank(problems, (problem) => evidenceEnd(problem, history, present))
  return ranking.map((ranked) => logFinding(ranked, history, present))
}

/** The faults that members have logged about themselves. */
function ownFaults(history: History): readonly Problem[] {
  const failures = startFailures(history)
  // The loader can log a fault as a warning before the start fails on it.
  const faults = runtimeFaults(history).filter(({ code, events }) => {
    const failedRuns = failures.flatMap((failure) =>
      failure.code === code ? failure.events.map(({ run }) => run) : [],
    )
    return !events.every(({ run }) => failedRuns.includes(run))
  })
  return [...failures, ...faults, ...exits(history)]
}

/** The signs that members are missing from the quorum, except those that the differing server `lists` explain. */
function quorumSymptoms(
  history: History,
  periods: readonly LeaderlessPeriod[],
  lists: readonly Problem[],
  present: LiveState | undefined,
): readonly Problem[] {
  const isolated = isolatedMembers(history)
  const explained = new Set([...lists, ...isolated].flatMap(({ events }) => events))
  const loops = withBlockedQuorumPorts(history, electionLoops(history))
  const missing = missingPeers(history, periods, explained)
  const isReported = (peer: number | undefined): boolean =>
    missing.some((problem) => problem.peer === peer && problem.recovery === undefined && problem.severity !== 'info')
  // The health check shows whether a peer is still a member.
  const isMember = (peer: number | undefined): boolean =>
    present === undefined || present.members.length < 2 || present.members.some(({ id }) => id === peer || id === null)

  return [
    ...isolated,
    ...loops,
    ...(loops.some(({ recovery }) => recovery === undefined) ? [] : failedJoins(history)),
    ...missing,
    ...departedMembers(history).filter(({ peer }) => !isReported(peer) && isMember(peer)),
    ...missingLeader(history, periods).filter(({ events }) => !events.every((event) => explained.has(event))),
  ].map((symptom) => withLiveRecovery(symptom, present))
}

/** A member that is serving had nothing to log between the end of its collected log and the collection. */
function evidenceEnd(problem: Problem, history: History, present: LiveState | undefined): number {
  if (!present?.endsLogs || !areServing(present, idsOf(problem))) return history.end
  return Math.max(history.end, Date.parse(present.at))
}

function isUnderWay(problem: Problem, history: History, present: LiveState | undefined): boolean {
  return mayBeUnderWay(problem, present?.endsLogs ? Date.parse(present.at) : history.end)
}

/** A recovery does not end a periodic fault. A stall is logged only when it ends, so a member may be stalled again. */
function reopenIfPresent(fault: Problem, history: History, present: LiveState | undefined): Problem {
  if (!fault.recurs) return fault
  const isStalled =
    present !== undefined &&
    isLongStall(fault) &&
    isUnderWay(fault, history, present) &&
    canBeStalled(present, idsOf(fault))
  if (!isStalled && rhythmOf(fault.events) === undefined) return fault
  return hasStopped(fault.events, evidenceEnd(fault, history, present)) ? fault : { ...fault, recovery: undefined }
}

function logFinding(
  { problem, cause, isAlone, ...ranked }: Ranked,
  history: History,
  present: LiveState | undefined,
): LogFinding {
  const { root, incident } = ranked
  const finding = findingOf(problem, cause, incident === 'recurring' && problem.recurs === true)
  // A fault that stopped without consequences is only a note, except for session expiry, which is harmful in itself.
  const isNote = incident === 'stopped' && isAlone && problem.code !== 'diagnose.session-expiry'
  const quietMs = evidenceEnd(root, history, present) - lastTime(root.events)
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
    isActive: incident === 'ongoing' || (incident === 'recurring' && isUnderWay(root, history, present)),
  }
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
    remedy: remedyOf(problem),
    inquiry: shown.member.isClient ? clientInquiry(problem) : serverInquiry(problem),
  }
}

function remedyOf({ code, recovery, remedy, shown }: Problem): string {
  if (code === 'data.disk-full' && recovery) return AFTER_FULL_DISK
  return remedy ?? shown.advice?.remedy ?? CATALOGUE[code]!.remedy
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
