/* Evidence that is available without reading znodes: counts at one zxid, mismatch counters and digest lists. */

import { memberKey } from '../../ensemble/overview.ts'
import { isInQuorum, type ObservedMember, type ObserveOptions, stateOf } from '../../net/observe/model.ts'
import { resample } from '../../net/observe/roster.ts'
import { trySession } from '../../net/observe/source.ts'
import { clock } from '../../support/clock.ts'
import { judgeData, type MemberEvidence } from '../../tree/verdict/verdict.ts'

const RETRIES = 3
const RETRY_MS = 250

export const metricOf = ({ answer }: ObservedMember, name: string): number | null => answer?.metrics.get(name) ?? null

const mismatchCount = (member: ObservedMember): number | null => metricOf(member, 'digest_mismatches_count')

function evidenceWithoutCounts(member: ObservedMember): MemberEvidence {
  const { answer, address } = member
  return {
    name: memberKey(member),
    zxid: answer?.zxid ?? null,
    observer: stateOf(member) === 'observing' || answer?.voting === false || address.role === 'observer',
    line: /^\d+\.\d+/.exec(answer?.version ?? '')?.[0] ?? '?',
  }
}

function evidenceWithCounts(member: ObservedMember): MemberEvidence {
  const znodes = metricOf(member, 'znode_count')
  if (znodes === null || !isInQuorum(member)) return evidenceWithoutCounts(member)
  return { ...evidenceWithoutCounts(member), counts: { znodes, ephemerals: metricOf(member, 'ephemerals_count') } }
}

const isDifferent = (evidence: readonly MemberEvidence[]): boolean => judgeData(evidence).verdict === 'different'

/**
 * Returns the evidence of each member, which includes counts only if they show a confirmed difference. A server does
 * not read its zxid and its counts atomically, so counts are confirmed only if two consecutive samples agree.
 */
export async function confirmCounts(
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<readonly MemberEvidence[]> {
  const sampleKey = ({ zxid, counts }: MemberEvidence): string => `${zxid} ${counts?.znodes} ${counts?.ephemerals}`
  let previous = members.map(evidenceWithCounts)
  for (let retry = 0; retry < RETRIES && isDifferent(previous); retry++) {
    await clock.sleep(RETRY_MS, options.signal)
    const current = (await resample(members, options)).map((member, i) => ({
      ...evidenceWithCounts(member),
      name: previous[i]!.name,
    }))
    const stableSamples = current.map((sample, i) =>
      sampleKey(sample) === sampleKey(previous[i]!) ? sample : evidenceWithoutCounts(members[i]!),
    )
    if (isDifferent(stableSamples)) return stableSamples
    previous = current
  }
  return members.map(evidenceWithoutCounts)
}

type Mismatches = Pick<MemberEvidence, 'mismatches' | 'mismatchesLeader'>

/**
 * Returns each member's digest mismatch count: 0 if the mismatches have stopped, and undefined if it is unknown. A
 * member counts a mismatch for every transaction while its tree differs from the leader's, and keeps the total after
 * the cause is fixed.
 */
export async function currentMismatches(
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<readonly Mismatches[]> {
  const hasMismatches = members.map((member) => (mismatchCount(member) ?? 0) > 0)
  if (!hasMismatches.includes(true)) {
    return members.map((member) => ({ mismatches: mismatchCount(member) ?? undefined }))
  }

  // Opening a session is a transaction, so a second sample shows whether a counter is still increasing.
  const wasSessionGranted = await Promise.all(
    members.map((member, i) => (hasMismatches[i] ? tryOpenSession(member, options) : false)),
  )
  const laterMembers = await resample(members, options)
  // New mismatches are attributed to a leader only if it led in both samples.
  const leader = members.find((member, i) => stateOf(member) === 'leading' && stateOf(laterMembers[i]!) === 'leading')
  const leaderKey = leader === undefined ? undefined : memberKey(leader)
  return members.map((member, i) => {
    const before = mismatchCount(member)
    const after = mismatchCount(laterMembers[i]!)
    if (before === null || after === null) return { mismatches: before ?? undefined }
    if (after > before) return { mismatches: after, mismatchesLeader: leaderKey }

    // The counter did not grow. That clears the member only if it has applied a transaction in the meantime.
    const hasAdvanced = (laterMembers[i]!.answer?.zxid ?? 0n) > (member.answer?.zxid ?? 0n)
    const hasStoppedCounting = wasSessionGranted[i] && hasAdvanced
    return { mismatches: hasStoppedCounting ? 0 : after }
  })
}

async function tryOpenSession({ address }: ObservedMember, options: ObserveOptions): Promise<boolean> {
  const outcome = await trySession(address, options)
  return outcome !== 'timeout' && outcome !== 'rejected'
}
