/* Decides whether a change to a member stops and starts its server, and what is left for the operator. Pure. */
import { hasEdits } from '../../change/member/edits.ts'
import { forgetfulStartRefusal } from '../../change/member/join-gates.ts'
import { downtimeNotes, type RollMember, type RollView } from '../../change/restart/view.ts'
import { noServiceRefusal } from '../../ensemble/member-actions.ts'
import type { MemberAction, Service, Supervisor } from '../../ensemble/supervisor/model.ts'
import type { PodHold } from '../../net/platform/pod-set.ts'
import { type Check, type Refusal, refusal } from '../../support/change.ts'
import type { RehearsedJob } from './rehearse.ts'

export const SERVES = 'the member serves'
const ROOT_OWNED =
  'the server is assumed to run as root; otherwise, first give the data directories to its user (chown)'

/**
 * A change that was rehearsed on a copy of the files, and the member that it is for. `starts` is what the user wants;
 * `startsAfter` is whether the server could start on the changed copy.
 */
export interface Situation extends RehearsedJob {
  readonly kind: string
  readonly view: RollView
  readonly member: RollMember
  readonly pod: PodHold | undefined
  readonly supervisor: Pick<Supervisor, 'doubt'>
  readonly service: Service | undefined
  /** False with --no-start. */
  readonly starts: boolean
  /** The flags that select the member, each after a space. */
  readonly flags: string
}

/** What happens to the server around the change of its files. */
export interface Course {
  readonly stop: MemberAction | undefined
  readonly start: MemberAction | undefined
  readonly verifies: boolean
  readonly notes: readonly string[]
}

/** A plan that waits for consent has steps, but has not been applied to the copy. */
export const changesFiles = ({ edits, plan }: RehearsedJob): boolean => hasEdits(edits) || plan.steps.length > 0

const isRunning = ({ member, edits }: Situation): boolean =>
  member.answer !== null || edits.survey.process !== undefined

export const startProblem = ({ after }: RehearsedJob): string | undefined =>
  after?.checks.find(({ ok }) => ok === false)?.detail

/** A repair also starts a member whose files need no change, because it succeeds only if the member serves. */
function shouldServe(situation: Situation): boolean {
  const { kind, member, starts, startsAfter, isResumed, refused } = situation
  // A refused plan was not applied to the copy, so its start is not known to fail.
  const mayStart = startsAfter || refused !== null
  if (!starts || !mayStart) return false
  const repairsStoppedMember = kind === 'data repair' && !member.ready
  return changesFiles(situation) || isResumed || repairsStoppedMember
}

/** Whether the change leads to a start, be it by zkops or by the release of a pod. */
export const needsStart = (situation: Situation): boolean =>
  shouldServe(situation) && (changesFiles(situation) || !isRunning(situation))

/** Without --hold, the release of a pod is left to the operator. */
export const awaitsRelease = (situation: Situation): boolean =>
  situation.pod?.isHeld === true && situation.service === undefined && shouldServe(situation)

export function courseOf(situation: Situation): Course {
  const { view, member, service, refused, edits } = situation
  const hasChanges = changesFiles(situation)
  const verifies = shouldServe(situation) && !awaitsRelease(situation)
  const problem = hasChanges && refused === null ? startProblem(situation) : undefined

  const notes: string[] = []
  if (edits.directories.some(({ uid }) => uid === 0)) notes.push(ROOT_OWNED)
  if (hasChanges && member.ready) notes.push(...downtimeNotes(view, [member.id]))
  if (problem !== undefined) notes.push(`${member.name} stays stopped: ${problem}`)

  return {
    stop: hasChanges ? service?.stop : undefined,
    start: verifies && needsStart(situation) ? service?.start : undefined,
    verifies,
    notes,
  }
}

export function courseRefusal(situation: Situation): Refusal | null {
  return uncleanStartRefusal(situation) ?? unsafeStartRefusal(situation) ?? missingServiceRefusal(situation)
}

/**
 * If the simulated start fails, refuses to stop a serving member, and refuses a repair that would change nothing. An
 * undo is exempt, because it is meant to bring back the earlier files, even damaged ones.
 */
function uncleanStartRefusal(situation: Situation): Refusal | null {
  const { kind, member, starts } = situation
  const { name } = member
  const problem = startProblem(situation)
  if (problem === undefined) return null

  const hasChanges = changesFiles(situation)
  const stopsServingMember = hasChanges && member.ready && starts && kind !== 'data undo'
  const hasNoRemedy = !hasChanges && kind === 'data repair'
  if (!stopsServingMember && !hasNoRemedy) return null
  const advice = hasChanges ? 'To stop it anyway, pass --no-start' : 'No remedy applies'
  return refusal('no-help', `${name} would not start cleanly. ${advice}. The simulated start shows: ${problem}`)
}

/** Refuses to start a server that is not a member, or whose empty tree could replace the data of the ensemble. */
function unsafeStartRefusal(situation: Situation): Refusal | null {
  if (!needsStart(situation)) return null
  const { kind, view, member, needsQuorum } = situation
  const { id, name } = member
  if (!view.members.some((peer) => peer.id === id)) {
    return refusal('not-listed', `${name} is not in the membership. To change only its files, pass --no-start`)
  }

  const isAlone = view.members.every((peer) => peer.id === id || peer.answer === null)
  // A member that has lost only its logs is compared with the files of the others.
  const isCompared = situation.hasVoted && view.members.length > 1
  const startsEmpty = situation.isEmpty && kind !== 'data init'
  if (startsEmpty && isAlone && !isCompared) return emptyStartRefusal(name, 'no other member runs')
  return needsQuorum ? forgetfulStartRefusal(view, member) : null
}

function missingServiceRefusal(situation: Situation): Refusal | null {
  const { member, pod, supervisor, service } = situation
  if (pod !== undefined || service !== undefined) return null
  const needsStop = changesFiles(situation) && isRunning(situation)
  if (!needsStop && !needsStart(situation)) return null
  return noServiceRefusal(member.name, supervisor, isRunning(situation) ? '' : ', or pass --no-start')
}

export function emptyStartRefusal(name: string, others: string): Refusal {
  const advice = 'Check its mount, and start a member that has the data or restore a backup (zkops help restore)'
  return refusal('no-help', `${name} would start with an empty tree, and ${others}. ${advice}`)
}

/** A held pod whose files need no change only has to be released, which is left to the operator. */
export function releaseRefusal(situation: Situation): Refusal | null {
  const isReady = awaitsRelease(situation) && needsStart(situation) && !changesFiles(situation)
  return isReady ? refusal('other-command', releaseText(situation)) : null
}

function releaseText({ member, flags }: Situation): string {
  return `the files of ${member.name} are ready, and its pod is held. To release and verify it, run: zkops data repair${flags} --hold`
}

/** The checks of a member that the change leaves stopped. An undo is complete although it restores the damage. */
export function stoppedChecks(situation: Situation): readonly Check[] {
  const { kind, member, pod, service, starts, startsAfter, after, flags } = situation
  const isUndo = kind === 'data undo'
  const checks = isUndo
    ? [{ check: 'contents', ok: true, detail: 'the SHA-256 checksums match the originals' }]
    : (after?.checks ?? [])
  const stoppedText = `${member.name} was left stopped`
  if (!startsAfter) {
    return [...checks, { check: SERVES, ok: null, detail: `${stoppedText}, because its files have a fault` }]
  }
  if (pod !== undefined) return [...checks, { check: SERVES, ok: null, detail: releaseText(situation) }]
  const next = service === undefined ? '' : `; to start and verify it, run: zkops data repair${flags}`
  // With --no-start, a stopped member is not a failure.
  return [...checks, { check: SERVES, ok: starts ? false : null, detail: stoppedText + next }]
}

/** The user has confirmed `planned`. The plan for the files of the stopped server must have no other remedy or loss. */
export function replanRefusal(planned: RehearsedJob, replanned: RehearsedJob): Refusal | null {
  const what = 'the files changed after the plan was made'
  // `typed` names a loss, which the user accepts by typing that text.
  if (replanned.typed != null && replanned.typed !== planned.typed) {
    return refusal('loss', `${what}, and ${replanned.typed} would now be lost`)
  }
  if (replanned.refused !== null) return replanned.refused
  const isSame =
    replanned.plan.base.remedy === planned.plan.base.remedy &&
    replanned.plan.loses.uncounted === planned.plan.loses.uncounted
  const noLongerStarts = planned.startsAfter && !replanned.startsAfter
  if (changesFiles(replanned) && (!isSame || noLongerStarts)) {
    return refusal('changed', `${what}, and need another remedy`)
  }
  return null
}
