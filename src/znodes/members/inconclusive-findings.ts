/* Explains why the data of a member could not be verified, although no difference was found. */

import { memberKey, memberName } from '../../ensemble/overview.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { type Finding, findingFactory } from '../../support/finding.ts'
import type { MemberEvidence, UnverifiedMember } from '../../tree/verdict/verdict.ts'
import { DIVERGENCE_FINDINGS } from './catalogue.ts'
import type { MemberComparison } from './compare.ts'
import { TREES_COMMAND } from './remedies.ts'

const finding = findingFactory(DIVERGENCE_FINDINGS)

export function inconclusiveFindings(
  { member: name, reason }: UnverifiedMember,
  comparison: MemberComparison,
): readonly Finding[] {
  const { members, evidence } = comparison
  const index = evidence.findIndex((sample) => sample.name === name)
  const member = members[index]!
  const memberEvidence = evidence[index]!
  if (reason === 'not-compared' && isExplainedByUnreadZnodes(member, name, comparison)) return []

  if (members.length === 1) {
    const message = `cannot compare ${memberName(member)}: no other member is known`
    const remedy = 'If the server belongs to an ensemble, list all members in --connect.'
    return [finding('divergence.not-compared', 'warning', message, { member: name, remedy })]
  }

  const remedy = remedyFor(member, comparison)
  const mismatches = memberEvidence.mismatches ?? 0
  if (mismatches > 0) {
    const message = `${memberName(member)} has counted ${mismatches} digest mismatches, so its data may differ`
    return [finding('divergence.mismatches', 'warning', message, { member: name, evidence: { mismatches }, remedy })]
  }

  const why =
    reason === 'unchecked-tail' ? whyUnchecked(memberEvidence) : whyNotCompared(member, memberEvidence, comparison)
  const message = `cannot compare ${memberName(member)}: ${why}`
  return [finding('divergence.not-compared', 'warning', message, { member: name, remedy })]
}

/** Whether the member's tree was read, except for znodes that another finding already reports. */
function isExplainedByUnreadZnodes(member: ObservedMember, name: string, { trees }: MemberComparison): boolean {
  if (trees === null) return false
  const wasRead = trees.evidence.members.includes(name) && !trees.failures.has(member)
  return wasRead && (trees.unreadable.count > 0 || trees.unservable.size > 0)
}

function remedyFor(member: ObservedMember, { trees }: MemberComparison): string {
  const hasFailed = member.answer === null || trees?.failures.has(member)
  if (hasFailed) return 'Check that the member is serving and reachable: zkops ensemble status'
  return `Compare the znodes themselves: ${TREES_COMMAND}`
}

function whyUnchecked({ mismatches }: MemberEvidence): string {
  return mismatches === undefined
    ? 'it has applied transactions since the last common digest, and does not report digest mismatches (mntr)'
    : 'the last common digest is from before an election, and the next one follows within 128 transactions'
}

function whyNotCompared(
  member: ObservedMember,
  { digests, line }: MemberEvidence,
  { trees }: MemberComparison,
): string {
  if (member.answer === null) return member.failures.at(-1)?.message ?? 'the server does not respond'
  const failure = trees?.failures.get(member)
  if (failure !== undefined) return failure
  if (trees !== null && trees.evidence.members.length < 2) return 'no other member could be read'
  const failedKeys = [...(trees?.failures.keys() ?? [])].map(memberKey)
  if (trees?.evidence.members.some((name) => failedKeys.includes(name))) {
    return 'another member failed during the comparison'
  }
  if (line === '3.4' || line === '3.5') return `ZooKeeper ${line} records no digests`
  if (digests === undefined) return 'its digests are not available through hash or the AdminServer (3.6 and later)'
  if (digests.size === 0) return 'no digest recorded since its start (one is recorded every 128 transactions)'
  return 'no other member of the same release line has digests for the same zxids'
}
