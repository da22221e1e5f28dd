/*
 * Samples the activity of the members for `ensemble top`.
 *
 *   1. All members are queried in parallel, with a short wait. A member that has not responded by then is shown with
 *      its previous data and the age of that data.
 *   2. Rates are computed between two responses of the same member, even if they are not from consecutive samples.
 *   3. Connections are listed only for members that allow it and have few enough of them, because the cost of the
 *      query grows with their number.
 *
 * Only the previous sample and a few hundred values are kept, so memory use is constant.
 */

import { accessOf } from '../../../ensemble/access.ts'
import { clientsOf, type MemberConnections, type TopClient } from '../../../ensemble/clients/clients.ts'
import { type MemberStatus, memberStatus } from '../../../ensemble/member-status.ts'
import type { ObservedTarget } from '../../../ensemble/observe-target.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { type CachingPoller, createCachingPoller } from '../../../net/observe/caching-poller.ts'
import { readConnections } from '../../../net/observe/connections.ts'
import type { ObserveOptions } from '../../../net/observe/model.ts'
import type { Count } from '../../../support/json-types.ts'
import { type EnsembleStatus, type PollOptions, pollEnsemble, statusOf } from '../status.ts'
import { appendSample, NO_HISTORY, type TopHistory } from './history.ts'
import { NO_RATES, type Rates, ratesBetween, type TimedResponse } from './rates.ts'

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

export interface TopUpdate {
  readonly sample: TopSample
  readonly history: TopHistory
  readonly everyMs: number
}

export interface TopOptions extends PollOptions {
  /** Called for each sample. */
  readonly wantsClients: () => boolean
  /** The connections of a member that has more than this are not listed. */
  readonly maxConnections: number
}

const SHORT_WAIT_MS = 1000
const MAX_CLIENTS = 200

export async function* watchTop(options: TopOptions, signal: AbortSignal): AsyncGenerator<TopUpdate> {
  const poller = createCachingPoller(Math.min(SHORT_WAIT_MS, options.everyMs), SHORT_WAIT_MS)
  let ratesByMember: ReadonlyMap<string, MemberRates> = new Map()
  let previousReports: readonly MemberConnections[] = []
  let history = NO_HISTORY
  for await (const observation of pollEnsemble({ ...options, query: poller.query }, signal)) {
    const now = performance.now()
    ratesByMember = computeRates(ratesByMember, observation, poller)
    const connectionLists = options.wantsClients() ? await queryConnections(observation, options, poller, signal) : null
    const clients = connectionLists === null ? null : clientsOf(previousReports, connectionLists.reports)
    previousReports = connectionLists?.reports ?? []
    const top = buildTopSample(observation, ratesByMember, now, clients, connectionLists?.unlistedMembers ?? [])
    history = appendSample(history, top)
    yield { sample: top, history, everyMs: options.everyMs }
  }
}

interface MemberRates {
  readonly response: TimedResponse
  readonly rates: Rates
}

function computeRates(
  previousRates: ReadonlyMap<string, MemberRates>,
  observation: ObservedTarget,
  poller: CachingPoller,
): Map<string, MemberRates> {
  const newRates = new Map<string, MemberRates>()
  for (const member of observation.overview.members) {
    const { answer } = member
    if (answer === null) continue
    const previous = previousRates.get(memberKey(member))
    const response = { answer, atMs: poller.answeredAt(answer) ?? performance.now() }
    const rates = previous === undefined ? NO_RATES : ratesBetween(previous.response, response)
    // The poller repeats the last response of a slow member, which then keeps its rates.
    const isRepeated = previous !== undefined && previous.response.answer === answer
    newRates.set(memberKey(member), isRepeated ? previous : { response, rates })
  }
  return newRates
}

function buildTopSample(
  observation: ObservedTarget,
  ratesByMember: ReadonlyMap<string, MemberRates>,
  now: number,
  clients: readonly TopClient[] | null,
  unlistedMembers: TopSample['clientsMissing'],
): TopSample {
  const { overview } = observation
  const memberRates = overview.members.map((member) => ratesByMember.get(memberKey(member)))
  const rates = memberRates.map((entry) => entry?.rates ?? NO_RATES)
  const members = overview.members.map((member, i): TopMember => {
    const { requestsPerS, writesPerS, timed } = rates[i]!
    const answeredAtMs = memberRates[i]?.response.atMs
    return {
      ...memberStatus(member, overview),
      requestsPerS,
      writesPerS,
      recentLatencyMs: meanLatencyMs([timed]),
      ageMs: answeredAtMs === undefined ? null : Math.max(0, Math.round(now - answeredAtMs)),
    }
  })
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

/** Queries only the members that responded in this sample, so that a hung member is not queried repeatedly. */
async function queryConnections(
  observation: ObservedTarget,
  { maxConnections }: TopOptions,
  poller: CachingPoller,
  signal: AbortSignal,
) {
  const options: ObserveOptions = { ...(await accessOf(observation.target)), timeoutMs: SHORT_WAIT_MS, signal }
  const reports: MemberConnections[] = []
  const unlistedMembers: TopSample['clientsMissing'][number][] = []
  await Promise.all(
    observation.overview.members.map(async (observed) => {
      const member = memberKey(observed)
      if ((observed.answer?.metrics.get('num_alive_connections') ?? 0) > maxConnections) {
        unlistedMembers.push({ member, why: 'too-many' })
        return
      }
      const isFresh = observed.answer !== null && poller.isFresh(observed.answer)
      const reply = isFresh ? await readConnections(observed, options) : { via: null, connections: [] }
      // A connection without a session is still connecting, or is only sending a four-letter command.
      const connections = reply.connections.filter(({ session }) => session !== null)
      // `via` is null if the member was not queried, or did not list its connections.
      if (reply.via === null) unlistedMembers.push({ member, why: 'not-told' })
      else reports.push({ member, atMs: performance.now(), connections })
    }),
  )
  return { reports, unlistedMembers: unlistedMembers.sort((a, b) => (a.member < b.member ? -1 : 1)) }
}
