import type { Target } from '../../ensemble/inventory/target.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import type { Finding } from '../../support/finding.ts'
import type { EqualityVerdict } from '../../tree/verdict/verdict.ts'
import { compareMembers } from '../../znodes/members/compare.ts'

/** The verdict on the members' data, with the findings of `ensemble divergence`. */
export interface DataFacts {
  readonly verdict: EqualityVerdict
  readonly findings: readonly Finding[]
}

/** Null if neither counts nor counters suggest a difference. In that case no further request is sent. */
export async function dataFacts(
  members: readonly ObservedMember[],
  target: Target,
  signal: AbortSignal,
): Promise<DataFacts | null> {
  const comparison = await compareMembers(members, { target, depth: 'counts', signal })
  const { verdict } = comparison.verdict
  if (verdict === 'unknown' && comparison.trees === null) return null
  const { dataFindings } = await import('../../znodes/members/findings.ts')
  return { verdict, findings: dataFindings(comparison, target) }
}
