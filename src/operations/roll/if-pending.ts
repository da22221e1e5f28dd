/* Selects the members whose next start differs from their running process. */

import { actionMember, type RollMember } from '../../change/restart/view.ts'
import { nameList } from '../../ensemble/network/model.ts'
import { nextStartFor } from '../../ensemble/preflight/judge.ts'
import { newInputs, pendingLaunch } from '../../ensemble/preflight/pending.ts'
import { isUnknownStart } from '../../hosts/survey/next-start.ts'
import { GET_HOSTS, GET_ROOT } from '../../support/advice.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { pendingOnMember } from './checks/pending-settings.ts'
import type { Surveys } from './members/member-facts.ts'
import type { RollEnv } from './work.ts'

type Verdict = { readonly answer: 'yes' | 'no' } | { readonly answer: 'unknown'; readonly why: string }

export interface PendingMembers {
  readonly members: readonly RollMember[]
  /** Set if it is unknown for a member whether anything is pending. */
  readonly refused: Refusal | null
}

export async function pendingMembers(surveys: Surveys, env: RollEnv): Promise<PendingMembers> {
  const verdicts = await Promise.all(env.members.map((member) => needsRestart(member, surveys, env)))
  const members = env.members.filter((_, i) => verdicts[i]!.answer === 'yes')
  const unknownIds = env.members.filter((_, i) => verdicts[i]!.answer === 'unknown').map(({ id }) => String(id))
  const [why] = verdicts.flatMap((verdict) => (verdict.answer === 'unknown' ? verdict.why : []))
  if (why === undefined) return { members, refused: null }

  const access = { [SETUP_GAPS.noHost]: `, or ${GET_HOSTS}`, [SETUP_GAPS.hiddenInputs]: `, or ${GET_ROOT}` }[why] ?? ''
  const problem = `it is unknown whether anything is pending on ${nameList(unknownIds)}: ${why}`
  return { members, refused: refusal('unknown-fact', `${problem}. Omit --if-pending${access}`) }
}

/** A member that does not serve counts too, so that the same command finishes a roll that has failed. */
async function needsRestart(member: RollMember, surveys: Surveys, env: RollEnv): Promise<Verdict> {
  if (!member.ready) return { answer: 'yes' }
  const { id, answer } = member
  const survey = surveys.get(id)
  const next = nextStartFor({ id, survey })
  if (isUnknownStart(next)) return { answer: 'unknown', why: next }
  const { process, inputs } = next.survey
  if (process === undefined) return { answer: 'unknown', why: SETUP_GAPS.noProcess }

  const [settings, probes] = await Promise.all([
    pendingOnMember(member, surveys, env),
    env.actions.supervisor(actionMember(member)).probeStart?.(next.survey, { skipsTrials: true, signal: env.signal }),
  ])
  const evidence = { id, answer, ...probes }
  const differs = settings !== undefined || pendingLaunch(evidence, next).length + newInputs(evidence, next).length > 0
  if (differs) return { answer: 'yes' }
  if (inputs === undefined) return { answer: 'unknown', why: SETUP_GAPS.noInputs }
  return inputs.hidden.length > 0 ? { answer: 'unknown', why: SETUP_GAPS.hiddenInputs } : { answer: 'no' }
}
