/* Compares a member's current metrics and process with the sample that an earlier run has stored for it. */

import { memberKey, type Overview } from '../../ensemble/overview.ts'
import type { Growth, HealthState, StoredSample } from '../../ensemble/state/state.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import type { HealthDetails } from './details.ts'

export interface SampleHistory {
  /** The member's last stored sample. It is from the previous run, unless the member did not respond then. */
  lastSample(member: ObservedMember): (StoredSample & { readonly at: string }) | null
  /** The age of that sample, or null if there is none. */
  elapsedMs(member: ObservedMember): number | null
  /** Whether the member may have restarted or left an election since that sample, by the local clock. Either resets its uptime. */
  hasNewRole(member: ObservedMember): boolean
  /** Whether a monotonic clock, of this machine or of the servers, confirms that. The local clock may have jumped. */
  hasResetUptime(member: ObservedMember): boolean
  /** Whether its host shows a process that was started since that sample. */
  hasNewProcess(member: ObservedMember): boolean
  /** The stored process, unless the host shows another. */
  knownProcess(member: ObservedMember): StoredSample['process']
  /** The time of that sample, as a phrase for messages. */
  since(member: ObservedMember): string
  /** The growth of a counter since that sample. Null if there is no earlier value or the process has restarted. */
  delta(member: ObservedMember, name: string): number | null
  /** The growth within the last `ms`. It is never extrapolated, however short the time between runs was. */
  within(member: ObservedMember, name: string, ms: number): number | null
  /** The growth in earlier runs within the last `ms`. Available only for counters in a rule's `counts`. */
  pastGrowth(member: ObservedMember, name: string, ms: number): readonly Growth[]
}

/** The start time of a process is derived from the boot time, which is rounded. */
const START_JITTER_MS = 2000
/** The members of one sample respond at different times. */
const SAMPLE_SPREAD_MS = 10_000
/** The two clocks of this machine are not read at the same instant. */
const CLOCK_JITTER_MS = 500

/** `before` is the state of the previous run, and `hostFacts` is what the members' hosts show at the time of `overview`. */
export function sampleHistory(
  before: HealthState | null,
  { at: now, members }: Pick<Overview, 'at' | 'members'>,
  { local: hostFacts, clockOriginMs }: Pick<HealthDetails, 'local' | 'clockOriginMs'>,
): SampleHistory {
  const msSince = (timestamp: string): number => now.getTime() - Date.parse(timestamp)

  function lastSample(member: ObservedMember): ReturnType<SampleHistory['lastSample']> {
    const sample = before?.members[memberKey(member)]
    return before === null || sample === undefined ? null : { at: before.at, ...sample }
  }

  function elapsedMs(member: ObservedMember): number | null {
    const sample = lastSample(member)
    return sample === null ? null : msSince(sample.at)
  }

  function hasNewRole(member: ObservedMember): boolean {
    const uptimeMs = member.answer?.metrics.get('uptime')
    return uptimeMs != null && uptimeMs < (elapsedMs(member) ?? 0)
  }

  function hasSteadyClock(member: ObservedMember): boolean {
    const storedOriginMs = lastSample(member)?.clockOriginMs
    if (clockOriginMs === undefined || storedOriginMs === undefined) return false
    return Math.abs(clockOriginMs - storedOriginMs) <= CLOCK_JITTER_MS
  }

  function hasResetUptime(member: ObservedMember): boolean {
    if (!hasNewRole(member)) return false
    if (hasSteadyClock(member)) return true

    // The growth of any member's uptime is a lower bound of the time that has passed.
    const uptimeMs = member.answer!.metrics.get('uptime')!
    const { at, metrics } = lastSample(member)!
    const witnesses = members.filter((other) => lastSample(other)?.at === at)
    const passedMs = Math.max(...witnesses.map((other) => delta(other, 'uptime') ?? 0))
    return uptimeMs < (metrics.uptime ?? 0) || uptimeMs < passedMs - SAMPLE_SPREAD_MS
  }

  /** The start time of the member's process, if that is known to be another process than the stored one. */
  function replacementStartMs(member: ObservedMember): number | null {
    const { startedAtMs, pid } = hostFacts.get(memberKey(member)) ?? {}
    const stored = lastSample(member)?.process
    if (startedAtMs == null || stored?.startedAtMs == null) return null
    // A jump of the host's clock moves the start time too. A pid alone proves nothing, because a container reuses it.
    const hasKeptRunning = pid === stored.pid && delta(member, 'uptime') !== null
    if (hasKeptRunning) return null
    return Math.abs(startedAtMs - stored.startedAtMs) > START_JITTER_MS ? startedAtMs : null
  }

  function hasNewProcess(member: ObservedMember): boolean {
    const startedAtMs = replacementStartMs(member)
    return startedAtMs !== null && startedAtMs > Date.parse(lastSample(member)!.at) - START_JITTER_MS
  }

  function knownProcess(member: ObservedMember): StoredSample['process'] {
    return replacementStartMs(member) === null ? lastSample(member)?.process : undefined
  }

  function since(member: ObservedMember): string {
    const at = lastSample(member)?.at
    return at === before?.at ? 'since the previous run' : `since ${at}`
  }

  function delta(member: ObservedMember, name: string): number | null {
    const currentValue = member.answer?.metrics.get(name)
    const previousValue = lastSample(member)?.metrics[name]
    if (currentValue === undefined || previousValue === undefined) return null
    const wasReset = currentValue < previousValue
    return wasReset ? null : currentValue - previousValue
  }

  function within(member: ObservedMember, name: string, ms: number): number | null {
    const increase = delta(member, name)
    if (increase === null) return null
    const earlierIncrease = pastGrowth(member, name, ms).reduce((sum, { by }) => sum + by, 0)
    // If the last sample is older than the window, only the window's share of the increase counts.
    return earlierIncrease + (increase * ms) / Math.max(ms, elapsedMs(member) ?? 0)
  }

  function pastGrowth(member: ObservedMember, name: string, ms: number): readonly Growth[] {
    const storedGrowth = lastSample(member)?.grown?.[name] ?? []
    return storedGrowth.filter((growth) => msSince(growth.since) <= ms)
  }

  return {
    lastSample,
    elapsedMs,
    hasNewRole,
    hasResetUptime,
    hasNewProcess,
    knownProcess,
    since,
    delta,
    within,
    pastGrowth,
  }
}
