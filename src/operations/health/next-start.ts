/*
 * The preflight of each running member whose host was surveyed. Trial starts, reading the logs, opening the stores and
 * probing the peer ports are costly, so a scheduled check repeats them daily, and after a change or a rejoin.
 */

import type { Target } from '../../ensemble/inventory/target.ts'
import type { Overview } from '../../ensemble/overview.ts'
import { type Answer, unknown } from '../../ensemble/preflight/answer.ts'
import { judgeMember, nextStartFor } from '../../ensemble/preflight/judge.ts'
import { type PendingChange, pendingLaunch } from '../../ensemble/preflight/pending.ts'
import { proven, withoutRepeatedFaults } from '../../ensemble/preflight/proof.ts'
import type { StoredAssessment, StoredRun } from '../../ensemble/state/state.ts'
import { isServing } from '../../ensemble/stop/forced-snapshot.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { isUnknownStart } from '../../hosts/survey/next-start.ts'
import type { BootFailure, StartProbes } from '../../hosts/trial/examine.ts'
import type { PodReport } from '../../net/platform/pod-reports.ts'
import type { Replay } from '../preflight/replay.ts'
import { assessmentOf, isScheduled, keptAssessment } from './kept-assessment.ts'
import { type KnownMember, preflightMembers } from './preflight-members.ts'
import { checkSecurity, failedCheck } from './start-security.ts'

export interface StartOptions {
  /** `launcher` asks only what is pending. A `scheduled` check and a `monitor` reuse the results of earlier runs. */
  readonly effort: 'launcher' | 'full' | 'scheduled' | 'monitor'
  /** The previous run. Undefined if no state is kept, and then a scheduled check probes only changed inputs. */
  readonly before?: Pick<StoredRun, 'members'> | null | undefined
  readonly pods?: ReadonlyMap<string, PodReport> | undefined
  readonly signal: AbortSignal
}

export interface MemberStart {
  readonly answers: readonly Answer[]
  readonly pending: readonly PendingChange[]
  readonly bootFailure?: BootFailure | undefined
  /** The logs that its start replays are not intact. */
  readonly hasDamagedLogs?: boolean
  /** What the next run may reuse. Only a result without a fault is kept, so a corrected one ends at once. */
  readonly assessment?: StoredAssessment | undefined
}

/** In multiples of the timeout. A monitor takes a slow check for a failed one. */
const MONITOR_BUDGET = 1.5
const NO_STATE = 'a scheduled check reads the logs only if it keeps a state'
const UNFINISHED = 'did not finish within the time of a monitor'

/** Both maps are keyed by `memberKey`. `target` selects the ensemble in a printed command. */
export async function nextStartsOf(
  overview: Overview,
  surveys: ReadonlyMap<string, Survey>,
  target: Target,
  options: StartOptions,
): Promise<ReadonlyMap<string, MemberStart>> {
  const { effort, signal } = options
  const members = preflightMembers(overview, surveys, target)
  const keptOf = (member: KnownMember) => keptAssessment(member, options)
  const dueMembers = members.filter((member) => member.survey !== undefined && member.hasRelease && !keptOf(member))
  const isThorough = isScheduled(effort) ? options.before !== undefined : effort !== 'launcher'
  const examinedMembers = isThorough ? dueMembers : []

  const deadline = effort === 'monitor' ? AbortSignal.timeout(MONITOR_BUDGET * target.timeoutMs) : undefined
  const limited = AbortSignal.any([signal, deadline ?? signal])
  const unlessLate = <T>(work: Promise<T>, fallback: T): Promise<T> =>
    work.catch((error) => {
      if (!deadline?.aborted || signal.aborted) throw error
      return fallback
    })
  const lateProbes: StartProbes = { trial: { result: 'unknown', why: `the trial start ${UNFINISHED}` } }
  async function probe(member: KnownMember): Promise<StartProbes> {
    const { probeIfChanged } = await import('../preflight/start-probes.ts')
    return probeIfChanged(member, target, { skipsTrials: effort === 'launcher', signal: limited })
  }
  const [probes, costly, securityAnswers] = await Promise.all([
    Promise.all(dueMembers.map((member) => unlessLate(probe(member), lateProbes))),
    unlessLate(examineCostly(examinedMembers, members, overview, target, limited), undefined),
    effort === 'launcher' ? [] : checkSecurity(members, examinedMembers, target, signal),
  ])

  const probedMembers = members.map((member) => ({
    ...member,
    ...probes[dueMembers.indexOf(member)],
    pod: options.pods?.get(member.key)?.start,
    loaded: costly?.replays.get(member.id)?.loaded,
  }))
  const sharedAnswers = [...securityAnswers, ...(costly?.answers ?? [])]

  function startOf(member: KnownMember): MemberStart {
    const kept = keptOf(member)
    const isUnfinished = kept?.isUnfinished ?? costly === undefined
    const answers = withoutRepeatedFaults([
      ...ownAnswers(member, probedMembers, target, signal, kept),
      ...sharedAnswers.filter(({ server }) => server === member.id),
      ...unreadLogs(member, isThorough, isUnfinished),
    ])
    const next = nextStartFor(member)
    // The revision of a pod is read in every run.
    const keptPending = member.pod === undefined ? kept?.pending : undefined
    const pending = keptPending ?? (isUnknownStart(next) ? [] : pendingLaunch(member, next))
    const start = { answers, pending, bootFailure: member.bootFailure, hasDamagedLogs: member.loaded !== undefined }
    if (!isThorough || !member.hasRelease) return { ...start, assessment: kept }
    // A new fault ends what was kept.
    const assessment = assessmentOf(member, start, isUnfinished)
    return { ...start, assessment: assessment && (kept ?? assessment) }
  }
  const surveyedMembers = probedMembers.filter(({ survey }) => survey !== undefined)
  return new Map(surveyedMembers.map((member) => [member.key, startOf(member)]))
}

function unreadLogs({ id, hasRelease }: KnownMember, isThorough: boolean, isUnfinished: boolean): readonly Answer[] {
  if (!hasRelease || (isThorough && !isUnfinished)) return []
  return [{ ...unknown(isThorough ? `the check ${UNFINISHED}` : NO_STATE), question: 'replay', server: id }]
}

async function examineCostly(
  dueMembers: readonly KnownMember[],
  members: readonly KnownMember[],
  overview: Overview,
  target: Target,
  signal: AbortSignal,
): Promise<{ readonly replays: ReadonlyMap<number, Replay>; readonly answers: readonly Answer[] }> {
  if (dueMembers.length === 0) return { replays: new Map(), answers: [] }
  const { readReplays, replayAnswers } = await import('../preflight/replay.ts')
  const { pathAnswers } = await import('../preflight/running-paths.ts')
  const { podsInTransit } = await import('./pods.ts')
  const voters = dueMembers.filter((member) => member.votes && isServing(member))
  const [replays, ofPaths] = await Promise.all([
    readReplays(voters, signal),
    pathAnswers(members, overview, target, signal, () => podsInTransit(overview.members, target, signal)),
  ])
  return {
    replays,
    answers: [...voters.flatMap((member) => replayAnswers(member, replays.get(member.id)!)), ...ofPaths],
  }
}

function ownAnswers(
  member: KnownMember,
  members: readonly KnownMember[],
  target: Target,
  signal: AbortSignal,
  kept: StoredAssessment | undefined,
): readonly Answer[] {
  const { id: server, hasRelease, usesTls } = member
  try {
    // A member that does not serve reports no release. All that counts for it is whether a stop would lose data.
    const answers = judgeMember(member, members, target).filter((one) => hasRelease || forbidsStop(one))
    // Only a handshake could verify quorum TLS. This answer makes the rule say that it was not checked.
    if (hasRelease && usesTls) answers.push({ ...unknown('a handshake is a probe'), question: 'quorum-tls', server })
    const proof = kept?.proof
    if (proof === undefined) return answers
    return answers.map((one) => (one.question === 'start' ? { ...proven(proof), question: 'start', server } : one))
  } catch (error) {
    return [failedCheck('config', server, error, signal)]
  }
}

const forbidsStop = (outcome: Answer): boolean => outcome.answer === 'no' && outcome.stop !== undefined
