/* Turns a comparison of running members into findings. A wipe is advised only for a member marked as replaceable. */

import type { Target } from '../../ensemble/inventory/target.ts'
import { memberCommand } from '../../ensemble/member-command.ts'
import { memberFlags } from '../../ensemble/member-flags.ts'
import { memberKey, memberName } from '../../ensemble/overview.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import { ascending, hex64 } from '../../support/bigint.ts'
import { type Finding, findingFactory } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import type { MemberEvidence, UnverifiedMember } from '../../tree/verdict/verdict.ts'
import { DIVERGENCE_FINDINGS } from './catalogue.ts'
import type { MemberComparison } from './compare.ts'

export interface DigestDifference {
  readonly zxid: bigint
  readonly digests: readonly { readonly member: string; readonly digest: bigint }[]
}

const finding = findingFactory(DIVERGENCE_FINDINGS)

const MAX_LISTED_ZNODES = 5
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
  const failed = [...trees.failures].map(([member, why]) => `cannot read ${memberName(member)}: ${why}`)
  const message = `the digests are equal, but omit ACLs; ${failed[0] ?? 'the tree is too large to be read by default'}`
  const details = { evidence: { failures: failed }, remedy: `Compare the znodes themselves: ${treesCommand(target)}` }
  return [finding('divergence.acls-not-compared', 'info', message, details)]
}

function znodesText(count: number, first: readonly string[]): string {
  const more = count > MAX_LISTED_ZNODES ? ` and ${count - MAX_LISTED_ZNODES} more` : ''
  return `${first.slice(0, MAX_LISTED_ZNODES).join(', ')}${more}`
}

const isFullComparison = ({ trees }: MemberComparison): boolean => trees?.path === '/' && trees.evidence.complete

function differenceFindings(comparison: MemberComparison, target: Target): readonly Finding[] {
  const { members, verdict } = comparison
  const advice = keepDataAdvice(comparison, target)
  const findings = members
    .filter((member) => verdict.divergent.includes(memberKey(member)))
    .filter((member) => !differsOnlyByFaults(comparison, memberKey(member)))
    .map((member) => divergentMemberFinding(member, comparison, target))

  const isAttributed = (name: string): boolean =>
    verdict.divergent.includes(name) || differsOnlyByFaults(comparison, name)
  const hasUnattributed = verdict.pairs.some(
    ({ a, b, verdict }) => verdict === 'different' && !isAttributed(a) && !isAttributed(b),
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
  if (isFullComparison(comparison) && !trees!.exclusive.has(key)) {
    return `Keep the data of every member: ${memberName(member)} either missed or deleted the znodes that it lacks, and only its logs show which. Compare the members' directories with "zkops data compare": see "zkops help ensembles".`
  }
  return keepDataAdvice(comparison, target)
}

function keepDataAdvice(comparison: MemberComparison, target: Target): string {
  return isFullComparison(comparison)
    ? 'Keep the data of every member. Save the znodes that only some members have, then decide which history to keep: see "zkops help ensembles".'
    : `Keep the data of every member until all znodes are compared: ${treesCommand(target)}`
}

interface DifferenceEvidence extends Pick<Finding, 'zxid' | 'path' | 'evidence'> {
  readonly code: keyof typeof DIVERGENCE_FINDINGS
  readonly text: string
}

/** The evidence of a difference that involves `name`, or of any difference. */
function differenceEvidence(comparison: MemberComparison, name?: string): DifferenceEvidence {
  const { evidence, sampled, verdict, trees } = comparison
  const byDigests = sampled.pairs.some(({ by, verdict }) => by === 'digests' && verdict === 'different')
  const isSampled = name === undefined ? byDigests : sampled.divergent.includes(name)
  const digest = isSampled ? firstDigestDifference(evidence, name) : null
  if (digest !== null) {
    const { zxid, digests } = digest
    return { code: 'divergence.digest', text: `the digests differ at ${hex64(zxid)}`, zxid, evidence: { digests } }
  }
  if (trees !== null && trees.differing.count > 0) {
    const { count, first } = trees.differing
    const paths = first.map(({ path }) => path)
    const text = `the members differ in ${znodesText(count, paths)}`
    return { code: 'divergence.znodes', text, zxid: trees.evidence.zxid, evidence: { count } }
  }
  const { a, b, zxid } = verdict.pairs.find(({ verdict }) => verdict === 'different')!
  const text = `servers ${a} and ${b} compute different digests for new transactions`
  return countsEvidence(comparison) ?? { code: 'divergence.mismatches', text, zxid }
}

/** The first zxid at which members of one release line have different digests. If given, `name` must be one of them. */
export function firstDigestDifference(evidence: readonly MemberEvidence[], name?: string): DigestDifference | null {
  const zxids = [...new Set(evidence.flatMap(({ digests }) => [...(digests?.keys() ?? [])]))].sort(ascending)
  for (const zxid of zxids) {
    const recorded = evidence.filter(({ digests }) => digests?.has(zxid))
    for (const own of recorded.filter((sample) => name === undefined || sample.name === name)) {
      const digests = recorded
        .filter(({ line }) => line === own.line)
        .map((sample) => ({ member: sample.name, digest: sample.digests!.get(zxid)! }))
      if (digests.some(({ digest }) => digest !== digests[0]!.digest)) return { zxid, digests }
    }
  }
  return null
}

function countsEvidence({ evidence, verdict }: MemberComparison): DifferenceEvidence | null {
  // The evidence includes counts only if they differ. A complete comparison with equal trees takes precedence.
  const [first] = evidence.filter(({ counts }) => counts !== undefined)
  if (first === undefined || verdict.verdict !== 'different') return null
  const isAt = (sample: MemberEvidence, zxid: bigint | null): boolean =>
    sample.counts !== undefined && sample.zxid === zxid
  const { zxid } = evidence.find((sample) => evidence.filter((other) => isAt(other, sample.zxid)).length > 1) ?? first
  const counts = evidence
    .filter((sample) => isAt(sample, zxid))
    .map(({ name, counts }) => ({ member: name, ...counts! }))
  const countsText = counts.map(({ member, znodes }) => `${znodes} znodes on server ${member}`).join(', ')
  const text = `znode or ephemeral counts differ at the same zxid ${hex64(zxid!)}: ${countsText}`
  return { code: 'divergence.counts', text, zxid: zxid!, evidence: { zxid, counts } }
}

/** One finding for each group of equal members that has writes which other members lack. */
function exclusiveFindings({ members, trees }: MemberComparison, target: Target): readonly Finding[] {
  if (trees === null) return []
  const { members: names, differing } = trees.evidence
  return names.flatMap((name, i) => {
    const own = trees.exclusive.get(name)
    const group = names.filter((other, k) => differing[i]![k] === 0 && trees.exclusive.has(other))
    if (own === undefined || group[0] !== name) return []
    const member = members.find((candidate) => memberKey(candidate) === name)!
    const { count, first } = own.znodes
    const subject = group.length === 1 ? `${memberName(member)} has` : `servers ${group.join(', ')} have`
    const message = `${subject} znodes that another member lacks or has in another version: ${znodesText(count, first)}`
    const file = `server-${name.replace(/[^\w.-]+/g, '-')}.jsonl`
    const command = `zkops znode export ${quoted(own.root)} --show-secrets --output ${file}${memberFlags(target, member.address)}`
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
  const own = evidence[index]!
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
  if ((own.mismatches ?? 0) > 0) {
    const message = `${memberName(member)} has counted ${own.mismatches} digest mismatches, so its data may differ`
    const details = { member: name, evidence: { mismatches: own.mismatches }, remedy }
    return [finding('divergence.mismatches', 'warning', message, details)]
  }
  const why = reason === 'unchecked-tail' ? whyUnchecked(own) : whyNotCompared(member, own, comparison)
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
  if (trees?.evidence.members.some((name) => [...trees.failures.keys()].map(memberKey).includes(name))) {
    return 'another member failed during the comparison'
  }
  if (line === '3.4' || line === '3.5') return `ZooKeeper ${line} records no digests`
  if (digests === undefined) return 'its digests are not available through hash or the AdminServer (3.6 and later)'
  if (digests.size === 0) return 'no digest recorded since its start (one is recorded every 128 transactions)'
  return 'no other member of the same release line has digests for the same zxids'
}
