/* Selects the evidence that a finding cites for a difference between members: digests, znodes or counts. */

import { ascending, hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import type { MemberEvidence } from '../../tree/verdict/verdict.ts'
import type { DIVERGENCE_FINDINGS } from './catalogue.ts'
import type { MemberComparison } from './compare.ts'

export interface DigestDifference {
  readonly zxid: bigint
  readonly digests: readonly { readonly member: string; readonly digest: bigint }[]
}

const MAX_LISTED_ZNODES = 5

/** Lists the first few paths, and says how many of the `count` znodes are left out. */
export function znodesText(count: number, firstPaths: readonly string[]): string {
  const more = count > MAX_LISTED_ZNODES ? ` and ${count - MAX_LISTED_ZNODES} more` : ''
  return `${firstPaths.slice(0, MAX_LISTED_ZNODES).join(', ')}${more}`
}

interface DifferenceEvidence extends Pick<Finding, 'zxid' | 'path' | 'evidence'> {
  readonly code: keyof typeof DIVERGENCE_FINDINGS
  readonly text: string
}

/**
 * The evidence of a difference that involves `memberName`, or of any difference. Digests are preferred, then znodes,
 * then counts, and last the mismatch counters. The comparison must have found a difference.
 */
export function differenceEvidence(comparison: MemberComparison, memberName?: string): DifferenceEvidence {
  return (
    digestEvidence(comparison, memberName) ??
    znodeEvidence(comparison) ??
    countsEvidence(comparison) ??
    mismatchEvidence(comparison)
  )
}

function digestEvidence({ evidence, sampled }: MemberComparison, memberName?: string): DifferenceEvidence | null {
  // `sampled` is the verdict from before any znodes were read.
  const anyDigestsDiffer = sampled.pairs.some((pair) => pair.by === 'digests' && pair.verdict === 'different')
  const mayCiteDigests = memberName === undefined ? anyDigestsDiffer : sampled.divergent.includes(memberName)
  const digestDifference = mayCiteDigests ? firstDigestDifference(evidence, memberName) : null
  if (digestDifference === null) return null
  const { zxid, digests } = digestDifference
  return { code: 'divergence.digest', text: `the digests differ at ${hex64(zxid)}`, zxid, evidence: { digests } }
}

function znodeEvidence({ trees }: MemberComparison): DifferenceEvidence | null {
  if (trees === null || trees.differing.count === 0) return null
  const { count, first: firstZnodes } = trees.differing
  const paths = firstZnodes.map(({ path }) => path)
  const text = `the members differ in ${znodesText(count, paths)}`
  return { code: 'divergence.znodes', text, zxid: trees.evidence.zxid, evidence: { count } }
}

function mismatchEvidence({ verdict }: MemberComparison): DifferenceEvidence {
  const { a, b, zxid } = verdict.pairs.find((pair) => pair.verdict === 'different')!
  const text = `servers ${a} and ${b} compute different digests for new transactions`
  return { code: 'divergence.mismatches', text, zxid }
}

/**
 * The first zxid at which members of one release line have different digests, or null if there is none. If `memberName`
 * is given, that member must be one of them.
 */
export function firstDigestDifference(
  evidence: readonly MemberEvidence[],
  memberName?: string,
): DigestDifference | null {
  const zxids = [...new Set(evidence.flatMap(({ digests }) => [...(digests?.keys() ?? [])]))].sort(ascending)
  for (const zxid of zxids) {
    const samplesWithDigest = evidence.filter(({ digests }) => digests?.has(zxid))
    for (const { name, line } of samplesWithDigest) {
      if (memberName !== undefined && name !== memberName) continue
      const comparableSamples = samplesWithDigest.filter((sample) => sample.line === line)
      const difference = digestDifferenceAt(zxid, comparableSamples)
      if (difference !== null) return difference
    }
  }
  return null
}

/** Every sample must have a digest for `zxid`. Null if they are all equal. */
function digestDifferenceAt(zxid: bigint, samples: readonly MemberEvidence[]): DigestDifference | null {
  const digests = samples.map((sample) => ({ member: sample.name, digest: sample.digests!.get(zxid)! }))
  const areEqual = digests.every(({ digest }) => digest === digests[0]!.digest)
  return areEqual ? null : { zxid, digests }
}

/** Cites the znode counts of members at the same zxid. Null if the counts show no difference. */
export function countsEvidence({ evidence, verdict }: MemberComparison): DifferenceEvidence | null {
  // Samples have counts only if those differ. A complete comparison with equal trees overrules the counts, so the final
  // verdict is checked too.
  const samples = evidence.filter((sample) => sample.counts !== undefined)
  if (samples.length === 0 || verdict.verdict !== 'different') return null

  // Counts are comparable only at a zxid that several members share.
  const samplesAt = (zxid: bigint | null): MemberEvidence[] => samples.filter((sample) => sample.zxid === zxid)
  const { zxid } = evidence.find((sample) => samplesAt(sample.zxid).length > 1) ?? samples[0]!
  const counts = samplesAt(zxid).map((sample) => ({ member: sample.name, ...sample.counts! }))
  const countsText = counts.map(({ member, znodes }) => `${znodes} znodes on server ${member}`).join(', ')
  const text = `znode or ephemeral counts differ at the same zxid ${hex64(zxid!)}: ${countsText}`
  return { code: 'divergence.counts', text, zxid: zxid!, evidence: { zxid, counts } }
}
