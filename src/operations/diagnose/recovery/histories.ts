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
  // If either epoch is unknown, the maximum is NaN and the data does not count as foreign.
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
  const dataHolders = members.filter((member) => !isEmptied(member))
  const lacksMajority = leader === undefined && dataHolders.length > 0 && dataHolders.length <= members.length / 2
  const isLeaderBehind = members.some((member) => isAheadOfLeader(member, leader))
  const mayQuorumLackData = isLeaderBehind || lacksMajority || dataHolders.some(({ isOverruled }) => isOverruled)
  if (mayQuorumLackData && dataHolders.length === 1) {
    return [
      memberStep(
        'keep',
        dataHolders[0]!,
        `only ${dataHolders[0]!.name} has data, and the others were emptied`,
        evidence,
      ),
    ]
  }

  const conflict = faults.find((fault) => isError(fault) && OTHER_HISTORY.test(fault.code))
  const isExplained =
    members.some(({ outsider }) => outsider) || (conflict?.source === 'log' && evidence.hosts.length > 0)
  if (!mayQuorumLackData && (conflict === undefined || isExplained)) return undefined

  const divergentIds = [conflict?.evidence?.divergent].flat()
  const outlier = members.find(({ id }) => divergentIds.includes(String(id)))
  const isMajorityTrusted = !mayQuorumLackData && !leader?.emptyTree
  if (outlier !== undefined && isMajorityTrusted) {
    return [memberStep('resync', outlier, `the data of ${outlier.name} differs from that of the majority`, evidence)]
  }
  return manualChoice(evidence)
}

function isEmptied({ condition, emptyTree, hasData, faults }: MemberFacts): boolean {
  if (condition === 'serving') return emptyTree === true
  return hasData === false && !faults.some(forbidsStop)
}

/** Whether an absent member with intact files has seen a later epoch than the leader. */
function isAheadOfLeader(member: MemberFacts, leader: MemberFacts | undefined): boolean {
  const isOutsideEnsemble = member.outsider || member.listsNoPeer
  if (member.condition === 'serving' || isOutsideEnsemble || damageOf(member)) return false
  return member.epoch !== undefined && leader?.epoch !== undefined && member.epoch > leader.epoch
}

function manualChoice(evidence: Evidence): readonly Step[] {
  const why = 'the members have different histories, and the evidence does not decide which to keep'
  if (evidence.bundleFlags === undefined) {
    return [
      { why, manual: 'Keep all files, and run "zkops data compare" on copies of the data directories of all members.' },
    ]
  }
  const manual = `Run "zkops data repair --member ID" with "--remedy data.set-aside" to give up that member's history, or with "--remedy data.resync-others" to keep only that one. Both export what they discard.`
  return [ensembleStep('data compare', why, evidence), { why: 'the writes of one side will be lost', manual }]
}
