/* The input of the rules: the current ensemble, the state of the previous run, and the inventory's expectations. */

import type { Target } from '../../ensemble/inventory/target.ts'
import type { CommandTarget } from '../../ensemble/member-command.ts'
import { memberKey, type Overview } from '../../ensemble/overview.ts'
import type { RemedyTarget } from '../../ensemble/remedies.ts'
import type { Growth, HealthState, StoredSample } from '../../ensemble/state/state.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import type { ConfigFacts } from './config-facts.ts'
import { type HealthDetails, NO_DETAILS } from './details.ts'

export interface Expectations {
  /** The ids and roles in the inventory or zoo.cfg. Null if neither lists any. */
  readonly servers: readonly { readonly id: number; readonly role: 'participant' | 'observer' }[] | null
  /** Failure domain by id; empty when they are not known. */
  readonly zones: ReadonlyMap<number, string>
  /** Whether more than one server was specified. */
  readonly ensemble: boolean
  /** Only one server is checked, regardless of the others. */
  readonly singleMember: boolean
  /** No state is kept, so consecutive runs cannot be counted. */
  readonly stateless?: boolean
  /** Selects the members in printed commands. */
  readonly target?: CommandTarget & RemedyTarget
}

export function expectationsOf(
  { servers, connect, source, flags }: Target,
  { state, omitsDiagnose }: Partial<RemedyTarget> = {},
): Expectations {
  const zones = servers.flatMap(({ id, zone }) => (zone === null ? [] : [[id, zone] as const]))
  return {
    servers: servers.length === 0 ? null : servers.map(({ id, role }) => ({ id, role })),
    zones: new Map(source.kind === 'inventory' ? zones : []),
    ensemble: servers.length > 1 || (servers.length === 0 && connect.length > 1),
    singleMember: false,
    target: { servers, flags, state, omitsDiagnose },
  }
}

/** How long a rule has been reporting the same finding for one member, or for the ensemble. */
export interface Breach {
  /** The number of consecutive runs with this breach, including the current one. */
  readonly runs: number
  /** The time since the first of those runs. 0 if the previous run had no breach. */
  readonly forMs: number
}

export interface HealthView extends Overview, HealthDetails {
  readonly expected: Expectations
  /** The state of the previous run. Null on the first run, or without a state file. */
  readonly before: HealthState | null
  breach(code: string, member: string | null): Breach
  /** The member's last stored sample. It is from the previous run, unless the member did not respond then. */
  lastSample(member: ObservedMember): (StoredSample & { readonly at: string }) | null
  /** The age of that sample, or null if there is none. */
  elapsedMs(member: ObservedMember): number | null
  /** Whether the member has restarted or left an election since that sample. Either resets its uptime. */
  hasNewRole(member: ObservedMember): boolean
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
  /** The time that members may take to sync: initLimit ticks. */
  initLimitMs(): number
  syncLimitMs(): number
}

/** The start time of a process is derived from the boot time, which is rounded. */
const START_JITTER_MS = 2000

export function healthView(
  overview: Overview,
  expected: Expectations,
  before: HealthState | null,
  details: HealthDetails = NO_DETAILS,
): HealthView {
  const msSince = (timestamp: string) => overview.at.getTime() - Date.parse(timestamp)
  const lastSample = (member: ObservedMember) => {
    const sample = before?.members[memberKey(member)]
    return before === null || sample === undefined ? null : { at: before.at, ...sample }
  }
  const elapsedMs = (member: ObservedMember) => {
    const sample = lastSample(member)
    return sample === null ? null : msSince(sample.at)
  }
  const pastGrowth = (member: ObservedMember, name: string, ms: number) =>
    (lastSample(member)?.grown?.[name] ?? []).filter(({ since }) => msSince(since) <= ms)
  const delta = (member: ObservedMember, name: string) => {
    const currentValue = member.answer?.metrics.get(name)
    const previousValue = lastSample(member)?.metrics[name]
    if (currentValue === undefined || previousValue === undefined) return null
    const wasReset = currentValue < previousValue
    return wasReset ? null : currentValue - previousValue
  }
  const startOf = (member: ObservedMember) => details.local.get(memberKey(member))?.startedAtMs
  const isReplaced = (member: ObservedMember): boolean => {
    const startedAtMs = startOf(member)
    const storedStartMs = lastSample(member)?.process?.startedAtMs
    if (startedAtMs == null || storedStartMs == null) return false
    return Math.abs(startedAtMs - storedStartMs) > START_JITTER_MS
  }

  return {
    ...overview,
    expected,
    ...details,
    before,
    lastSample,
    elapsedMs,
    hasNewRole: (member) => (member.answer?.metrics.get('uptime') ?? Infinity) < (elapsedMs(member) ?? 0),
    hasNewProcess: (member) =>
      isReplaced(member) && startOf(member)! > Date.parse(lastSample(member)!.at) - START_JITTER_MS,
    knownProcess: (member) => (isReplaced(member) ? undefined : lastSample(member)?.process),
    since: (member) => {
      const { at } = lastSample(member) ?? {}
      return at === before?.at ? 'since the previous run' : `since ${at}`
    },
    delta,
    within: (member, name, ms) => {
      const increase = delta(member, name)
      if (increase === null) return null
      const earlierIncrease = pastGrowth(member, name, ms).reduce((sum, { by }) => sum + by, 0)
      // If the last sample is older than the window, only the window's share of the increase counts.
      return earlierIncrease + (increase * ms) / Math.max(ms, elapsedMs(member) ?? 0)
    },
    pastGrowth,
    breach: (code, member) => {
      const storedBreach = before?.breaches[breachKey(code, member)]
      if (storedBreach === undefined) return { runs: 1, forMs: 0 }
      return { runs: storedBreach.runs + 1, forMs: msSince(storedBreach.since) }
    },
    initLimitMs: () => longestLimitMs(overview, 'initLimit', USUAL_INIT_LIMIT),
    syncLimitMs: () => longestLimitMs(overview, 'syncLimit', USUAL_SYNC_LIMIT),
  }
}

/** The kernel reports the start time in whole seconds, and a startup script may write the file. */
const EDIT_GRACE_MS = 60_000

export const isEditedSince = ({ changedAtMs }: ConfigFacts, startedAtMs: number): boolean =>
  changedAtMs >= startedAtMs + EDIT_GRACE_MS

export const breachKey = (code: string, member: string | null): string => `${code} ${member ?? ''}`

const USUAL_INIT_LIMIT = 10
const USUAL_SYNC_LIMIT = 5
const USUAL_TICK_MS = 2000

function longestLimitMs({ members }: Overview, setting: string, defaultTicks: number): number {
  const limitsMs = members.map(({ answer }) => {
    const tickMs = Number(answer?.settings.get('tickTime') ?? USUAL_TICK_MS)
    return Number(answer?.settings.get(setting) ?? defaultTicks) * tickMs
  })
  const longest = Math.max(...limitsMs)
  return Number.isFinite(longest) ? longest : defaultTicks * USUAL_TICK_MS
}

/** An address in --connect that does not respond, although every member is known at another address. */
export function isStrayAddress(member: ObservedMember, { members, membership }: Overview): boolean {
  if (member.answer !== null || idOf(member) !== null) return false
  if (membership === null || membership.from === 'voting-view') return false
  return [...membership.servers.keys()].every((id) => members.some((other) => idOf(other) === Number(id)))
}

export function votersAmong({ members, membership }: Overview): readonly ObservedMember[] {
  return members.filter((member) => {
    const line = membership?.servers.get(BigInt(idOf(member) ?? -1))
    return (line?.role ?? member.address.role ?? 'participant') === 'participant'
  })
}
