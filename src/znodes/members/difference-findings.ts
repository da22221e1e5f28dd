/*
 * The findings for members whose data differs. A divergent member differs from an agreeing majority, and gets a finding
 * of its own. Unless a resync of those members resolves everything, the exclusive znodes are listed too: those with a
 * write that another member lacks.
 */

import type { Target } from '../../ensemble/inventory/target.ts'
import { memberFlags } from '../../ensemble/member-flags.ts'
import { memberKey, memberName } from '../../ensemble/overview.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { type Finding, findingFactory } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import { DIVERGENCE_FINDINGS } from './catalogue.ts'
import type { MemberComparison } from './compare.ts'
import { countsEvidence, differenceEvidence, znodesText } from './difference-evidence.ts'
import { isFullComparison, keepDataAdvice, memberRemedy } from './remedies.ts'

const finding = findingFactory(DIVERGENCE_FINDINGS)

const UNDECIDED = 'it is unknown which member is right'

export function differenceFindings(comparison: MemberComparison, target: Target): readonly Finding[] {
  const { members, verdict } = comparison
  const advice = keepDataAdvice(comparison)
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
    const place = target.hostCredentials === undefined ? '' : ", on a member's host"
    const details = { member: name, evidence: { count, paths: first }, remedy: `Save them${place}: ${command}` }
    return [finding('divergence.exclusive', 'warning', message, details)]
  })
}
