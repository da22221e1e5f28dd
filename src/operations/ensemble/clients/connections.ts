/* Counts connections per client address and member, and compares them with each member's limit. */

import { clientFinding } from '../../../ensemble/clients/findings.ts'
import {
  type ClientMember,
  clientMember,
  flattenConnections,
  type MemberConnection,
  type MemberConnections,
  queryEnsemble,
  unreportedFindings,
} from '../../../ensemble/clients/query-all.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import type { EnsembleSample } from '../../../ensemble/member-status.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { readConnections } from '../../../net/observe/connections.ts'
import { refuseKeeper } from '../../../net/observe/keeper.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count, IsoTime } from '../../../support/json-types.ts'

export interface ConnectionsOptions {
  readonly live: FoundTarget
  /** The maximum number of clients to list. */
  readonly top: number
}

export interface ConnectionsMember extends ClientMember {
  /** @description Null if not reported. */
  readonly connections: Count | null
  /** @description Number of connections to the TLS client port. */
  readonly secure: Count | null
  /** @description maxClientCnxns; 0 for no limit, null if not reported. */
  readonly limit: Count | null
}

export interface ClientAt {
  readonly member: string
  readonly secure: boolean
  readonly connections: Count
  /** @description Percentage of the connection limit; null if there is no limit or it is not reported. */
  readonly limitPercent: Count | null
}

export interface Client {
  readonly address: string
  readonly connections: Count
  readonly sessions: Count
  /** @description Connections without a session: four-letter commands and clients that are connecting. */
  readonly withoutSession: Count
  /** @description Number of queued requests. */
  readonly queued: Count
  readonly received: Count
  readonly sent: Count
  /** @description When the client's oldest connection was established. */
  readonly since: IsoTime | null
  /** Sorted by number of connections, descending. */
  readonly at: readonly ClientAt[]
}

export interface EnsembleConnections extends EnsembleSample {
  readonly connections: Count
  /** @description Number of client addresses. */
  readonly clientCount: Count
  readonly members: readonly ConnectionsMember[]
  /** @description Sorted by number of connections, descending. */
  readonly clients: readonly Client[]
  readonly omittedClients: Count
  readonly findings: readonly Finding[]
}

/** Throws as `queryEnsemble` does. Data that members do not report is noted in the result. */
export async function ensembleConnections(
  options: ConnectionsOptions,
  signal: AbortSignal,
): Promise<EnsembleConnections> {
  const ensemble = await queryEnsemble(options.live, signal)
  refuseKeeper(ensemble.members)
  const reports = await ensemble.all(readConnections)
  const limits = new Map(reports.map(({ member }) => [memberKey(member), parseConnectionLimit(member)]))
  const memberConnections = flattenConnections(reports)
  const clients = clientsOf(memberConnections, limits)
  return {
    ensemble: ensemble.name,
    at: ensemble.overview.at.toISOString(),
    connections: memberConnections.length,
    clientCount: clients.length,
    members: reports.map(summarizeMember),
    clients: clients.slice(0, options.top),
    omittedClients: Math.max(0, clients.length - options.top),
    findings: [
      ...clients.flatMap(nearLimitFindings).slice(0, MAX_FINDINGS),
      ...unreportedFindings('connections', reports),
      ...ensemble.findings,
    ],
  }
}

/** Returns maxClientCnxns, where 0 means no limit, or null if the member does not report it. */
function parseConnectionLimit({ answer }: MemberConnections['member']): number | null {
  const limit = answer?.settings.get('maxClientCnxns') ?? ''
  return /^\d{1,9}$/.test(limit) ? Number(limit) : null
}

/** `via` is null if the member did not list its connections. The counts are then unknown rather than 0. */
function summarizeMember({ member, via, connections }: MemberConnections): ConnectionsMember {
  const limit = parseConnectionLimit(member)
  const tlsCount = via === null ? null : connections.filter((connection) => connection.secure).length
  return {
    ...clientMember(member, via),
    connections: via === null ? null : connections.length,
    secure: tlsCount,
    limit,
  }
}

/** The maxClientCnxns of each member, by its key. */
type Limits = ReadonlyMap<string, number | null>

/** Groups connections by address, sorted by number of connections, descending. */
export function clientsOf(memberConnections: readonly MemberConnection[], limits: Limits): readonly Client[] {
  const byAddress = Map.groupBy(memberConnections, ({ connection }) => connection.address)
  return [...byAddress]
    .map(([address, clientConnections]) => summarizeClient(address, clientConnections, limits))
    .sort((a, b) => b.connections - a.connections || (a.address < b.address ? -1 : 1))
}

function summarizeClient(address: string, clientConnections: readonly MemberConnection[], limits: Limits): Client {
  const sessionIds = clientConnections.flatMap(({ connection }) => connection.session ?? [])
  const sum = (select: (connection: MemberConnection['connection']) => number) =>
    clientConnections.reduce((total, { connection }) => total + select(connection), 0)
  const times = clientConnections.flatMap(({ connection }) => connection.establishedAt?.getTime() ?? [])
  const oldest = times.reduce((min, time) => Math.min(min, time), Number.POSITIVE_INFINITY)
  return {
    address,
    connections: clientConnections.length,
    sessions: new Set(sessionIds).size,
    withoutSession: clientConnections.length - sessionIds.length,
    queued: sum(({ queued }) => queued),
    received: sum(({ received }) => received),
    sent: sum(({ sent }) => sent),
    since: times.length === 0 ? null : new Date(oldest).toISOString(),
    at: connectionsByPort(clientConnections, limits),
  }
}

/** The limit applies separately to each client port of each member. */
function connectionsByPort(clientConnections: readonly MemberConnection[], limits: Limits): readonly ClientAt[] {
  const byPort = Map.groupBy(clientConnections, ({ member, connection }) => `${member} ${connection.secure}`)
  return [...byPort.values()]
    .map((portConnections): ClientAt => {
      const { member, connection } = portConnections[0]!
      const limit = limits.get(member) ?? 0
      const limitPercent = limit === 0 ? null : Math.round((portConnections.length * 100) / limit)
      return { member, secure: connection.secure, connections: portConnections.length, limitPercent }
    })
    .sort((a, b) => b.connections - a.connections || (a.member < b.member ? -1 : 1))
}

/** Clients are sorted, so the findings for those with the most connections are kept. */
const MAX_FINDINGS = 20
const WARN_PERCENT = 80
const ERROR_PERCENT = 95

function nearLimitFindings({ address, at }: Client): readonly Finding[] {
  return at.flatMap(({ member, secure, connections, limitPercent }): readonly Finding[] => {
    if (limitPercent === null || limitPercent < WARN_PERCENT) return []
    const severity = limitPercent >= ERROR_PERCENT ? 'error' : 'warning'
    const port = secure ? 'the TLS port' : 'this member'
    const message = `${address} has ${connections} connections to ${port}, ${limitPercent}% of the limit per address`
    const evidence = { address, secure, connections, limitPercent }
    return [clientFinding('clients.near-limit', severity, message, { member, evidence })]
  })
}
