/* Whether the ensemble allows one member to be stopped for a change to its files. Pure. */

import { type StopVerdict, stopWarning } from '../../ensemble/stop/verdict.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ACCEPT_DOWNTIME, DOWNTIME } from '../restart/rollout.ts'
import { syncCountMismatch } from '../restart/sync-count.ts'
import { hasQuorumWithout, type RollMember, type RollView, votersIn } from '../restart/view.ts'

export interface StopRequest {
  readonly member: RollMember
  readonly survey: Pick<Survey, 'state' | 'process' | 'clock'>
  readonly isPortOpen: boolean
  /** No server starts from its files. */
  readonly failsToLoad?: boolean
  /** The engine of its container keeps restarting it, on files that have a fault. */
  readonly isInCrashLoop?: boolean
  readonly files: StopVerdict
  readonly accept: readonly string[]
}

const CRASH_LOOP_MS = 60_000

/** The member is named, because the repair of one member may plan those of others, and report their advice. */
export const repairOf = (id: number): string => `zkops data repair --member ${id}`

/** Whether the other members serve, and would go on without this one. */
export const othersServe = (view: RollView, id: number): boolean =>
  view.leaders.length <= 1 && hasQuorumWithout(view, id) && syncCountMismatch(view) === undefined

/** A member that does not respond may still serve, unless its host shows no process, or only one of a crash loop. */
function mayServe({ member, survey, isPortOpen, failsToLoad, isInCrashLoop }: StopRequest, view: RollView): boolean {
  const { answer, state, unreached } = member
  if (answer !== null) return state !== 'looking' && state !== 'read-only'
  if (survey.state === 'absent') return false
  // While another member serves, there is a quorum that this one may belong to.
  if (view.members.some(({ ready }) => ready)) return true
  // A server opens its port before it loads its data, so in a crash loop the port proves nothing.
  const isYoung = hasYoungProcess(survey)
  if (isInCrashLoop || (failsToLoad && isYoung)) return false
  return unreached || isPortOpen || (survey.process !== undefined && !isYoung)
}

/** A process whose start time is unknown counts as an old one. */
function hasYoungProcess({ process, clock }: StopRequest['survey']): boolean {
  const hostNowMs = Date.now() + (clock?.minMs ?? 0)
  return hostNowMs - (process?.startedAtMs ?? 0) <= CRASH_LOOP_MS
}

/**
 * A stop must neither lose data nor cause an outage. Data is at risk if the member's files lack what it has in memory
 * (`files.answer` is 'no'), unless it can get that data back from the other members.
 */
export function stopRefusal(view: RollView, request: StopRequest): Refusal | null {
  const { member, files } = request
  const { id } = member
  const serves = member.isOutsider || mayServe(request, view)
  const isSpare = othersServe(view, id)
  const servesOnlyCopy = serves && files.answer === 'no' && files.isOnlyCopy
  const othersHaveItsData = isSpare && !member.isOutsider && !servesOnlyCopy
  if (files.answer === 'no' && !othersHaveItsData) return unsavedRefusal(id, files)

  const mayCauseOutage = serves && !isSpare && member.role !== 'observer'
  return mayCauseOutage ? outageRefusal(view, request) : null
}

/** Judges the stop of a serving voter without which the others are not known to serve. */
function outageRefusal(view: RollView, { member, files, accept }: StopRequest): Refusal | null {
  const { id, name } = member
  if (view.leaders.length > 1) return refusal('two-leaders', `multiple leaders: servers ${view.leaders.join(' and ')}`)
  const mismatch = syncCountMismatch(view)
  if (mismatch !== undefined) return refusal('not-synced', mismatch)
  const missingVoters = votersIn(view).filter((voter) => !voter.ready && voter.id !== id)
  if (missingVoters.length > 0) {
    const names = missingVoters.map((voter) => voter.name).join(' and ')
    return refusal(
      'degraded',
      `the quorum needs ${name}, because ${names} cannot be seen to serve. Repair ${names} first`,
    )
  }
  if (files.answer === 'unknown') {
    return refusal('unknown-fact', `cannot check whether ${name} has more in memory than in its files: ${files.why}`)
  }
  if (accept.includes(DOWNTIME)) return null
  const why = `ZooKeeper is unavailable while ${name} is stopped. ${ACCEPT_DOWNTIME}`
  return refusal(member.state === 'standalone' ? 'standalone' : 'no-spare', why)
}

export function unsavedRefusal(id: number, files: StopVerdict): Refusal | null {
  if (files.answer !== 'no') return null
  const { problem, remedy } = stopWarning(`server ${id}`, files, ` --member ${id}`)
  return refusal('forgetful', `${problem}. ${remedy}`)
}
