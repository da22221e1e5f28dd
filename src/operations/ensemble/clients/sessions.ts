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
  type FromMember,
  flattenConnections,
  type MemberConnection,
  type MemberConnections,
  type QueryableEnsemble,
  queryEnsemble,
  unreportedFindings,
} from '../../../ensemble/clients/query-all.ts'
import type { LiveOptions } from '../../../ensemble/inventory/target.ts'
import type { EnsembleSample } from '../../../ensemble/member-status.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { type LiveContext, prefixChroot } from '../../../ensemble/session.ts'
import { type Connection, readConnections } from '../../../net/observe/connections.ts'
import { type Dump, type DumpReport, readDump } from '../../../net/observe/ephemerals.ts'
import { refuseKeeper } from '../../../net/observe/keeper.ts'
import { stateOf } from '../../../net/observe/model.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import { hostText } from '../../../support/host-port.ts'
import { checkAmbiguousId } from '../../../support/id64.ts'
import type { Count, IsoTime } from '../../../support/json-types.ts'
import { warn } from '../../../support/warn.ts'
import { checkPath } from '../../../support/znode-path.ts'
import { noZnode, readOnlyFinding } from '../../../znodes/live/znode.ts'

export interface SessionsOptions extends LiveOptions {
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

export interface SessionInfo extends Pick<Connection, 'secure' | 'lastOperation' | 'lastZxid' | 'maxLatencyMs'> {
  readonly id: bigint
  /** @description Null if the session is not connected to a member that reports its connections. */
  readonly client: string | null
  readonly member: string | null
  readonly timeoutMs: Count | null
  /** @description When the connection, not the session, was established. */
  readonly connectedSince: IsoTime | null
  readonly queued: Count
  readonly received: Count
  readonly sent: Count
  /** @description Number of ephemeral znodes; null without --heavy or if not reported. */
  readonly ephemerals: Count | null
  /** @description The first paths of the ephemeral znodes, sorted. */
  readonly paths: readonly string[]
  /** @description When the session expires without further contact, according to the leader's dump command. */
  readonly expiresAt: IsoTime | null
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

/** Throws as findTarget does. A path adds `input.no-znode` and, without `heavy`, the errors of withLiveSession. */
export async function ensembleSessions(options: SessionsOptions, context: LiveContext): Promise<EnsembleSessions> {
  if (options.path !== undefined) checkPath(options.path)
  const ensemble = await queryEnsemble(options, context.signal)
  refuseKeeper(ensemble.members)
  const firstReports = await ensemble.all(readConnections)
  const dumpAttempt = options.heavy ? await fetchDump(ensemble) : null
  const dump = dumpAttempt?.dump ?? null
  // A client that is moving to another member can be missing from one round, so a second round follows the dump.
  const reports = dump === null ? firstReports : await ensemble.all(readConnections)

  const path = options.path === undefined ? null : await ownerOf(options.path, options, context, ensemble, dump)
  const maxPaths = options.session === undefined ? MAX_PATHS_IN_LIST : MAX_PATHS_IN_DETAIL
  const allSessions = sessionsOf(flattenConnections(reports), dump, maxPaths)
  if (options.session !== undefined) {
    // An id that consists only of digits may have been meant as hexadecimal.
    const exists = (sessionId: bigint): boolean => allSessions.some(({ id }) => BigInt.asUintN(64, id) === sessionId)
    checkAmbiguousId({ value: options.session, hexReading: options.sessionHexReading }, 'session id', exists)
  }

  const disconnectedSessions = ensemble.isComplete ? disconnectedOwners(allSessions, firstReports, reports) : []
  const hasDumpFailed = dumpAttempt !== null && dump === null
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
    findings: [
      ...disconnectedSessions.slice(0, MAX_FINDINGS).map(noConnectionFinding),
      ...unreportedFindings('connections', reports),
      ...(hasDumpFailed ? unreportedFindings('sessions and ephemerals', [dumpAttempt]) : []),
      ...ensemble.findings,
    ],
  }
}

const MAX_PATHS_IN_LIST = 10
const MAX_PATHS_IN_DETAIL = 1000
const MAX_FINDINGS = 20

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

type MemberDump = FromMember<DumpReport>

const DUMP_PREFERENCE = ['leading', 'standalone', 'following', 'observing', 'serving', 'unknown']

/** Returns the first successful dump, or the last failure. The leader comes first, as its dump has the most data. */
async function fetchDump(ensemble: QueryableEnsemble): Promise<MemberDump | null> {
  const candidates = ensemble.members
    .filter((member) => DUMP_PREFERENCE.includes(stateOf(member)))
    .sort((a, b) => DUMP_PREFERENCE.indexOf(stateOf(a)) - DUMP_PREFERENCE.indexOf(stateOf(b)))
  let lastDump: MemberDump | null = null
  for (const member of candidates) {
    lastDump = await ensemble.one(member, readDump)
    if (lastDump.dump !== null) return lastDump
  }
  return lastDump
}

/** Lists every session that has a connection or appears in the dump. */
export function sessionsOf(
  connections: readonly MemberConnection[],
  dump: Dump | null,
  maxPaths: number,
): SessionInfo[] {
  const connectionById = new Map<bigint, MemberConnection>()
  for (const candidate of connections) {
    const id = candidate.connection.session
    if (id === null) continue
    const other = connectionById.get(id)
    // A session that has moved may appear on both members. Use the newer connection.
    if (other === undefined || connectedAtMs(other) < connectedAtMs(candidate)) connectionById.set(id, candidate)
  }
  const ids = new Set([...connectionById.keys(), ...(dump?.sessions.keys() ?? []), ...(dump?.ephemerals.keys() ?? [])])
  return [...ids].map((id) => sessionOf(id, connectionById.get(id), dump, maxPaths))
}

const connectedAtMs = ({ connection }: MemberConnection): number => connection.establishedAt?.getTime() ?? 0

function sessionOf(
  id: bigint,
  memberConnection: MemberConnection | undefined,
  dump: Dump | null,
  maxPaths: number,
): SessionInfo {
  const connection = memberConnection?.connection
  const paths = dump?.ephemerals.get(id)
  const dumpedSession = dump?.sessions.get(id)
  return {
    id,
    client: connection === undefined ? null : hostText(connection.address, connection.port),
    member: memberConnection?.member ?? null,
    secure: connection?.secure ?? false,
    timeoutMs: connection?.timeoutMs ?? dumpedSession?.timeoutMs ?? null,
    lastOperation: connection?.lastOperation ?? null,
    lastZxid: connection?.lastZxid ?? null,
    connectedSince: connection?.establishedAt?.toISOString() ?? null,
    queued: connection?.queued ?? 0,
    received: connection?.received ?? 0,
    sent: connection?.sent ?? 0,
    maxLatencyMs: connection?.maxLatencyMs ?? null,
    ephemerals: dump === null ? null : (paths?.length ?? 0),
    paths: (paths ?? []).toSorted().slice(0, maxPaths),
    expiresAt: dumpedSession?.expiresAt?.toISOString() ?? null,
  }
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
  return withConnection(options, { ...context, readOnly: true }, async ({ read, isStale }) => {
    const stat = await read((session) => session.exists(serverPath))
    if (isStale()) warn(readOnlyFinding().message)
    if (stat === null) throw noZnode(path)
    const owner = BigInt.asUintN(64, stat.ephemeralOwner)
    return owner === 0n ? { path, kind: 'persistent', owner: null } : { path, kind: 'ephemeral', owner }
  })
}
