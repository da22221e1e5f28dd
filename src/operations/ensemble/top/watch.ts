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
import { clientsOf, type MemberConnections } from '../../../ensemble/clients/clients.ts'
import type { ObservedTarget } from '../../../ensemble/observe-target.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { type CachingPoller, createCachingPoller } from '../../../net/observe/caching-poller.ts'
import { readConnections } from '../../../net/observe/connections.ts'
import type { ObserveOptions } from '../../../net/observe/model.ts'
import { type PollOptions, pollEnsemble } from '../status.ts'
import { appendSample, NO_HISTORY, type TopHistory } from './history.ts'
import { NO_RATES, ratesBetween } from './rates.ts'
import { buildTopSample, type MemberRates, type TopSample } from './sample.ts'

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

interface ConnectionLists {
  readonly reports: readonly MemberConnections[]
  readonly unlistedMembers: TopSample['clientsMissing']
}

/** Queries only the members that responded in this sample, so that a hung member is not queried repeatedly. */
async function queryConnections(
  observation: ObservedTarget,
  { maxConnections }: TopOptions,
  poller: CachingPoller,
  signal: AbortSignal,
): Promise<ConnectionLists> {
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
