/* The input of the rules: the current ensemble, the state of the previous run, and the inventory's expectations. */

import type { Target } from '../../config/inventory/target.ts'
import { savedServers } from '../../config/inventory/target.ts'
import type { CommandTarget } from '../../ensemble/member-command.ts'
import type { Overview } from '../../ensemble/overview.ts'
import type { RemedyTarget } from '../../ensemble/remedies.ts'
import type { JobState } from '../../ensemble/state/jobs.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import type { ConfigFacts } from './config-facts.ts'
import { type HealthDetails, NO_DETAILS } from './details.ts'
import { type SampleHistory, sampleHistory } from './sample-history.ts'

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
  { servers, connect, source }: Target,
  { state, omitsDiagnose }: Partial<RemedyTarget> = {},
): Expectations {
  const zones = servers.flatMap(({ id, zone }) => (zone === null ? [] : [[id, zone] as const]))
  return {
    servers: servers.length === 0 ? null : savedServers({ servers }).map(({ id, role }) => ({ id, role })),
    zones: new Map(source.kind === 'inventory' ? zones : []),
    ensemble: servers.length > 1 || (servers.length === 0 && connect.length > 1),
    singleMember: false,
    target: { servers, state, omitsDiagnose },
  }
}

/** How long a rule has been reporting the same finding for one member, or for the ensemble. */
export interface Breach {
  /** The number of consecutive runs with this breach, including the current one. */
  readonly runs: number
  /** The time since the first of those runs. 0 if the previous run had no breach. */
  readonly forMs: number
}

export interface HealthView extends Overview, HealthDetails, SampleHistory {
  readonly expected: Expectations
  /** The state of the previous run. Null on the first run, or without a state file. */
  readonly before: JobState | null
  breach(code: string, member: string | null): Breach
  /** The time that members may take to sync: initLimit ticks. */
  initLimitMs(): number
  syncLimitMs(): number
}

export function healthView(
  overview: Overview,
  expected: Expectations,
  before: JobState | null,
  details: HealthDetails = NO_DETAILS,
): HealthView {
  return {
    ...overview,
    expected,
    ...details,
    before,
    ...sampleHistory(before, overview, details),
    breach: (code, member) => {
      const storedBreach = before?.breaches[breachKey(code, member)]
      if (storedBreach === undefined) return { runs: 1, forMs: 0 }
      return { runs: storedBreach.runs + 1, forMs: overview.at.getTime() - Date.parse(storedBreach.since) }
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
