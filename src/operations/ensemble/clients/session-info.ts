/* Merges the members' connections and the response to `dump` into one entry for each session. */

import type { MemberConnection } from '../../../ensemble/clients/query-all.ts'
import type { Connection } from '../../../net/observe/connections.ts'
import type { Dump } from '../../../net/observe/ephemerals.ts'
import { hostText } from '../../../support/host-port.ts'
import type { Count, IsoTime } from '../../../support/json-types.ts'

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
