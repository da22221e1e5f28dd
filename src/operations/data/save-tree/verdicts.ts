/*
 * Finds the members that have data only in memory. A verdict answers whether a member can be stopped without losing
 * data. A doubt is the reason why that question could not be answered.
 */

import { isServing } from '../../../ensemble/stop/forced-snapshot.ts'
import type { RunningMember } from '../../../ensemble/stop/observe.ts'
import { judgeStop, SAVE_TREE, type StopVerdict, stopWarning } from '../../../ensemble/stop/verdict.ts'
import { isCode } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { loadedBy } from '../doctor/running.ts'
import { saveFinding } from './findings.ts'
import { type SaveContext, simulateStart } from './members.ts'

export async function stopVerdicts(
  members: readonly RunningMember[],
  selectedMembers: readonly RunningMember[],
  context: SaveContext,
): Promise<ReadonlyMap<RunningMember, StopVerdict>> {
  const verdicts = new Map<RunningMember, StopVerdict>()
  for (const member of members) {
    verdicts.set(member, await verdictOf(member, members, selectedMembers.includes(member), context))
  }
  return verdicts
}

/** The files of a selected member are read, unless their listing already decides. */
async function verdictOf(
  member: RunningMember,
  members: readonly RunningMember[],
  isSelected: boolean,
  context: SaveContext,
): Promise<StopVerdict> {
  const listingVerdict = judgeStop(member, members)
  if (listingVerdict.answer === 'no' || !isSelected) return listingVerdict
  if (!isServing(member) || member.used === undefined) return listingVerdict
  try {
    const examination = await simulateStart(member, context)
    const loaded = examination && loadedBy(examination)
    if (loaded !== undefined) return judgeStop({ ...member, loaded }, members)
    return { answer: 'unknown', why: 'a start fails for another reason, which "zkops data doctor" shows' }
  } catch (error) {
    if (isCode(error, 'input.unreadable')) return { answer: 'unknown', why: error.message }
    throw error
  }
}

export function doubtAbout(member: RunningMember, verdict: StopVerdict): string | undefined {
  const doubt = (why: string): string => `cannot compare server ${member.id} with its files: ${why}`
  if (member.failure != null) return doubt(member.failure)
  if (member.answer === null) return doubt(member.observed.failures.at(-1)?.message ?? 'it does not respond')
  return verdict.answer === 'unknown' ? doubt(verdict.why) : undefined
}

export function stopFindings(verdicts: ReadonlyMap<RunningMember, StopVerdict>): readonly Finding[] {
  return [...verdicts].flatMap(([{ id }, stop]): readonly Finding[] => {
    if (stop.answer !== 'no') return []
    const details = { member: String(id), evidence: { safeToStop: false }, remedy: 'Apply this plan first.' }
    return [saveFinding(SAVE_TREE, 'warning', stopWarning(`server ${id}`, stop, '').problem, details)]
  })
}
