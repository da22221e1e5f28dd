/*
 * Queries a member through its AdminServer: configuration (for its identity), monitor, server_stats, zabstate and
 * voting_view in parallel. The four-letter command conf follows, because only it reports the membership version.
 *
 * The port is often a guess (8080) and may be closed, so the other requests wait until the first has connected. It may
 * also belong to another server or program, so responses are used only if the id or the client port matches.
 */

import { ZkopsError } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import { isRecord } from '../../support/is-record.ts'
import { withTimeout } from '../../support/with-timeout.ts'
import { type AdminReply, adminCommand, overHttpOrHttps } from '../admin/admin-server.ts'
import { fourLetterCommand, isNotAllowed, NOT_SERVING } from '../admin/four-letter.ts'
import type { Endpoint } from '../exchange.ts'
import { RelayError } from '../transport.ts'
import { clockMetrics, type Fields, heapMetrics, snapshotMetrics } from './admin-metrics.ts'
import { notAllowed } from './from-four-letter.ts'
import { idFrom, metricsFrom, serverStatsMetrics, stateFrom, versionFrom, zxidFrom } from './keys.ts'
import { membershipOfConf, membershipOfVotingView, settingsOfConf } from './membership.ts'
import { GUESSED_ADMIN_PORT, type MemberAddress, type MemberResponse } from './model.ts'
import { clientEndpoint, exchangeOptions, orUndefined, type SourceContext } from './source.ts'

const MIN_FOUR_LETTER_WAIT_MS = 250

export async function fromAdmin(context: SourceContext): Promise<MemberResponse> {
  const started = performance.now()
  const { admin } = context.address
  if (admin === null) throw new ZkopsError('server.no-port', 'no AdminServer is configured')
  const queryWith = (tls: Endpoint['tls']) => queryAll({ ...admin, tls }, context)
  const { configuration, monitor, stats, zab, view, environment, snapshot } = await overHttpOrHttps(context, queryWith)
  const identity = identityOf(configuration, zab)
  if (!isMember(context.address, identity)) throw wrongServerError(hostPort(admin), identity)

  // Every field of `monitor` is data, except the two that all replies have.
  const { command: _command, error: _error, ...counters } = bodyOf(monitor)
  const { voting, zabstate, last_zxid: lastZxid } = bodyOf(zab)
  const statsBody = bodyOf(stats)
  const serverStats = isRecord(statsBody.server_stats) ? statsBody.server_stats : {}
  const answerMs = performance.now() - started
  const state = stateOfReplies(
    configuration,
    statsBody,
    asString(counters.server_state) ?? asString(serverStats.server_state),
  )

  // Sending the four-letter commands last keeps them out of the connection count.
  const [conf, srvr] = await Promise.all([
    queryFourLetter('conf', context, answerMs),
    // Only srvr shows that a leader refuses clients (leaderServes=no).
    state === 'leading' ? queryFourLetter('srvr', context, answerMs) : undefined,
  ])
  const confText = conf ?? ''

  return {
    via: 'admin',
    state,
    ...(srvr?.startsWith(NOT_SERVING) ? { refusesClients: true } : {}),
    clientPortAnswered: /^clientPort=/m.test(confText) || isNotAllowed(confText, 'conf'),
    id: identity.id,
    version: versionFrom(asString(counters.version) ?? asString(statsBody.version)),
    zxid: zxidFrom(lastZxid) ?? decimalZxid(serverStats.last_processed_zxid),
    zabState: asString(zabstate) || null,
    // A server that is not serving reports false regardless of its role.
    voting: typeof voting === 'boolean' && asString(zabstate) ? voting : null,
    metrics: new Map([
      ...serverStatsMetrics(serverStats, statsBody.node_count),
      ...heapMetrics(bodyOf(environment)),
      ...snapshotMetrics(bodyOf(snapshot)),
      ...clockMetrics(configuration.clock),
      ...metricsFrom(Object.entries(counters)),
    ]),
    settings: new Map([...configurationSettings(bodyOf(configuration)), ...settingsOfConf(confText)]),
    membership: membershipOfConf(confText) ?? membershipOfVotingView(bodyOf(view).current_config),
    missingData: notAllowed(conf, 'conf'),
    answerMs,
  }
}

function stateOfReplies(configuration: AdminReply, stats: Fields, role: string | undefined): MemberResponse['state'] {
  if (stats.read_only === true) return 'read-only'
  // Only a serving member reports its configuration.
  return stateFrom(role) ?? (configuration.error === null ? 'serving' : 'looking')
}

/** A release that lacks one of these commands responds with an error. */
const OTHER_COMMANDS = ['monitor', 'server_stats', 'zabstate', 'voting_view', 'environment', 'last_snapshot']

/** Only `configuration` must be answered. Any other reply is undefined if its request has failed. */
interface Replies {
  readonly configuration: AdminReply
  readonly monitor: AdminReply | undefined
  readonly stats: AdminReply | undefined
  readonly zab: AdminReply | undefined
  readonly view: AdminReply | undefined
  readonly environment: AdminReply | undefined
  readonly snapshot: AdminReply | undefined
}

async function queryAll(endpoint: Endpoint, context: SourceContext): Promise<Replies> {
  let otherReplies: readonly Promise<AdminReply | undefined>[] | undefined
  const options = () => ({ ...exchangeOptions(context), onChallenge: context.admin?.auth })
  const queryOthers = () => {
    otherReplies ??= OTHER_COMMANDS.map((command) => adminCommand(endpoint, command, options()).catch(unlessRouteFault))
    return otherReplies
  }
  // A relay reports no local port, so its other queries wait until the first has shown that the server responds.
  const configuration = await adminCommand(endpoint, 'configuration', { ...options(), onLocalPort: queryOthers })
  const [monitor, stats, zab, view, environment, snapshot] = await Promise.all(queryOthers())
  return { configuration, monitor, stats, zab, view, environment, snapshot }
}

/** Ignores a failed command, but not a failed relay, because the member would then appear to have no role. */
function unlessRouteFault(error: unknown): undefined {
  if (error instanceof RelayError) throw error
}

/** The body of a successful command, or no fields if it failed. */
function bodyOf(reply: AdminReply | undefined): Fields {
  return reply === undefined || reply.error !== null ? {} : reply.body
}

function asString(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined
}

interface Identity {
  readonly id: number | null
  readonly clientPort: number | null
  /** Available from 3.6 on. */
  readonly quorumPorts?: readonly number[]
}

/** configuration requires a serving member. zabstate does not, and identifies the member from 3.6 on. */
function identityOf(configuration: AdminReply, zab: AdminReply | undefined): Identity {
  const { server_id: id, client_port: port } = bodyOf(configuration)
  const { myid, client_address: address, quorum_address: quorum } = bodyOf(zab)
  const digits = /:(\d+)$/.exec(asString(address) ?? '')?.[1]
  const zabPort = digits === undefined ? null : Number(digits)
  return {
    id: idFrom(id) ?? idFrom(myid),
    clientPort: typeof port === 'number' && port > 0 ? port : zabPort,
    quorumPorts: portsIn(quorum),
  }
}

/** Extracts the ports from addresses in the format of any release. */
function portsIn(value: unknown): readonly number[] {
  return [...(JSON.stringify(value) ?? '').matchAll(/:(\d{1,5})"/g)].map(([, port]) => Number(port))
}

/**
 * Whether the identity that an AdminServer reports matches the intended member. The same client port is sufficient.
 * Otherwise the ids must match. On the guessed port 8080, the client ports must also not differ, and a member without a
 * known client port must have the same quorum port.
 */
export function isMember(endpoint: MemberAddress, { id, clientPort, quorumPorts = [] }: Identity): boolean {
  if (endpoint.clientPort !== null && endpoint.clientPort === clientPort) return true
  if (endpoint.admin?.port === GUESSED_ADMIN_PORT) {
    // Another ensemble on this host may have a server with the same id.
    if (endpoint.clientPort !== null && clientPort !== null) return false
    const hasNoClientPort = endpoint.clientPort === null && endpoint.securePort === null
    if (hasNoClientPort && !quorumPorts.some((port) => port === endpoint.quorumPort)) return false
  }
  return endpoint.id !== null && endpoint.id === id
}

function wrongServerError(where: string, { id, clientPort }: Identity): ZkopsError {
  const serverName = id === null && clientPort === null ? 'an unidentified server' : `server ${id ?? '?'}`
  return new ZkopsError(
    'server.other',
    `${where} is the AdminServer of ${serverName} (client port ${clientPort ?? 'unknown'})`,
  )
}

/** The zxid is decimal, and a string if it does not fit a number. A member reports 0 before its first transaction. */
function decimalZxid(value: unknown): bigint | null {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BigInt(value) : null
  return typeof value === 'string' && /^\d+$/.test(value) ? BigInt(value) : null
}

const SETTING_NAMES: Readonly<Record<string, string>> = {
  client_port: 'clientPort',
  data_dir: 'dataDir',
  data_log_dir: 'dataLogDir',
  tick_time: 'tickTime',
  max_client_cnxns: 'maxClientCnxns',
  min_session_timeout: 'minSessionTimeout',
  max_session_timeout: 'maxSessionTimeout',
  server_id: 'serverId',
}

function configurationSettings(configuration: Fields): readonly (readonly [string, string])[] {
  return Object.entries(SETTING_NAMES).flatMap(([field, name]) =>
    configuration[field] === undefined ? [] : [[name, String(configuration[field])] as const],
  )
}

/** Waits only twice as long as the AdminServer took, because a firewall may drop connections to the client port. */
function queryFourLetter(command: string, context: SourceContext, tookMs: number): Promise<string | undefined> {
  const endpoint = clientEndpoint(context)
  if (endpoint === null) return Promise.resolve(undefined)
  const reply = fourLetterCommand(context.address.host, endpoint.port, command, {
    ...exchangeOptions(context),
    tls: endpoint.tls,
  })
  return withTimeout(orUndefined(reply), Math.max(MIN_FOUR_LETTER_WAIT_MS, 2 * tookMs))
}
