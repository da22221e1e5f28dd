/*
 * Reports the watch counts and fan-out of all members and, with `heavy`, the watched paths and watching sessions.
 * Servers list only data and existence watches. The number of child watches is derived by subtracting those from the
 * total.
 */

import { clientFinding, HERD_REMEDY } from '../../../ensemble/clients/findings.ts'
import {
  type ClientMember,
  clientMember,
  type FromMember,
  flattenConnections,
  type QueryableEnsemble,
  queryEnsemble,
  unreportedFindings,
} from '../../../ensemble/clients/query-all.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import type { EnsembleSample } from '../../../ensemble/member-status.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { withRemedies } from '../../../ensemble/remedies.ts'
import { prefixChroot } from '../../../ensemble/session.ts'
import { readConnections } from '../../../net/observe/connections.ts'
import { refuseKeeper } from '../../../net/observe/keeper.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { readWatches, readWatchSummary, type SummaryReport } from '../../../net/observe/watches.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count } from '../../../support/json-types.ts'
import { checkPath } from '../../../support/znode-path.ts'
import { sessionsOf } from './session-info.ts'

export interface WatchesOptions {
  readonly live: FoundTarget
  /** Send `wchp`, or its AdminServer equivalent, to every member. */
  readonly heavy: boolean
  /** List only the watches on this znode. Relative to the chroot. Requires `heavy`. */
  readonly path: string | undefined
  readonly top: number
}

export const CHANGES = ['created', 'changed', 'deleted', 'children'] as const

export type Change = (typeof CHANGES)[number]

/** The number of watches triggered per change since the server started. */
export interface FanOut {
  readonly changes: Count
  readonly average: number
  readonly most: Count
}

export interface WatchesMember extends ClientMember {
  /** @description Watches of all kinds (mntr). This count and the following ones are null if not reported. */
  readonly all: Count | null
  /** @description Data and existence watches. */
  readonly data: Count | null
  /** @description All other watches. */
  readonly children: Count | null
  /** @description Connections that have set a data or existence watch, even if it has fired since. */
  readonly sessions: Count | null
  readonly paths: Count | null
  /** @description Watches triggered per change since the server started. Available from 3.6 on. */
  readonly fanOut: Readonly<Record<Change, FanOut>> | null
}

export interface WatchedPath {
  readonly path: string
  readonly sessions: Count
}

export interface WatchingSession {
  readonly id: bigint
  readonly watches: Count
  readonly client: string | null
  readonly member: string
}

export interface EnsembleWatches extends EnsembleSample {
  readonly heavy: boolean
  readonly path: string | null
  readonly members: readonly WatchesMember[]
  /** @description Sorted by number of sessions; null without --heavy. */
  readonly paths: readonly WatchedPath[] | null
  readonly omittedPaths: Count
  /** @description Sorted by number of watches; null without --heavy. */
  readonly sessions: readonly WatchingSession[] | null
  readonly omittedSessions: Count
  readonly findings: readonly Finding[]
}

export async function ensembleWatches(options: WatchesOptions, signal: AbortSignal): Promise<EnsembleWatches> {
  const { path, heavy, top } = options
  if (path !== undefined) checkPath(path)
  const ensemble = await queryEnsemble(options.live, signal)
  refuseKeeper(ensemble.members)
  const summaries = await ensemble.all(readWatchSummary)
  const serverPath = path === undefined ? undefined : prefixChroot(ensemble.target.chroot, path)
  const index = heavy ? await collectWatches(ensemble, serverPath) : null
  const paths = index === null ? [] : pathsOf(index.byPath)
  const sessions = index === null ? [] : await watchingSessions(ensemble, index.bySession)
  const herds = [...paths.slice(0, top).flatMap(herdAt), ...ensemble.members.flatMap(herdFromMetrics)]
  return {
    ensemble: ensemble.name,
    at: ensemble.overview.at.toISOString(),
    heavy,
    path: path ?? null,
    members: summaries.map(memberOf),
    paths: index === null ? null : paths.slice(0, top),
    omittedPaths: Math.max(0, paths.length - top),
    sessions: index === null ? null : sessions.slice(0, top),
    omittedSessions: Math.max(0, sessions.length - top),
    findings: [
      ...withRemedies(herds, ensemble.target, () => HERD_REMEDY),
      ...unreportedFindings('watches', index?.reports ?? summaries),
      ...ensemble.findings,
    ],
  }
}

function memberOf({ member, via, summary }: FromMember<SummaryReport>): WatchesMember {
  const metrics = member.answer?.metrics
  const totalWatches = metrics?.get('watch_count') ?? null
  return {
    ...clientMember(member, via),
    all: totalWatches,
    data: summary?.watches ?? null,
    // The two counts were taken at different times, so the difference can be negative.
    children: totalWatches === null || summary === null ? null : Math.max(0, totalWatches - summary.watches),
    sessions: summary?.connections ?? null,
    paths: summary?.paths ?? null,
    fanOut: fanOutOf(member),
  }
}

/** Reads metrics such as `max_node_deleted_watch_count`. Null unless the server reports all of them. */
function fanOutOf({ answer }: ObservedMember): WatchesMember['fanOut'] {
  const entries = CHANGES.map((change): [Change, FanOut | null] => {
    const readMetric = (kind: string) => answer?.metrics.get(`${kind}_node_${change}_watch_count`)
    const changes = readMetric('cnt')
    const average = readMetric('avg')
    const max = readMetric('max')
    if (changes === undefined || average === undefined || max === undefined) return [change, null]
    // Before the first change, the server reports an invalid maximum.
    return [change, changes === 0 ? { changes: 0, average: 0, most: 0 } : { changes, average, most: max }]
  })
  return entries.some(([, fanOut]) => fanOut === null) ? null : (Object.fromEntries(entries) as Record<Change, FanOut>)
}

interface WatchIndex {
  readonly byPath: ReadonlyMap<string, number>
  /** The member and the watch count of each session. */
  readonly bySession: ReadonlyMap<bigint, { readonly member: string; readonly watches: number }>
  readonly reports: Parameters<typeof unreportedFindings>[1]
}

/** Beyond this many paths or sessions, known ones are still counted but new ones are ignored. */
const MAX_KEYS = 1_000_000

async function collectWatches({ all: queryAll }: QueryableEnsemble, onlyPath: string | undefined): Promise<WatchIndex> {
  const byPath = new Map<string, number>()
  const bySession = new Map<bigint, { member: string; watches: number }>()
  const reports = await queryAll((member, queryOptions) => {
    const key = memberKey(member)
    return readWatches(member, queryOptions, (path, session) => {
      if (onlyPath !== undefined && path !== onlyPath) return
      if (byPath.size < MAX_KEYS || byPath.has(path)) byPath.set(path, (byPath.get(path) ?? 0) + 1)
      const tally = bySession.get(session)
      if (tally !== undefined) tally.watches++
      else if (bySession.size < MAX_KEYS) bySession.set(session, { member: key, watches: 1 })
    })
  })
  return { byPath, bySession, reports }
}

function pathsOf(byPath: ReadonlyMap<string, number>): readonly WatchedPath[] {
  return [...byPath]
    .map(([path, sessions]) => ({ path, sessions }))
    .sort((a, b) => b.sessions - a.sessions || (a.path < b.path ? -1 : 1))
}

async function watchingSessions(
  ensemble: QueryableEnsemble,
  bySession: WatchIndex['bySession'],
): Promise<readonly WatchingSession[]> {
  // Only the client addresses are needed, so there is no dump and no ephemeral path is listed.
  const connectedSessions = sessionsOf(flattenConnections(await ensemble.all(readConnections)), null, 0)
  const clients = new Map(connectedSessions.map(({ id, client }) => [id, client]))
  return [...bySession]
    .map(([id, { member, watches }]) => ({ id, watches, client: clients.get(id) ?? null, member }))
    .sort((a, b) => b.watches - a.watches || (a.id < b.id ? -1 : 1))
}

/** In a proper queue each contender watches only its predecessor, so more watchers than this indicate a herd. */
const HERD_THRESHOLD = 10
const SEQUENCE_SUFFIX = /-?\d{10}$/

function herdAt({ path, sessions }: WatchedPath): readonly Finding[] {
  if (sessions <= HERD_THRESHOLD || !SEQUENCE_SUFFIX.test(path)) return []
  const message = `${sessions} sessions watch one lock or queue contender: its deletion notifies all of them`
  return [clientFinding('clients.herd', 'warning', message, { path, evidence: { sessions } })]
}

function herdFromMetrics(member: ObservedMember): readonly Finding[] {
  const max = fanOutOf(member)?.deleted.most ?? 0
  if (max <= HERD_THRESHOLD) return []
  const message = `one deletion notified ${max} sessions at once (the maximum since the server started)`
  return [clientFinding('clients.herd', 'info', message, { member: memberKey(member), evidence: { most: max } })]
}
