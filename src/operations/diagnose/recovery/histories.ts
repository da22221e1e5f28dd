/* The steps for members whose histories may differ. Pure. */

import { forbidsStop } from '../../../support/finding.ts'
import type { Draft } from '../draft.ts'
import { type Evidence, hasHostAccess, isError, type MemberFacts } from './evidence.ts'
import { damageOf } from './obstacles.ts'
import { ensembleStep, memberStep, type Step } from './steps.ts'

/** The findings which show that the members do not share one history of transactions. */
export const OTHER_HISTORY = new Set([
  'diagnose.leader-epoch-behind',
  'health.digest-mismatches',
  'health.standalone',
  'health.two-leaders',
  'health.znodes-differ',
])

/**
 * Whether a member may have writes that the quorum never saw: it serves outside the quorum, it ran standalone, or its
 * data comes from another ensemble. The sign of the last is an epoch that neither it nor the leader has reached.
 */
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
  // Followers have the tree of their leader, even if that is empty and the leader cannot be queried.
  const mayBeLeader = ({ condition }: MemberFacts): boolean =>
    condition === 'unknown' && members.some(({ state }) => state === 'following')
  const lacksMajority =
    leader === undefined && !dataHolders.every(mayBeLeader) && dataHolders.length <= members.length / 2
  const isLeaderBehind = members.some((member) => isAheadOfLeader(member, leader))
  const mayQuorumLackData = isLeaderBehind || lacksMajority || dataHolders.some(({ isOverruled }) => isOverruled)
  if (!mayQuorumLackData) return conflictSteps(members, leader, faults, evidence)
  if (dataHolders.length !== 1) return manualChoice(evidence)

  const onlyHolder = dataHolders[0]!
  return [memberStep('keep', onlyHolder, `only ${onlyHolder.name} has data, and the others were emptied`, evidence)]
}

/** The steps for a finding that reports different histories. Undefined if no history has to be chosen. */
function conflictSteps(
  members: readonly MemberFacts[],
  leader: MemberFacts | undefined,
  faults: readonly Draft[],
  evidence: Evidence,
): readonly Step[] | undefined {
  const conflict = faults.find((fault) => isError(fault) && OTHER_HISTORY.has(fault.code))
  if (conflict === undefined) return undefined
  // A member that serves outside the quorum explains the conflict, and is set aside by a step of its own.
  if (members.some(({ outsider }) => outsider)) return undefined
  // The files on the hosts are better evidence than a log, and they show no member ahead of the leader.
  if (conflict.source === 'log' && evidence.hosts.length > 0) return undefined

  const divergentIds = [conflict.evidence?.divergent].flat()
  const outlier = members.find(({ id }) => divergentIds.includes(String(id)))
  if (outlier === undefined || leader?.emptyTree) return manualChoice(evidence)
  return [memberStep('resync', outlier, `the data of ${outlier.name} differs from that of the majority`, evidence)]
}

function isEmptied({ condition, emptyTree, hasData, faults }: MemberFacts): boolean {
  if (condition === 'serving') return emptyTree === true
  return hasData === false && !faults.some(forbidsStop)
}

/** Whether an absent member has seen a later epoch than the leader. Damaged files count only against an empty tree. */
function isAheadOfLeader(member: MemberFacts, leader: MemberFacts | undefined): boolean {
  const isOutsideEnsemble = member.outsider || member.listsNoPeer
  if (member.condition === 'serving' || isOutsideEnsemble) return false
  if (damageOf(member) && !leader?.emptyTree) return false
  return member.epoch !== undefined && leader?.epoch !== undefined && member.epoch > leader.epoch
}

function manualChoice(evidence: Evidence): readonly Step[] {
  const why = 'the members have different histories, and the evidence does not decide which to keep'
  if (!hasHostAccess(evidence)) {
    return [
      {
        why,
        manual: 'Keep all files, and pass copies of the data directories of all members to "zkops data compare DIRS".',
      },
    ]
  }
  const manual = `Run "zkops data repair --member ID" with "--remedy data.set-aside" to give up that member's history, or with "--remedy data.resync-others" to keep only that one. Both export what they discard.`
  return [ensembleStep('data compare', why, evidence), { why: 'the writes of one side will be lost', manual }]
}
