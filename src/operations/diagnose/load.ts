/* Which findings of the health check a stall or the connection limit explains. */
import { isLongStall } from './coincidence.ts'
import type { LogFinding } from './log-findings.ts'
import { canBeStalled, conditionsOf, isShutOut, type LiveState, unavailableMembers } from './present.ts'
import type { DiagnosisFinding } from './result.ts'

/** The codes for unavailable members and their effect on the quorum. */
export const OUTAGE =
  /^(?:health\.(?:client-port|member-down|not-serving|no-(?:answer|leader|quorum|spare))|diagnose\.client-port)$/
const DELAYS = /^health\.(?:no-session|(?:\w+-)?latency|fsync-|jvm-pause|outstanding|slow-answer|zxid-lag)/
const REJECTIONS = /^health\.(?:client-connections|rejected-connections|member-unreachable)/

/** The health check names a member by its address if it reports no id. */
export function memberIdsOf({ code, member }: DiagnosisFinding): readonly (number | null)[] {
  if (/^\d+$/.test(member ?? '')) return [Number(member)]
  return member && OUTAGE.test(code) ? [null] : []
}

export function explains(load: LogFinding, effect: DiagnosisFinding, present: LiveState | undefined): boolean {
  const { isActive, root, finding, memberIds } = load
  if (!isActive || present === undefined || finding.code !== root.code) return false

  const isLimit = root.code === 'diagnose.connection-limit'
  if (!isLimit && !isLongStall(root)) return false
  if (!OUTAGE.test(effect.code)) return (isLimit ? REJECTIONS : DELAYS).test(effect.code)

  const named = memberIdsOf(effect)
  // health.client-port is reported only for a member that answers on another port and is not at its limit.
  if (effect.code === 'health.client-port' || isShutOut(present, named)) return false
  if (!isLimit) return canBeStalled(present, memberIds)
  // A member that closes the connections of this machine at its limit does not count as unavailable.
  if (named.length === 0) return unavailableMembers(present).length === 0
  return conditionsOf(present, named).every((condition) => condition === 'serving' || condition === 'unknown')
}
