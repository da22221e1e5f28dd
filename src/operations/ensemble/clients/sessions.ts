/*
 * Lists sessions with their client, their member and their ephemeral znodes.
 *
 *   1. Query the connections of all members.
 *   2. With `heavy`, dump all sessions and ephemerals from one member, preferably the leader. They are the same on all
 *      members. Then query the connections again.
 *   3. With a path, find the owner of that ephemeral znode in the dump, or else through a client session.
 *
 * A session that owns ephemerals is reported if it had no connection either before or after the dump. This finding is
 * omitted if any member is unknown or did not report all its connections.
 */

import { withConnection } from '../../../change/znodes/connection.ts'
import { normalizeHost } from '../../../config/ensemble.ts'
import { clientFinding } from '../../../ensemble/clients/findings.ts'
import {
  type ClientMember,
  clientMember,
  flattenConnections,
  type MemberConnections,
  type QueryableEnsemble,
  queryEnsemble,
  unreportedFindings,
} from '../../../ensemble/clients/query-all.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import type { EnsembleSample } from '../../../ensemble/member-status.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { type LiveContext, prefixChroot } from '../../../ensemble/session.ts'
import type { Dump } from '../../../net/observe/ephemerals.ts'
import { refuseKeeper } from '../../../net/observe/keeper.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import { checkSessionId } from '../../../support/id64.ts'
import type { Count } from '../../../support/json-types.ts'
import { warn } from '../../../support/warn.ts'
import { checkPath } from '../../../support/znode-path.ts'
import { noZnode, readOnlyFinding } from '../../../znodes/live/znode.ts'
import { type SessionInfo, sessionsOf } from './session-info.ts'
import { type SessionSample, sampleSessions } from './session-sample.ts'

export interface SessionsOptions {
  readonly live: FoundTarget
  /** Send `dump`, or its AdminServer equivalent, to one member. */
  readonly heavy: boolean
  /** List only the session that owns this ephemeral znode. Relative to the chroot. */
  readonly path: string | undefined
  readonly session: bigint | undefined
  /** The session id parsed as hexadecimal, if it was entered without 0x. */
  readonly sessionHexReading?: bigint | undefined
  /** List only the sessions from this address. */
  readonly client: string | undefined
  /** The maximum number of sessions to list. */
  readonly top: number
}

export interface SessionsMember extends ClientMember {
  /** @description Number of sessions on this member; null if not reported. */
  readonly sessions: Count | null
}

export interface PathOwner {
  readonly path: string
  readonly kind: 'ephemeral' | 'persistent'
  readonly owner: bigint | null
}

export interface EnsembleSessions extends EnsembleSample {
  /** @description The member that reported the ephemeral znodes; null if they were not requested or not reported. */
  readonly ephemeralsFrom: string | null
  readonly heavy: boolean
  readonly members: readonly SessionsMember[]
  /** @description The znode given with --path. Servers report container and TTL znodes as persistent. */
  readonly path: PathOwner | null
  readonly sessionCount: Count
  /** @description Sessions without a connection come first; then sorted by ephemeral znodes and packets. */
  readonly sessions: readonly SessionInfo[]
  readonly omittedSessions: Count
  readonly findings: readonly Finding[]
}

/** Throws as `queryEnsemble` does. A path adds `input.no-znode` and, without `heavy`, the errors of withLiveSession. */
export async function ensembleSessions(options: SessionsOptions, context: LiveContext): Promise<EnsembleSessions> {
  if (options.path !== undefined) checkPath(options.path)
  const ensemble = await queryEnsemble(options.live, context.signal)
  refuseKeeper(ensemble.members)
  const sample = await sampleSessions(ensemble, options.heavy)
  const { reports, dumpAttempt } = sample
  const dump = dumpAttempt?.dump ?? null

  const path = options.path === undefined ? null : await ownerOf(options.path, options, context, ensemble, dump)
  const maxPaths = options.session === undefined ? MAX_PATHS_IN_LIST : MAX_PATHS_IN_DETAIL
  const allSessions = sessionsOf(flattenConnections(reports), dump, maxPaths)
  checkSessionFilter(options, allSessions)

  const selectedSessions = allSessions.filter((session) => isSelected(session, path, options))
  return {
    ensemble: ensemble.name,
    at: ensemble.overview.at.toISOString(),
    ephemeralsFrom: dump === null ? null : memberKey(dumpAttempt!.member),
    heavy: options.heavy,
    members: reports.map(memberOf),
    path,
    sessionCount: allSessions.length,
    sessions: selectedSessions.sort(byRelevance).slice(0, options.top),
    omittedSessions: Math.max(0, selectedSessions.length - options.top),
    findings: sessionFindings(allSessions, sample, ensemble),
  }
}

const MAX_PATHS_IN_LIST = 10
const MAX_PATHS_IN_DETAIL = 1000
const MAX_FINDINGS = 20

/** An id that consists only of digits may have been meant as hexadecimal. */
function checkSessionFilter({ session, sessionHexReading }: SessionsOptions, sessions: readonly SessionInfo[]): void {
  if (session === undefined) return
  const exists = (sessionId: bigint): boolean => sessions.some(({ id }) => BigInt.asUintN(64, id) === sessionId)
  checkSessionId({ value: session, hexReading: sessionHexReading }, exists)
}

function sessionFindings(
  sessions: readonly SessionInfo[],
  { firstReports, dumpAttempt, reports }: SessionSample,
  ensemble: QueryableEnsemble,
): readonly Finding[] {
  const disconnectedSessions = ensemble.isComplete ? disconnectedOwners(sessions, firstReports, reports) : []
  const findings = disconnectedSessions.slice(0, MAX_FINDINGS).map(noConnectionFinding)
  findings.push(...unreportedFindings('connections', reports))
  const hasDumpFailed = dumpAttempt !== null && dumpAttempt.dump === null
  if (hasDumpFailed) findings.push(...unreportedFindings('sessions and ephemerals', [dumpAttempt]))
  return [...findings, ...ensemble.findings]
}

/** The owners of ephemerals that have no connection in either round of reports. Empty if a report is incomplete. */
function disconnectedOwners(
  sessions: readonly SessionInfo[],
  beforeDump: readonly MemberConnections[],
  afterDump: readonly MemberConnections[],
): readonly SessionInfo[] {
  if ([...beforeDump, ...afterDump].some(({ unreported }) => unreported.length > 0)) return []
  const earlierIds = new Set(flattenConnections(beforeDump).map(({ connection }) => connection.session))
  return sessions.filter((session) => isDisconnectedOwner(session) && !earlierIds.has(session.id))
}

function isSelected({ id, client }: SessionInfo, path: PathOwner | null, options: SessionsOptions): boolean {
  if (path !== null && id !== path.owner) return false
  if (options.session !== undefined && id !== options.session) return false
  if (options.client === undefined) return true
  const address = client?.replace(/:\d+$/, '') ?? ''
  return normalizeHost(address) === normalizeHost(options.client)
}

function memberOf({ member, via, connections }: MemberConnections): SessionsMember {
  const ids = new Set(connections.flatMap(({ session }) => session ?? []))
  return { ...clientMember(member, via), sessions: via === null ? null : ids.size }
}

const isDisconnectedOwner = ({ member, ephemerals }: SessionInfo): boolean => member === null && (ephemerals ?? 0) > 0

function byRelevance(a: SessionInfo, b: SessionInfo): number {
  const disconnectedFirst = Number(a.member !== null) - Number(b.member !== null)
  return (
    disconnectedFirst || (b.ephemerals ?? 0) - (a.ephemerals ?? 0) || b.received - a.received || (a.id < b.id ? -1 : 1)
  )
}

function noConnectionFinding({ id, ephemerals, paths, expiresAt }: SessionInfo): Finding {
  const end = expiresAt === null ? 'until it expires' : `until about ${expiresAt}, unless it reconnects`
  const message = `session ${hex64(id)} is not connected and keeps ${ephemerals} ${ephemerals === 1 ? 'ephemeral' : 'ephemerals'} ${end}`
  const evidence = { session: id, ephemerals, paths }
  return clientFinding('clients.no-connection', 'warning', message, { path: paths[0]!, evidence })
}

/** The dump lists only ephemerals, so any other path is checked through a client session. */
async function ownerOf(
  path: string,
  options: SessionsOptions,
  context: LiveContext,
  { target }: QueryableEnsemble,
  dump: Dump | null,
): Promise<PathOwner> {
  const serverPath = prefixChroot(target.chroot, path)
  for (const [owner, paths] of dump?.ephemerals ?? []) {
    if (paths.includes(serverPath)) return { path, kind: 'ephemeral', owner }
  }
  return withConnection(options.live, { ...context, readOnly: true }, async ({ read, isStale }) => {
    const stat = await read((session) => session.exists(serverPath))
    if (isStale()) warn(readOnlyFinding().message)
    if (stat === null) throw noZnode(path)
    const owner = BigInt.asUintN(64, stat.ephemeralOwner)
    return owner === 0n ? { path, kind: 'persistent', owner: null } : { path, kind: 'ephemeral', owner }
  })
}
