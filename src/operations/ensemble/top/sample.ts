/* One sample of `ensemble top`: the status and rates of each member, and their totals for the ensemble. */

import type { TopClient } from '../../../ensemble/clients/clients.ts'
import { type MemberStatus, memberStatus } from '../../../ensemble/member-status.ts'
import type { ObservedTarget } from '../../../ensemble/observe-target.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import type { Count } from '../../../support/json-types.ts'
import { type EnsembleStatus, statusOf } from '../status.ts'
import { NO_RATES, type Rates, type TimedResponse } from './rates.ts'

export interface TopMember extends MemberStatus {
  /** @description Packets from clients per second, including pings and monitoring queries. */
  readonly requestsPerS: number | null
  /** @description Transactions applied per second. */
  readonly writesPerS: number | null
  /** @description Mean request latency since the previous sample. Available from 3.6 on. */
  readonly recentLatencyMs: number | null
  /** @description Age of the member's data; null if the member has not responded. */
  readonly ageMs: Count | null
}

export interface TopSample extends Omit<EnsembleStatus, 'members'> {
  readonly members: readonly TopMember[]
  readonly requestsPerS: number | null
  readonly writesPerS: number | null
  /** @description Mean request latency since the previous sample. Available from 3.6 on. */
  readonly latencyMs: number | null
  readonly connections: number | null
  /** @description Clients by address, most connections first, at most 200; null if no member was queried for them. */
  readonly clients: readonly TopClient[] | null
  /** @description Number of addresses omitted from clients. */
  readonly clientsLeftOut: Count
  /** @description Members whose connections are not included in clients. */
  readonly clientsMissing: readonly { readonly member: string; readonly why: 'not-told' | 'too-many' }[]
}

export interface MemberRates {
  readonly response: TimedResponse
  readonly rates: Rates
}

const MAX_CLIENTS = 200

export function buildTopSample(
  observation: ObservedTarget,
  ratesByMember: ReadonlyMap<string, MemberRates>,
  now: number,
  clients: readonly TopClient[] | null,
  unlistedMembers: TopSample['clientsMissing'],
): TopSample {
  const { overview } = observation
  const ratesOf = (member: ObservedMember) => ratesByMember.get(memberKey(member))
  const members = overview.members.map((member) => topMember(memberStatus(member, overview), ratesOf(member), now))
  const rates = overview.members.map((member) => ratesOf(member)?.rates ?? NO_RATES)
  return {
    ...statusOf(observation),
    members,
    requestsPerS: combineMembers(members, 'requestsPerS', add),
    // Every member applies the same transactions, so use the maximum instead of the sum.
    writesPerS: combineMembers(members, 'writesPerS', Math.max),
    latencyMs: meanLatencyMs(rates.map(({ timed }) => timed)),
    connections: combineMembers(members, 'connections', add),
    clients: clients?.slice(0, MAX_CLIENTS) ?? null,
    clientsLeftOut: Math.max(0, (clients?.length ?? 0) - MAX_CLIENTS),
    clientsMissing: unlistedMembers,
  }
}

/** `latest` is undefined if the member has not responded. */
function topMember(status: MemberStatus, latest: MemberRates | undefined, now: number): TopMember {
  const { requestsPerS, writesPerS, timed } = latest?.rates ?? NO_RATES
  const ageMs = latest === undefined ? null : Math.max(0, Math.round(now - latest.response.atMs))
  return { ...status, requestsPerS, writesPerS, recentLatencyMs: meanLatencyMs([timed]), ageMs }
}

const add = (a: number, b: number): number => a + b

/** Returns null if no member reports the field. */
function combineMembers(
  members: readonly TopMember[],
  field: 'requestsPerS' | 'writesPerS' | 'connections',
  combine: (a: number, b: number) => number,
): number | null {
  const values = members.map((member) => member[field]).filter((value) => value !== null)
  return values.length === 0 ? null : values.reduce((a, b) => combine(a, b))
}

/** The mean over all requests in `timings`, or null if no request was timed. */
function meanLatencyMs(timings: readonly Rates['timed'][]): number | null {
  const count = timings.reduce((sum, timed) => sum + (timed?.count ?? 0), 0)
  return count === 0 ? null : timings.reduce((sum, timed) => sum + (timed?.totalMs ?? 0), 0) / count
}
