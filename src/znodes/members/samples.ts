/* Evidence that is available without reading znodes: counts at one zxid, mismatch counters and digest lists. */

import { memberKey } from '../../ensemble/overview.ts'
import { resample } from '../../net/observe/ensemble.ts'
import { isInQuorum, type ObservedMember, type ObserveOptions, stateOf } from '../../net/observe/model.ts'
import { trySession } from '../../net/observe/source.ts'
import { clock } from '../../support/clock.ts'
import { judgeData, type MemberEvidence } from '../../tree/verdict/verdict.ts'

const RETRIES = 3
const RETRY_MS = 250

export const metricOf = ({ answer }: ObservedMember, name: string): number | null => answer?.metrics.get(name) ?? null

const mismatchesOf = (member: ObservedMember): number | null => metricOf(member, 'digest_mismatches_count')

function identityOf(member: ObservedMember): MemberEvidence {
  const { answer, address } = member
  return {
    name: memberKey(member),
    zxid: answer?.zxid ?? null,
    observer: stateOf(member) === 'observing' || answer?.voting === false || address.role === 'observer',
    line: /^\d+\.\d+/.exec(answer?.version ?? '')?.[0] ?? '?',
  }
}

function withCounts(member: ObservedMember): MemberEvidence {
  const znodes = metricOf(member, 'znode_count')
  if (znodes === null || !isInQuorum(member)) return identityOf(member)
  return { ...identityOf(member), counts: { znodes, ephemerals: metricOf(member, 'ephemerals_count') } }
}

const isDifferent = (evidence: readonly MemberEvidence[]): boolean => judgeData(evidence).verdict === 'different'

/** A server does not read its zxid and its counts atomically, so counts are evidence only if two samples agree. */
export async function confirmCounts(
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<readonly MemberEvidence[]> {
  const keyOf = ({ zxid, counts }: MemberEvidence): string => `${zxid} ${counts?.znodes} ${counts?.ephemerals}`
  let previous = members.map(withCounts)
  for (let retry = 0; retry < RETRIES && isDifferent(previous); retry++) {
    await clock.sleep(RETRY_MS, options.signal)
    const current = (await resample(members, options)).map((member, i) => ({
      ...withCounts(member),
      name: previous[i]!.name,
    }))
    const stableSamples = current.map((sample, i) =>
      keyOf(sample) === keyOf(previous[i]!) ? sample : identityOf(members[i]!),
    )
    if (isDifferent(stableSamples)) return stableSamples
    previous = current
  }
  return members.map(identityOf)
}

type Mismatches = Pick<MemberEvidence, 'mismatches' | 'mismatchesLeader'>

/**
 * A member counts a mismatch for every transaction while its tree differs from the leader's, and keeps the total after
 * the cause is fixed. Opening a session is a transaction, so it shows whether the counter is still increasing.
 */
export async function currentMismatches(
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<readonly Mismatches[]> {
  const hasMismatches = members.map((member) => (mismatchesOf(member) ?? 0) > 0)
  if (!hasMismatches.includes(true)) return members.map((member) => ({ mismatches: mismatchesOf(member) ?? undefined }))
  const wasSessionGranted = await Promise.all(
    members.map((member, i) => (hasMismatches[i] ? grantsSession(member, options) : false)),
  )
  const laterMembers = await resample(members, options)
  const leader = members.find((member, i) => stateOf(member) === 'leading' && stateOf(laterMembers[i]!) === 'leading')
  const leaderKey = leader === undefined ? undefined : memberKey(leader)
  return members.map((member, i) => {
    const before = mismatchesOf(member)
    const after = mismatchesOf(laterMembers[i]!)
    if (before === null || after === null) return { mismatches: before ?? undefined }
    if (after > before) return { mismatches: after, mismatchesLeader: leaderKey }
    const hasAdvanced = (laterMembers[i]!.answer?.zxid ?? 0n) > (member.answer?.zxid ?? 0n)
    const hasStoppedCounting = wasSessionGranted[i] && hasAdvanced
    return { mismatches: hasStoppedCounting ? 0 : after }
  })
}

async function grantsSession({ address }: ObservedMember, options: ObserveOptions): Promise<boolean> {
  const outcome = await trySession(address, options)
  return outcome !== 'timeout' && outcome !== 'rejected'
}
