/* Whether the data or the counts of the serving members differ, apart from the writes between their responses. */

import { accessOf } from '../../ensemble/access.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { isInQuorum, type ObservedMember } from '../../net/observe/model.ts'
import { resample } from '../../net/observe/roster.ts'
import { maxOf, minOf } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import type { EqualityVerdict } from '../../tree/verdict/verdict.ts'
import { compareMembers } from '../../znodes/members/compare.ts'
import { metric } from './rule.ts'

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

const COUNTS = ['znode_count', 'ephemerals_count'] as const

export interface Spread {
  readonly least: number
  readonly most: number
  readonly percent: number
}

export interface CountSamples {
  readonly members: readonly ObservedMember[]
  /** A second sample, in the order of `members`. */
  readonly recounted?: readonly ObservedMember[] | undefined
}

/** Small differences are normal, because members are not queried at the same instant. */
const MIN_DIFFERENCE = 10

/**
 * Null if the counts agree. The two samples of each member enclose a common instant, so only a gap between the members'
 * ranges counts.
 */
export function spreadOf({ members, recounted = members }: CountSamples, name: (typeof COUNTS)[number]): Spread | null {
  const ranges = members.flatMap((member, i) => {
    const first = isInQuorum(member) ? metric(member, name) : null
    const second = isInQuorum(recounted[i]!) ? metric(recounted[i]!, name) : null
    return first === null ? [] : [{ zxid: member.answer!.zxid, counts: [first, second ?? first] }]
  })
  const least = Math.min(...ranges.map(({ counts }) => Math.max(...counts)))
  const most = Math.max(...ranges.map(({ counts }) => Math.min(...counts)))
  const zxids = ranges.flatMap(({ zxid }) => zxid ?? [])
  // Each transaction that a member has not yet applied can explain a difference of one.
  const explained = zxids.length === 0 ? 0 : Number(zxids.reduce(maxOf) - zxids.reduce(minOf))
  if (most - least < MIN_DIFFERENCE || most - least <= explained) return null
  return { least, most, percent: ((most - least) * 100) / most }
}

/**
 * Queries the members again if their counts differ. The zxids cannot explain every write: a member reports its zxid and
 * its counts in separate responses, and one transaction can create or delete many znodes.
 */
export async function recount(
  members: readonly ObservedMember[],
  target: Target,
  signal: AbortSignal,
): Promise<CountSamples['recounted']> {
  if (COUNTS.every((name) => spreadOf({ members }, name) === null)) return undefined
  return resample(members, { ...(await accessOf(target)), signal })
}
