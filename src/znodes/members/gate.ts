/* Checks whether the members' data allows a rolling restart or a membership change. */

import type { Target } from '../../ensemble/inventory/target.ts'
import { memberKey } from '../../ensemble/overview.ts'
import type { SessionAuth } from '../../ensemble/session.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import { hex64 } from '../../support/bigint.ts'
import { compareMembers, type MemberComparison } from './compare.ts'
import { dataFindings } from './findings.ts'
import { TREES_COMMAND } from './remedies.ts'

export interface DataRequest {
  readonly target: Target
  /** All members and joiners, including those that are down. */
  readonly members: readonly ObservedMember[]
  readonly auth?: SessionAuth | null | undefined
  /** The ids that the change restarts, removes or demotes. */
  readonly leaving: readonly number[]
  /** The ids of joiners and of observers that are promoted. */
  readonly joiningOrPromoted: readonly number[]
  readonly signal: AbortSignal
}

export interface DataCheckResult {
  /** Whether the members have the same data. */
  readonly answer: 'yes' | 'no' | 'unknown'
  readonly detail: string
  /** The detail of the answer no, without its advice. */
  readonly difference?: string
  /** The ids that differ from most voters. It is empty if the evidence singles out no member. */
  readonly differing: readonly number[]
  /** True if the change only restarts, removes or demotes members in `differing`. Such a change must not be blocked. */
  readonly resolvesDivergence: boolean
}

export async function checkMemberData(request: DataRequest): Promise<DataCheckResult> {
  const { target, members, auth, joiningOrPromoted, signal } = request
  const joiners = members.filter((member) => joiningOrPromoted.includes(idOf(member)!))
  return checkResultFor(await compareMembers(members, { target, depth: 'small-trees', joiners, auth, signal }), request)
}

/** Interprets a comparison for a change, without sending any request. */
export function checkResultFor(
  comparison: MemberComparison,
  { target, leaving, joiningOrPromoted }: Pick<DataRequest, 'target' | 'leaving' | 'joiningOrPromoted'>,
): DataCheckResult {
  const { members } = comparison
  const { verdict, zxid, examined, outliers } = comparison.verdict
  const noOutliers = { differing: [], resolvesDivergence: false }
  if (verdict === 'same') {
    const caveat = examined.acls ? '' : '; ACLs were not compared'
    const detail = `equal up to ${hex64(zxid!)}${caveat}`
    return { answer: 'yes', detail, ...noOutliers }
  }
  const [firstFinding] = dataFindings(comparison, target)
  if (verdict === 'unknown') {
    return { answer: 'unknown', detail: firstFinding?.message ?? 'there is only one member', ...noOutliers }
  }
  const differing = members
    .filter((member) => outliers.includes(memberKey(member)))
    .map(idOf)
    .filter((id) => id !== null)
  const resolvesDivergence =
    leaving.length > 0 &&
    leaving.every((id) => differing.includes(id)) &&
    !joiningOrPromoted.some((id) => differing.includes(id))
  const difference = firstFinding!.message
  const detail = `${difference}. To compare the znodes, run "${TREES_COMMAND}"`
  return { answer: 'no', detail, difference, differing, resolvesDivergence }
}
