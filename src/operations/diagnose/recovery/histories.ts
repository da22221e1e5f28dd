/* The steps for members whose histories may differ. Pure. */

import { forbidsStop } from '../../../support/finding.ts'
import type { Draft } from '../draft.ts'
import { type Evidence, isError, type MemberFacts } from './evidence.ts'
import { damageOf } from './obstacles.ts'
import { ensembleStep, memberStep, type Step } from './steps.ts'

export const OTHER_HISTORY = /^health\.(?:two-leaders|standalone|znodes-differ|digest-mismatches)|leader-epoch-behind/

/** Data of an epoch that neither the member nor the leader has reached comes from another ensemble. */
export function hasOtherHistory(member: MemberFacts, leader: MemberFacts | undefined): boolean {
  const { outsider, condition, hasData, listsNoPeer, logged, epoch = NaN, dataEpoch = 0 } = member
  const wasAlone = listsNoPeer || (logged?.role === 'standalone' && leader !== undefined)
  const isForeign = dataEpoch > Math.max(epoch, leader?.epoch ?? NaN)
  const isStoppedWithData = condition === 'down' && hasData === true
  return outsider ?? (isStoppedWithData && (wasAlone || isForeign))
}

/** The steps if the quorum may not have the ensemble's data. Starting or resyncing a member could then lose it. */
export function historyChoice(
  members: readonly MemberFacts[],
  leader: MemberFacts | undefined,
  faults: readonly Draft[],
  evidence: Evidence,
): readonly Step[] | undefined {
  const isEmptied = ({ condition, emptyTree, hasData, faults }: MemberFacts): boolean =>
    condition === 'serving' ? emptyTree === true : hasData === false && !faults.some(forbidsStop)
  const holders = members.filter((member) => !isEmptied(member))
  const isAhead = (member: MemberFacts): boolean =>
    member.condition !== 'serving' &&
    !member.outsider &&
    !member.listsNoPeer &&
    !damageOf(member) &&
    member.epoch! > (leader?.epoch ?? NaN)
  const lacksMajority = leader === undefined && holders.length > 0 && 2 * holders.length <= members.length
  const isDoubtful = members.some(isAhead) || lacksMajority || holders.some(({ isOverruled }) => isOverruled)
  if (isDoubtful && holders.length === 1) {
    return [memberStep('keep', holders[0]!, `only ${holders[0]!.name} has data, and the others were emptied`, evidence)]
  }

  const conflict = faults.find((fault) => isError(fault) && OTHER_HISTORY.test(fault.code))
  const isExplained =
    members.some(({ outsider }) => outsider) || (conflict?.source === 'log' && evidence.hosts.length > 0)
  if (!isDoubtful && (conflict === undefined || isExplained)) return undefined
  const divergent = members.find(({ id }) => [conflict?.evidence?.divergent].flat().includes(String(id)))
  if (divergent !== undefined && !isDoubtful && !leader?.emptyTree) {
    return [
      memberStep('resync', divergent, `the data of ${divergent.name} differs from that of the majority`, evidence),
    ]
  }

  const why = 'the members have different histories, and the evidence does not decide which to keep'
  if (evidence.bundleFlags === undefined) {
    return [
      { why, manual: 'Keep all files, and run "zkops data compare" on copies of the data directories of all members.' },
    ]
  }
  const manual = `Run "zkops data repair --member ID" with "--remedy data.set-aside" to give up that member's history, or with "--remedy data.resync-others" to keep only that one. Both export what they discard.`
  return [ensembleStep('data compare', why, evidence), { why: 'the writes of one side will be lost', manual }]
}
