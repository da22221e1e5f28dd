/* Decides whether a change to a member stops and starts its server, and what is left for the operator. Pure. */
import { hasEdits } from '../../change/member/edits.ts'
import { repairOf } from '../../change/member/gates.ts'
import { downtimeNotes, type RollMember, type RollView } from '../../change/restart/view.ts'
import type { MemberAction, Service, Supervisor } from '../../hosts/supervisor/model.ts'
import type { PodHold } from '../../net/platform/pod-set.ts'
import type { Check } from '../../support/change.ts'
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
}

/** What happens to the server around the change of its files. */
export interface Course {
  readonly stop: MemberAction | undefined
  readonly start: MemberAction | undefined
  readonly verifies: boolean
  readonly notes: readonly string[]
}

/** A refused plan may have steps, although it has not been applied to the copy. */
export const changesFiles = ({ edits, plan }: RehearsedJob): boolean => hasEdits(edits) || plan.steps.length > 0

export const isRunning = ({ member, edits }: Situation): boolean =>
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

/** Whether the refusal of the job prints a command that removes an obstacle, after which a supervisor starts the server. */
export const leadsToStart = ({ refused, member, after }: Situation): boolean =>
  refused?.code === 'refused.other-command' && !member.ready && after !== undefined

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

export function releaseText({ member }: Situation): string {
  return `the files of ${member.name} are ready, and its pod is held. To release and verify it, run: ${repairOf(member.id)} --hold`
}

/** The checks of a member that the change leaves stopped. An undo is complete although it restores the damage. */
export function stoppedChecks(situation: Situation): readonly Check[] {
  const checks =
    situation.kind === 'data undo'
      ? [{ check: 'contents', ok: true, detail: 'the SHA-256 checksums match the originals' }]
      : (situation.after?.checks ?? [])
  return [...checks, leftStoppedCheck(situation)]
}

/** Says why the member does not serve, or how to start it. */
export function leftStoppedCheck(situation: Situation): Check {
  const { member, pod, service, starts, startsAfter } = situation
  const stoppedText = `${member.name} was left stopped`
  if (!startsAfter) return { check: SERVES, ok: null, detail: `${stoppedText}, because its files have a fault` }
  if (pod !== undefined) return { check: SERVES, ok: null, detail: releaseText(situation) }
  const next = service === undefined ? '' : `; to start and verify it, run: ${repairOf(member.id)}`
  // With --no-start, a stopped member is not a failure.
  return { check: SERVES, ok: starts ? false : null, detail: stoppedText + next }
}
