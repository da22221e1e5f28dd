/* The costly results about a member's next start, which a scheduled check keeps in its state. */

import type { StoredAssessment } from '../../ensemble/state/state.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { DAY_MS } from '../../support/duration.ts'
import { sha256 } from '../../support/sha256.ts'
import type { MemberStart, StartOptions } from './next-start.ts'

interface Member {
  readonly key: string
  readonly survey: Survey | undefined
}

/**
 * Differs for another process, for other changes of its inputs, and for a user with other rights. It also differs after
 * each return to the quorum, which rewrites currentEpoch: a failed write makes a member leave, and can tear its log.
 */
function fingerprintOf({ survey }: Member): string {
  const joinedAtMs = survey?.files.currentEpoch?.modifiedMs
  const config = survey?.files.config?.content
  return sha256(JSON.stringify([survey?.process?.pid, joinedAtMs, survey?.inputs, survey?.callerUid, config]))
}

export const isScheduled = (effort: StartOptions['effort']): boolean => effort === 'scheduled' || effort === 'monitor'

/** Undefined if the member has to be examined again. */
export function keptAssessment(member: Member, { effort, before }: StartOptions): StoredAssessment | undefined {
  const kept = isScheduled(effort) ? before?.members[member.key]?.assessment : undefined
  if (kept === undefined) return undefined
  const ageMs = Date.now() - Date.parse(kept.at)
  return ageMs >= 0 && ageMs < DAY_MS && kept.inputs === fingerprintOf(member) ? kept : undefined
}

/** Undefined unless the result may be kept. */
export function assessmentOf(
  member: Member,
  { answers, pending, bootFailure }: MemberStart,
  isUnfinished: boolean,
): StoredAssessment | undefined {
  const hasFault = answers.some((one) =>
    one.answer === 'no' ? one.fault !== 'jvm-flags' : 'inputs' in one || 'hasFailed' in one || one.question === 'paths',
  )
  if (hasFault || bootFailure !== undefined) return undefined
  const [proof] = answers.flatMap((one) => (one.answer === 'yes' && one.proof) || [])
  return { at: new Date().toISOString(), inputs: fingerprintOf(member), proof, pending, isUnfinished }
}
