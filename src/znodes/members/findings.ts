/* Turns a comparison of running members into findings. A wipe is advised only for a member marked as replaceable. */

import type { Target } from '../../ensemble/inventory/target.ts'
import { memberCommand } from '../../ensemble/member-command.ts'
import { memberFlags } from '../../ensemble/member-flags.ts'
import { memberKey, memberName } from '../../ensemble/overview.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import { type Finding, findingFactory } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import type { MemberEvidence, UnverifiedMember } from '../../tree/verdict/verdict.ts'
import { DIVERGENCE_FINDINGS } from './catalogue.ts'
import type { MemberComparison } from './compare.ts'
import { countsEvidence, differenceEvidence, znodesText } from './difference-evidence.ts'

const finding = findingFactory(DIVERGENCE_FINDINGS)

const UNDECIDED = 'it is unknown which member is right'

export const treesCommand = ({ flags }: Target): string => `zkops ensemble divergence --trees${flags}`

/** Lists differences before inconclusive results. */
export function dataFindings(comparison: MemberComparison, target: Target): readonly Finding[] {
  const { verdict } = comparison
  const differences = verdict.verdict === 'different' ? differenceFindings(comparison, target) : []
  const uncertainties = verdict.unverified.flatMap((uncertainty) =>
    inconclusiveFindings(uncertainty, comparison, target),
  )
  return [...unservableFindings(comparison), ...differences, ...unreadFindings(comparison, target), ...uncertainties]
}

function unservableFindings({ members, trees, verdict }: MemberComparison): readonly Finding[] {
  return members.flatMap((member) => {
    const { count, first } = trees?.unservable.get(memberKey(member)) ?? { count: 0, first: [] }
    if (count === 0) return []
    const message = `${memberName(member)} cannot serve ${znodesText(count, first)}: the server answers with an internal error`
    const remedy = `Run "zkops data doctor" on the data directory of ${memberName(member)}.`
    const details = { member: memberKey(member), evidence: { count, paths: first }, remedy }
    // A znode that fails on every member is not a difference.
    return [finding('divergence.unservable', verdict.verdict === 'different' ? 'error' : 'warning', message, details)]
  })
}

/** Reports the znodes that could not be read. Equal digests cover them, except for their ACLs. */
function unreadFindings({ trees, verdict }: MemberComparison, target: Target): readonly Finding[] {
  const isSame = verdict.verdict === 'same'
  if (trees !== null && trees.unreadable.count > 0) {
    const { count, first } = trees.unreadable
    const message = `${znodesText(count, first)} and the znodes below could not be compared completely: access is denied`
    const details = { path: first[0], evidence: { count, paths: first } }
    return [finding('divergence.unreadable', isSame ? 'info' : 'warning', message, details)]
  }

  const lacksOnlyAcls = isSame && !verdict.examined.acls
  if (!lacksOnlyAcls || trees === null || trees.unservable.size > 0) return []
  const failureTexts = [...trees.failures].map(([member, why]) => `cannot read ${memberName(member)}: ${why}`)
  const message = `the digests are equal, but omit ACLs; ${failureTexts[0] ?? 'the tree is too large to be read by default'}`
  const details = {
    evidence: { failures: failureTexts },
    remedy: `Compare the znodes themselves: ${treesCommand(target)}`,
  }
  return [finding('divergence.acls-not-compared', 'info', message, details)]
}

const isFullComparison = ({ trees }: MemberComparison): boolean => trees?.path === '/' && trees.evidence.complete

function differenceFindings(comparison: MemberComparison, target: Target): readonly Finding[] {
  const { members, verdict } = comparison
  const advice = keepDataAdvice(comparison, target)
  const findings = members
    .filter((member) => verdict.divergent.includes(memberKey(member)))
    .filter((member) => !differsOnlyByFaults(comparison, memberKey(member)))
    .map((member) => divergentMemberFinding(member, comparison, target))

  // A differing pair in which neither member is known to be the wrong one needs a finding of its own.
  const isAttributed = (name: string): boolean =>
    verdict.divergent.includes(name) || differsOnlyByFaults(comparison, name)
  const hasUnattributed = verdict.pairs.some(
    (pair) => pair.verdict === 'different' && !isAttributed(pair.a) && !isAttributed(pair.b),
  )
  if (hasUnattributed) {
    const { code, text, ...details } = differenceEvidence(comparison)
    findings.push(finding(code, 'error', `${text}; ${UNDECIDED}`, { ...details, remedy: advice }))
  }

  // Scripts look for this code whenever the counts differ.
  const counts = countsEvidence(comparison)
  if (counts !== null && !findings.some(({ code }) => code === counts.code)) {
    const { code, text, ...details } = counts
    const remedy = isFullComparison(comparison) ? 'See the finding above.' : advice
    findings.push(finding(code, 'error', text, { ...details, remedy }))
  }

  const isResolvable = !hasUnattributed && verdict.divergent.every((name) => verdict.replaceable.includes(name))
  if (!isResolvable) findings.push(...exclusiveFindings(comparison, target))
  return findings
}

/** A member that differs only in znodes that it cannot serve has its own finding. */
function differsOnlyByFaults({ trees }: MemberComparison, name: string): boolean {
  const faults = trees?.unservable.get(name)?.count
  if (faults === undefined) return false
  const { members, differing } = trees!.evidence
  // The member's row has the number of znodes in which it differs from each of the others.
  return differing[members.indexOf(name)]!.every((count) => count <= faults)
}

function divergentMemberFinding(member: ObservedMember, comparison: MemberComparison, target: Target): Finding {
  const key = memberKey(member)
  const others = comparison.verdict.majority.join(', ')
  const { code, text, ...details } = differenceEvidence(comparison, key)
  const message = `the data of ${memberName(member)} differs from that of servers ${others}: ${text}`
  return finding(code, 'error', message, { ...details, member: key, remedy: memberRemedy(member, comparison, target) })
}

function memberRemedy(member: ObservedMember, comparison: MemberComparison, target: Target): string {
  const { verdict, trees } = comparison
  const key = memberKey(member)
  if (verdict.replaceable.includes(key)) {
    const command = memberCommand('data repair --remedy data.resync', target, idOf(member))
    const resync = `Resync ${memberName(member)}, which has no write that the others lack.`
    if (command) return `${resync} Run: ${command}`
    return `${resync} On its host, run "zkops data repair ZOO_CFG --remedy data.resync" with --connect and the addresses of servers ${verdict.majority.join(', ')}.`
  }
  const onlyLacksZnodes = isFullComparison(comparison) && !trees!.exclusive.has(key)
  if (onlyLacksZnodes) {
    return `Keep the data of every member: ${memberName(member)} either missed or deleted the znodes that it lacks, and only its logs show which. Compare the members' directories with "zkops data compare": see "zkops help ensembles".`
  }
  return keepDataAdvice(comparison, target)
}

function keepDataAdvice(comparison: MemberComparison, target: Target): string {
  return isFullComparison(comparison)
    ? 'Keep the data of every member. Save the znodes that only some members have, then decide which history to keep: see "zkops help ensembles".'
    : `Keep the data of every member until all znodes are compared: ${treesCommand(target)}`
}

/** One finding for each group of equal members that has writes which other members lack. */
function exclusiveFindings({ members, trees }: MemberComparison, target: Target): readonly Finding[] {
  if (trees === null) return []
  const { members: names, differing } = trees.evidence
  return names.flatMap((name, i) => {
    const exclusiveWrites = trees.exclusive.get(name)
    const group = names.filter((other, k) => differing[i]![k] === 0 && trees.exclusive.has(other))
    // Only the first member of a group reports it.
    if (exclusiveWrites === undefined || group[0] !== name) return []
    const member = members.find((candidate) => memberKey(candidate) === name)!
    const { count, first } = exclusiveWrites.znodes
    const subject = group.length === 1 ? `${memberName(member)} has` : `servers ${group.join(', ')} have`
    const message = `${subject} znodes that another member lacks or has in another version: ${znodesText(count, first)}`
    const file = `server-${name.replace(/[^\w.-]+/g, '-')}.jsonl`
    const command = `zkops znode export ${quoted(exclusiveWrites.root)} --show-secrets --output ${file}${memberFlags(target, member.address)}`
    const details = { member: name, evidence: { count, paths: first }, remedy: `Save them: ${command}` }
    return [finding('divergence.exclusive', 'warning', message, details)]
  })
}

function inconclusiveFindings(
  { member: name, reason }: UnverifiedMember,
  comparison: MemberComparison,
  target: Target,
): readonly Finding[] {
  const { members, evidence, trees } = comparison
  const index = evidence.findIndex((sample) => sample.name === name)
  const member = members[index]!
  const memberEvidence = evidence[index]!
  const isRead = trees?.evidence.members.includes(name) === true && !trees.failures.has(member)
  // The finding about the unreadable znodes already explains it.
  if (isRead && reason === 'not-compared' && trees.unreadable.count + trees.unservable.size > 0) return []
  if (members.length === 1) {
    const message = `cannot compare ${memberName(member)}: no other member is known`
    const remedy = 'If the server belongs to an ensemble, list all members in --connect.'
    return [finding('divergence.not-compared', 'warning', message, { member: name, remedy })]
  }
  const remedy =
    member.answer === null || trees?.failures.has(member)
      ? `Check that the member is serving and reachable: zkops ensemble status${target.flags}`
      : `Compare the znodes themselves: ${treesCommand(target)}`
  if ((memberEvidence.mismatches ?? 0) > 0) {
    const message = `${memberName(member)} has counted ${memberEvidence.mismatches} digest mismatches, so its data may differ`
    const details = { member: name, evidence: { mismatches: memberEvidence.mismatches }, remedy }
    return [finding('divergence.mismatches', 'warning', message, details)]
  }
  const why =
    reason === 'unchecked-tail' ? whyUnchecked(memberEvidence) : whyNotCompared(member, memberEvidence, comparison)
  return [
    finding('divergence.not-compared', 'warning', `cannot compare ${memberName(member)}: ${why}`, {
      member: name,
      remedy,
    }),
  ]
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
