/* The messages and remedies of the latency rules. */

import type { ObservedMember } from '../../net/observe/model.ts'
import { isUnresponsive } from './gaps.ts'
import { FSYNC_LIMITS, FSYNCS, type Latency, latencyOf, lowestLimit } from './latency.ts'
import { type Issue, type Limits, metric, namesOf, rounded, severityOf } from './rule.ts'
import { type HealthView, votersAmong } from './view.ts'

/** Creates the issue for a slow period. `what` is the subject of the message. */
export function slowIssue(latency: Latency, what: string, limits: Limits): Issue | undefined {
  if (latency.kind !== 'slow') return undefined
  return {
    severity: severityOf(latency.meanMs, limits)!,
    message: `${what} took ${rounded(latency.meanMs)} ms on average ${latency.when}`,
    evidence: { value: latency.meanMs, warn: limits.warn, critical: limits.critical },
  }
}

/** With fewer requests, the 99th percentile is just the slowest request, usually the first after a start. */
const PERCENTILE_REQUESTS = 1000

export function percentileNote(member: ObservedMember, name: string, what: string, limits: Limits): Issue | undefined {
  const value = metric(member, `p99_${name}`)
  const requests = metric(member, `cnt_${name}`)
  const hasFewRequests = requests !== null && requests < PERCENTILE_REQUESTS
  if (value === null || hasFewRequests || value < lowestLimit(limits)) return undefined
  // Only the default provider reports a maximum.
  const period = metric(member, `max_${name}`) === null ? 'of up to ten minutes' : 'of the whole uptime'
  return {
    severity: 'info',
    message: `the 99th percentile ${what} ${period} is ${rounded(value)} ms`,
    evidence: { value, warn: limits.warn, critical: limits.critical },
    remedy: 'No action is needed unless clients are affected now. To measure that, run: zkops health canary',
  }
}

const LINKS = 'the links between the members for packet loss ("ss -ti" shows retransmissions)'

/** The remedy for slow requests. It blames or clears the disks only if the fsync times of the voters were measured. */
export function slowWriteRemedy(view: HealthView): string {
  const voters = votersAmong(view).filter((member) => !isUnresponsive(member))
  const fsyncSpeed = (member: ObservedMember) => latencyOf(member, view, FSYNCS, FSYNC_LIMITS).kind
  const slowVoters = voters.filter((member) => fsyncSpeed(member) === 'slow')
  if (slowVoters.length > 0) return `Check the transaction log device of ${namesOf(slowVoters)}, where fsyncs are slow.`

  const isFast = (member: ObservedMember): boolean =>
    fsyncSpeed(member) === 'fast' || (metric(member, 'max_fsynctime') ?? Infinity) < lowestLimit(FSYNC_LIMITS)
  const seesAll = !view.expected.singleMember && !view.moreVoters && view.unseenVoters === 0
  const otherSuspects = `${view.isEnsemble ? `${LINKS}, ` : ''}JVM pauses and the load from clients`
  return seesAll && voters.every(isFast)
    ? `The disks are fast. Check ${otherSuspects}.`
    : `Check the fsync times, ${otherSuspects}.`
}
