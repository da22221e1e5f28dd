/*
 * The preflight of each running member whose host was surveyed. Trial starts, reading the logs, opening the stores and
 * probing the peer ports are costly, so a scheduled check repeats them daily, or when an input changes.
 */

import { isOn, settingOf } from '../../config/member.ts'
import { DEFAULT_RELEASE_LINE, nearestRelease } from '../../config/release.ts'
import { jaasPath } from '../../config/security/login-section.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import type { TlsMember } from '../../ensemble/network/quorum-tls.ts'
import { memberKey, type Overview } from '../../ensemble/overview.ts'
import { type Answer, no, type Question, unknown } from '../../ensemble/preflight/answer.ts'
import { judgeMember, nextStartFor } from '../../ensemble/preflight/judge.ts'
import { type PendingChange, pendingLaunch } from '../../ensemble/preflight/pending.ts'
import { proven, withoutRepeatedFaults } from '../../ensemble/preflight/proof.ts'
import type { StoredAssessment, StoredRun } from '../../ensemble/state/state.ts'
import { isServing } from '../../ensemble/stop/forced-snapshot.ts'
import { votingMembers } from '../../ensemble/votes.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { isAfterStart, isEditedSinceStart, isUnknownStart } from '../../hosts/survey/next-start.ts'
import type { StartProbes } from '../../hosts/trial/examine.ts'
import type { Trial } from '../../hosts/trial/trial.ts'
import { isKeeper } from '../../net/observe/keeper.ts'
import { idOf } from '../../net/observe/model.ts'
import { contained } from '../../support/errors.ts'
import type { PreflightMember } from '../preflight/preflight.ts'
import type { Replay } from '../preflight/replay.ts'
import { assessmentOf, keptAssessment } from './kept-assessment.ts'

export interface StartOptions {
  /** `launcher` asks only what is pending. A `scheduled` check and a `monitor` reuse the results of earlier runs. */
  readonly effort: 'launcher' | 'full' | 'scheduled' | 'monitor'
  /** The previous run. Undefined if no state is kept, and then a scheduled check probes only changed inputs. */
  readonly before?: Pick<StoredRun, 'members'> | null | undefined
  readonly signal: AbortSignal
}

export interface MemberStart {
  readonly answers: readonly Answer[]
  readonly pending: readonly PendingChange[]
  readonly bootTrial?: Trial | undefined
  /** What the next run may reuse. Only a result without a fault is kept, so a corrected one ends at once. */
  readonly assessment?: StoredAssessment | undefined
}

/** In multiples of the timeout. A monitor takes a slow check for a failed one. */
const MONITOR_BUDGET = 1.5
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
  const isThorough = effort === 'full' || (effort !== 'launcher' && options.before !== undefined)
  const examinedMembers = isThorough ? dueMembers : []

  const deadline = effort === 'monitor' ? AbortSignal.timeout(MONITOR_BUDGET * target.timeoutMs) : undefined
  const limited = AbortSignal.any([signal, deadline ?? signal])
  const unlessLate = <T>(work: Promise<T>, fallback: T): Promise<T> =>
    work.catch((error) => {
      if (!deadline?.aborted || signal.aborted) throw error
      return fallback
    })
  const lateProbes: StartProbes = { trial: { result: 'unknown', why: `the trial start ${UNFINISHED}` } }
  const [probes, costly, securityAnswers] = await Promise.all([
    Promise.all(
      dueMembers.map((member) => unlessLate(probeMember(member, target, { ...options, signal: limited }), lateProbes)),
    ),
    unlessLate(examineCostly(examinedMembers, members, overview, target, limited), undefined),
    effort === 'launcher' ? [] : checkSecurity(members, examinedMembers, target, signal),
  ])

  const probedMembers = members.map((member) => ({
    ...member,
    ...probes[dueMembers.indexOf(member)],
    loaded: costly?.replays.get(member.id)?.loaded,
  }))
  const surveyedMembers = probedMembers.filter(({ survey }) => survey !== undefined)
  return new Map(
    surveyedMembers.map((member) => {
      const kept = keptOf(member)
      const isUnfinished = kept?.isUnfinished ?? costly === undefined
      const others = [...securityAnswers, ...(costly?.answers ?? [])].filter(({ server }) => server === member.id)
      if (isUnfinished) others.push({ ...unknown(`the check ${UNFINISHED}`), question: 'replay', server: member.id })
      const answers = withoutRepeatedFaults([...ownAnswers(member, probedMembers, target, signal, kept), ...others])
      const next = nextStartFor(member)
      const pending = kept?.pending ?? (isUnknownStart(next) ? [] : pendingLaunch(member, next))
      const start = { answers, pending, bootTrial: member.bootTrial }
      const isNew = kept === undefined && isThorough && member.hasRelease
      return [member.key, { ...start, assessment: isNew ? assessmentOf(member, start, isUnfinished) : kept }]
    }),
  )
}

async function probeMember(
  member: KnownMember,
  target: Target,
  { effort, signal }: StartOptions,
): Promise<StartProbes> {
  const isQuiet = member.survey!.inputs?.changed.length === 0 && effort === 'launcher'
  if (isQuiet) return {}
  const { probeIfChanged } = await import('../preflight/start-probes.ts')
  return probeIfChanged(member, target, { skipsTrials: effort === 'launcher', signal })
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
  const voters = dueMembers.filter((member) => member.votes && isServing(member))
  const [replays, ofPaths] = await Promise.all([
    readReplays(voters, signal),
    pathAnswers(members, overview, target, signal),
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

function failedCheck(question: Question, server: number, error: unknown, signal: AbortSignal): Answer {
  return { answer: 'unknown', why: contained(error, signal).message, hasFailed: true, question, server }
}

const forbidsStop = (outcome: Answer): boolean => outcome.answer === 'no' && outcome.stop !== undefined

/** Describes each ZooKeeper server whose id is known in the form that the preflight expects. */
function preflightMembers(
  { members, membership }: Overview,
  surveys: ReadonlyMap<string, Survey>,
  target: Target,
): readonly KnownMember[] {
  const voters = votingMembers(members, membership)
  return members.flatMap((member) => {
    const { answer } = member
    const isStandalone = answer?.state === 'standalone'
    // A standalone server has the id 0, which srvr does not report.
    const defaultId = isStandalone || members.length === 1 ? 0 : null
    const id = idOf(member) ?? defaultId
    const key = memberKey(member)
    if (id === null || isKeeper(member)) return []

    const survey = surveys.get(key)
    const reportedRelease = nearestRelease(answer?.version ?? '')
    const release = reportedRelease ?? nearestRelease(DEFAULT_RELEASE_LINE)!
    const next = nextStartFor({ id, survey })
    // Reconfiguration and quorum TLS exist from 3.5 on, and only in an ensemble.
    const hasQuorumFeatures = release.minor > 4 && !isStandalone
    const enables = (setting: string): boolean =>
      !isUnknownStart(next) && hasQuorumFeatures && isOn(next.config, setting, release)
    return {
      id,
      key,
      observed: member,
      answer,
      release,
      survey,
      executor: target.servers.find((server) => server.id === id) ?? null,
      config: isUnknownStart(next) ? null : next.config,
      election: null,
      hasRelease: reportedRelease !== undefined,
      votes: isStandalone || voters.includes(member),
      expected: answer?.membership ?? membership,
      storesMembership: enables('reconfigEnabled'),
      usesTls: enables('sslQuorum'),
    }
  })
}

type KnownMember = PreflightMember &
  TlsMember & { readonly key: string; readonly hasRelease: boolean; readonly usesTls: boolean }

/** Opening a store can start keytool, so a routine check opens it only if it, or zoo.cfg, has changed since the start. */
function hasChangedStores({ survey, config, answer }: KnownMember, prefix: string): boolean {
  if (survey === undefined || config === null) return false
  const isRunning = answer !== null || survey.process !== undefined
  if (!isRunning) return false

  const { absent, paths } = survey
  const isEdited = isEditedSinceStart(survey)
  return ['keyStore', 'trustStore']
    .flatMap((role) => settingOf(config, `${prefix}${role}.location`)?.value ?? [])
    .some((path) => isEdited || absent.includes(path) || isAfterStart(survey, paths.get(path)?.changedMs))
}

/** Judges the stores and JAAS files on disk: a server may keep using those that it loaded at its start. */
async function checkSecurity(
  members: readonly KnownMember[],
  examinedMembers: readonly KnownMember[],
  { tls }: Target,
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  const servingMembers = members.filter(({ hasRelease }) => hasRelease)
  const isDue = (member: KnownMember, prefix: string): boolean =>
    hasChangedStores(member, prefix) ||
    (examinedMembers.includes(member) &&
      member.config !== null &&
      !!settingOf(member.config, `${prefix}keyStore.location`))
  const withNewClientStores = members.filter((member) => isDue(member, 'ssl.'))
  // Members verify each other, so one changed quorum store is checked against the stores of all.
  const peers = servingMembers.some((member) => isDue(member, 'ssl.quorum.')) ? servingMembers : []
  const idsWithLogin = servingMembers.filter(({ config }) => config && jaasPath(config)).map(({ id }) => id)
  if (withNewClientStores.length + peers.length + idsWithLogin.length === 0) return []

  const { checkClientStores } = await import('../../ensemble/security/client-stores.ts')
  const { checkLogins } = await import('../../ensemble/security/logins.ts')
  const { judgeStoresOnDisk } = await import('../../ensemble/network/quorum-tls.ts')
  const failedFor = (question: Question, ids: readonly number[]) => (error: unknown) =>
    ids.map((id) => failedCheck(question, id, error, signal))
  const quorumAnswers = judgeStoresOnDisk(peers, signal).then(({ faults }) =>
    faults.map(({ member: server, message, remedy = 'Correct the stores' }): Answer => {
      return { ...no('quorum-tls', message, remedy), question: 'quorum-tls', server }
    }),
  )
  const peerIds = peers.map(({ id }) => id)
  const answers = await Promise.all([
    checkLogins(servingMembers, idsWithLogin, signal).catch(failedFor('logins', idsWithLogin)),
    ...withNewClientStores.map((member) =>
      checkClientStores(member, { tls }, signal).catch(failedFor('client-tls', [member.id])),
    ),
    quorumAnswers.catch(failedFor('quorum-tls', peerIds)),
  ])
  return answers.flat()
}
