/* Decides which findings of the health check are explained by a logged stall or connection limit. */

import { canBeStalled, conditionsOf, isShutOut, type LiveState, unavailableMembers } from '../live/present.ts'
import type { LogFinding } from '../log-findings.ts'
import type { DiagnosisFinding } from '../result.ts'
import { isLongStall } from './coincidence.ts'

/** The codes for unavailable members and their effect on the quorum. */
export const OUTAGE =
  /^(?:health\.(?:client-port|member-down|not-serving|no-(?:answer|leader|quorum|spare))|diagnose\.client-port)$/
const DELAYS = /^health\.(?:no-session|(?:\w+-)?latency|fsync-|jvm-pause|outstanding|slow-answer|zxid-lag)/
const REJECTIONS = /^health\.(?:client-connections|rejected-connections|member-unreachable)/

/**
 * The ids of the members that a finding is about. The health check names a member without an id by its address. In an
 * outage, null stands for such a member.
 */
export function memberIdsOf({ code, member }: DiagnosisFinding): readonly (number | null)[] {
  if (/^\d+$/.test(member ?? '')) return [Number(member)]
  return member && OUTAGE.test(code) ? [null] : []
}

/**
 * Whether `load`, an ongoing root cause from the logs, accounts for `effect`. The connection limit explains rejections,
 * and a long stall explains delays. Either explains an outage only if the present state agrees.
 */
export function explains(load: LogFinding, effect: DiagnosisFinding, present: LiveState | undefined): boolean {
  const { isActive, root, finding, memberIds: loadedIds } = load
  if (!isActive || present === undefined || finding.code !== root.code) return false

  const isConnectionLimit = root.code === 'diagnose.connection-limit'
  if (!isConnectionLimit && !isLongStall(root)) return false
  if (!OUTAGE.test(effect.code)) return (isConnectionLimit ? REJECTIONS : DELAYS).test(effect.code)

  const affectedIds = memberIdsOf(effect)
  // Load explains neither a stopped process nor a closed port. Nor does it explain health.client-port, which is
  // reported only for a member that answers on another port and is not at its limit.
  if (effect.code === 'health.client-port' || isShutOut(present, affectedIds)) return false
  if (!isConnectionLimit) return canBeStalled(present, loadedIds)
  // A member that closes this machine's connections at its limit does not count as unavailable, so the limit explains
  // an outage of the ensemble only if no member is unavailable.
  if (affectedIds.length === 0) return unavailableMembers(present).length === 0
  return conditionsOf(present, affectedIds).every((condition) => condition === 'serving' || condition === 'unknown')
}
