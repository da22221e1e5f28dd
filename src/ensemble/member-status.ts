/* The status and metrics of one member, as they appear in results. */

import { counterOf, epochOf } from '../formats/zxid.ts'
import { isKeeper } from '../net/observe/keeper.ts'
import { idOf, type MemberState, type ObservedMember, platformOf, type Source, stateOf } from '../net/observe/model.ts'
import type { PlatformState } from '../net/platform/model.ts'
import type { Count, IsoTime } from '../support/json-types.ts'
import type { Overview } from './overview.ts'

export interface MemberPlace {
  readonly id: Count | null
  readonly host: string
  readonly clientPort: Count | null
}

export interface MemberHealth extends MemberPlace {
  readonly role: 'participant' | 'observer' | null
  readonly state: MemberState
  /** @description Absent for Apache ZooKeeper. */
  readonly product?: 'ClickHouse Keeper'
  readonly version: string | null
  readonly zxid: bigint | null
  /** @description Transactions behind the leader; null if the zxids cannot be compared. */
  readonly lag: Count | null
  /** @description The member's average request latency. */
  readonly latencyMs: number | null
  /** @description The member's response time. */
  readonly answerMs: Count | null
  readonly via: Source | null
  /** @description Present if the member was queried through its exec. */
  readonly relayed?: true
  /** @description Why the member did not respond. */
  readonly reason: string | null
  /** @description Why a member that does not respond is unknown instead of down. cut-off: no member can be reached. */
  readonly unreachable?: ObservedMember['unreachable']
  /** @description What kubectl, docker or podman reports about a member that does not respond. */
  readonly platform?: PlatformState | undefined
}

export interface MemberStatus extends MemberHealth {
  readonly outstanding: number | null
  readonly connections: number | null
  readonly znodes: number | null
  readonly ephemerals: number | null
  readonly watches: number | null
  readonly dataBytes: number | null
  /** @description Time in the current role. Available from 3.6 on. */
  readonly uptimeMs: number | null
  readonly configVersion: bigint | null
}

export function placeOf(member: ObservedMember): MemberPlace {
  const { host, clientPort, securePort } = member.address
  return { id: idOf(member), host, clientPort: clientPort ?? securePort }
}

export function memberHealth(member: ObservedMember, overview: Overview): MemberHealth {
  const { address, answer, failures } = member
  return {
    ...placeOf(member),
    role: address.role,
    state: stateOf(member),
    ...(answer?.product === undefined ? {} : { product: answer.product }),
    version: answer?.version ?? null,
    zxid: answer?.zxid ?? null,
    lag: lagOf(member, overview),
    latencyMs: answer?.metrics.get('avg_latency') ?? null,
    answerMs: answer === null ? null : Math.round(answer.answerMs),
    via: answer?.via ?? null,
    ...(answer?.relay === undefined ? {} : { relayed: true }),
    unreachable: member.unreachable,
    reason: answer === null ? (failures.at(-1)?.message ?? null) : null,
    platform: platformOf(member),
  }
}

export function memberStatus(member: ObservedMember, overview: Overview): MemberStatus {
  const metric = (name: string) => member.answer?.metrics.get(name) ?? null
  return {
    ...memberHealth(member, overview),
    outstanding: metric('outstanding_requests'),
    connections: metric('num_alive_connections'),
    znodes: metric('znode_count'),
    ephemerals: metric('ephemerals_count'),
    watches: metric('watch_count'),
    dataBytes: metric('approximate_data_size'),
    uptimeMs: metric('uptime'),
    configVersion: member.answer?.membership?.version ?? null,
  }
}

/**
 * The number of transactions by which a member is behind the leader, or null if either zxid is unknown. The two are not
 * queried at the same instant, so a member may appear to be ahead, which counts as 0.
 */
export function lagOf({ answer }: ObservedMember, { leader }: Overview): number | null {
  const memberZxid = answer?.zxid ?? null
  const leaderZxid = leader?.answer?.zxid ?? null
  if (memberZxid === null || leaderZxid === null) return null
  // Epochs are not compared for ClickHouse Keeper: its zxids are always subtracted.
  if (isKeeper({ answer }) || epochOf(memberZxid) === epochOf(leaderZxid)) {
    return Math.max(0, Number(leaderZxid - memberZxid))
  }
  // Until its first transaction of a new epoch, a member reports the last zxid of the previous one. It then lacks
  // exactly the transactions of the leader's epoch.
  return epochOf(memberZxid) < epochOf(leaderZxid) ? Number(counterOf(leaderZxid)) : 0
}

/** The first fields of a result that describes an ensemble at one time. */
export interface EnsembleSample {
  /** @description The ensemble's name in the inventory, or the address that was queried. */
  readonly ensemble: string
  readonly at: IsoTime
}

/** What the status and the health check both report about the leader and the voters. */
export interface VoterSummary {
  readonly leader: Count | null
  /** @description Available from 3.6 on. */
  readonly leaderUptimeMs: number | null
  readonly standalone: boolean
  /** @description Voters that cannot be queried and may also be serving. */
  readonly unseenVoters: Count
  /** @description There are further, unknown voters. quorum describes only the known ones. */
  readonly moreVoters: boolean
  /** @description Groups and weights are unknown, so quorum describes a simple majority. */
  readonly majorityAssumed?: boolean
}
