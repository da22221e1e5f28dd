/*
 * Sends a query that exists both as an AdminServer command and as a four-letter command, such as `connections` and
 * `cons`. The AdminServer is used if it responded earlier, with the four-letter command as the fallback. The order is
 * reversed if the four-letter command reports more.
 *
 * Responses can be long on a large server, so they have their own size limits. Apart from the wait for a relay, the
 * whole query takes at most the timeout, a third of which is reserved for the fallback. A four-letter command covers
 * only the port that received it: each client port lists only its own connections.
 */

import { ZkopsError } from '../../support/errors.ts'
import { queryAdmin } from '../admin/admin-server.ts'
import { fourLetterCommand, isNotAllowed, NOT_SERVING } from '../admin/four-letter.ts'
import { remainingTimeoutMs, TLS_FLAGS_ADVICE, type TlsMaterial } from '../exchange.ts'
import { isTimeout, RelayError } from '../transport.ts'
import { isKeeper, KEEPER } from './keeper.ts'
import { type ObservedMember, type ObserveOptions, routeFailureOf } from './model.ts'
import type { ClientEndpoint } from './source.ts'

export interface MemberQuery {
  /** The name of the AdminServer command. */
  readonly command: string
  readonly fourLetterWord: string
  /** Each client port has its own response. */
  readonly everyPort?: boolean
  /** The four-letter command reports more than the AdminServer. */
  readonly preferFourLetter?: boolean
  /** The text is shown and not parsed, so that of ClickHouse Keeper, or of a server that does not serve, counts too. */
  readonly isVerbatim?: boolean
}

export interface AdminResponse {
  readonly via: 'admin'
  readonly body: Readonly<Record<string, unknown>>
}

export interface FourLetterResponse {
  readonly via: '4lw'
  readonly ports: readonly PortResponse[]
}

export interface PortResponse {
  readonly text: string
  readonly secure: boolean
  /** The local port of the query, whose own connection appears in the list. */
  readonly localPort: number | null
}

/** Why a member does not report something, and the setting that would enable it. */
export interface Unreported {
  readonly why: string
  readonly setting: string | null
  /** The remedy of a failed TLS connection. */
  readonly hint?: string | undefined
  /** The member's `exec` failed. */
  readonly relayFailed?: true
  /** The AdminServer may report it with a longer timeout. */
  readonly isAdminLate?: true
}

export interface QueryResult {
  readonly answer: AdminResponse | FourLetterResponse | null
  /** Why the response is missing, entirely or for one client port. */
  readonly unreported: readonly Unreported[]
}

export interface Report extends Pick<QueryResult, 'unreported'> {
  readonly via: 'admin' | '4lw' | null
}

const TLS_PORT_HINT = `To include the TLS port, pass ${TLS_FLAGS_ADVICE}`

const relayFailure = (why: string): Unreported => ({ why, setting: null, relayFailed: true })

const unanswered = (why: string): QueryResult => ({ answer: null, unreported: [{ why, setting: null }] })

/** A port that requires TLS, or that has rejected the handshake, does respond. */
function silenceOf({ failures }: ObservedMember): Unreported {
  const tlsFailure = failures.findLast(({ code }) => code === 'server.tls')
  return { why: tlsFailure?.message ?? 'the server does not respond', setting: null, hint: tlsFailure?.hint }
}

/** If the AdminServer's response exceeds this, the query falls back to the four-letter command. */
const MAX_JSON_BYTES = 8 << 20
const MAX_TEXT_BYTES = 32 << 20

export type QueryOptions = Pick<ObserveOptions, 'timeoutMs' | 'tls' | 'admin' | 'routes' | 'signal'>

interface QueryContext extends Omit<QueryOptions, 'timeoutMs'> {
  /** A `performance.now()` timestamp. */
  readonly deadline: number
}

export async function queryMember(
  query: MemberQuery,
  member: ObservedMember,
  { timeoutMs, tls, admin, routes, signal }: QueryOptions,
): Promise<QueryResult> {
  const routeFailure = routeFailureOf(member)
  if (routeFailure !== undefined) return { answer: null, unreported: [relayFailure(routeFailure)] }
  if (member.answer === null) return { answer: null, unreported: [silenceOf(member)] }
  if (isKeeper(member) && !query.isVerbatim) return unanswered(`this is not supported for ${KEEPER}`)

  const deadline = performance.now() + timeoutMs
  const reserveMs = timeoutMs / 3
  const firstContext: QueryContext = { tls, admin, routes, signal, deadline: deadline - reserveMs }
  // The first attempt ends after its deadline if it had to wait for a relay.
  const fallbackContext = (): QueryContext => ({
    ...firstContext,
    deadline: Math.max(deadline, performance.now() + reserveMs),
  })

  if (query.preferFourLetter) {
    const portsResult = await queryPorts(query, member, firstContext)
    if (portsResult.answer !== null) return portsResult
    const adminResult = await queryAdminServer(query, member, fallbackContext())
    return isAdminFailure(adminResult) ? withAdminFailure(portsResult, adminResult) : adminResult
  }

  const adminResult = await queryAdminServer(query, member, firstContext)
  if (!isAdminFailure(adminResult)) return adminResult
  return withAdminFailure(await queryPorts(query, member, fallbackContext()), adminResult)
}

interface AdminFailure extends Pick<Unreported, 'isAdminLate'> {
  /** Continues "the AdminServer does not answer COMMAND", with which `queryPort` ends its reason. */
  readonly suffix: string
}

const LATE: AdminFailure = { suffix: ' in time', isAdminLate: true }
const UNAVAILABLE: AdminFailure = { suffix: '' }

const failedRelay = (why: string): AdminFailure => ({ suffix: ` through its host: ${why}` })

const isAdminFailure = (result: QueryResult | AdminFailure): result is AdminFailure => 'suffix' in result

/** Explains why the AdminServer did not supply the data that the whitelist blocks. Only such entries have a `setting`. */
function withAdminFailure(portsResult: QueryResult, { suffix, ...lateness }: AdminFailure): QueryResult {
  const explained = (gap: Unreported): Unreported =>
    gap.setting === null ? gap : { ...gap, ...lateness, why: gap.why + suffix }
  return { ...portsResult, unreported: portsResult.unreported.map(explained) }
}

/** Reads one value of `envi`, such as `java.version`. A server also answers while it does not serve. */
export async function environmentValue(
  name: string,
  { address, answer }: Pick<ObservedMember, 'address' | 'answer'>,
  options: QueryOptions,
): Promise<string | undefined> {
  const query = { command: 'environment', fourLetterWord: 'envi' }
  const response = (await queryMember(query, { address, answer, failures: [] }, options)).answer
  if (response?.via === 'admin') return response.body[name]?.toString()
  const line = response?.ports[0]?.text.split(/\r?\n/).find((candidate) => candidate.startsWith(`${name}=`))
  return line?.slice(name.length + 1)
}

/** Runs the command if the member's earlier response came from its AdminServer, and otherwise repeats why it did not. */
async function queryAdminServer(
  { command }: MemberQuery,
  { address: { admin, id }, answer }: ObservedMember,
  context: QueryContext,
): Promise<QueryResult | AdminFailure> {
  if (answer?.isAdminLate) return LATE
  if (answer?.adminRelayFault !== undefined) return failedRelay(answer.adminRelayFault)
  if (answer?.via !== 'admin' || admin === null) return UNAVAILABLE
  const routes = (answer.isAdminRelayed && context.routes?.withRelayTo(admin, id)) || context.routes
  const options = { ...context, routes, timeoutMs: remainingTimeoutMs(context), maxBytes: MAX_JSON_BYTES }
  try {
    const { error, body } = await queryAdmin(admin, command, options)
    return error === null ? { answer: { via: 'admin', body }, unreported: [] } : UNAVAILABLE
  } catch (error) {
    if (isTimeout(error)) return LATE
    return error instanceof RelayError ? failedRelay(error.why) : UNAVAILABLE
  }
}

const isPortResponse = (reply: PortResponse | Unreported): reply is PortResponse => 'text' in reply

async function queryPorts(query: MemberQuery, member: ObservedMember, context: QueryContext): Promise<QueryResult> {
  const clientPorts = clientEndpoints(member, context.tls)
  const queriedPorts = query.everyPort ? clientPorts : clientPorts.slice(0, 1)
  if (queriedPorts.length === 0) return unanswered('the client port is unknown')
  const replies = await Promise.all(queriedPorts.map((port) => queryPort(query, member.address.host, port, context)))
  const ports = replies.filter(isPortResponse)
  const unreported = replies.filter((reply): reply is Unreported => !isPortResponse(reply))
  return { answer: ports.length === 0 ? null : { via: '4lw', ports }, unreported }
}

/** The plaintext port comes first. Ports that were not specified are taken from the member's reported settings. */
function clientEndpoints({ address, answer }: ObservedMember, tls: TlsMaterial | null): readonly ClientEndpoint[] {
  const plaintextPort = address.clientPort ?? portFrom(answer?.settings.get('clientPort'))
  const securePort = address.securePort ?? portFrom(answer?.settings.get('secureClientPort'))
  const ports: ClientEndpoint[] = []
  if (plaintextPort !== null) ports.push({ port: plaintextPort, tls: null })
  if (securePort !== null) ports.push({ port: securePort, tls: tls ?? {} })
  return ports
}

/** Parses a reported port. Servers report -1 for a port that is not configured, which becomes null. */
export function portFrom(text: string | undefined): number | null {
  return /^[1-9]\d{0,4}$/.test(text ?? '') ? Number(text) : null
}

async function queryPort(
  { fourLetterWord, command, isVerbatim }: MemberQuery,
  host: string,
  { port, tls }: ClientEndpoint,
  context: QueryContext,
): Promise<PortResponse | Unreported> {
  let localPort: number | null = null
  const onLocalPort = (assignedPort: number) => {
    localPort = assignedPort
  }
  const options = { ...context, timeoutMs: remainingTimeoutMs(context), maxBytes: MAX_TEXT_BYTES, tls, onLocalPort }
  try {
    const text = await fourLetterCommand(host, port, fourLetterWord, options)
    if (isNotAllowed(text, fourLetterWord)) {
      const why = `${fourLetterWord} is not in the whitelist, and the AdminServer does not answer ${command}`
      return {
        why,
        setting: `4lw.commands.whitelist=${[...new Set(['srvr', 'mntr', 'conf', fourLetterWord])].join(',')}`,
      }
    }
    if (text.startsWith(NOT_SERVING) && !isVerbatim) return { why: 'the server is not serving requests', setting: null }
    return { text, secure: tls !== null, localPort }
  } catch (error) {
    if (!(error instanceof ZkopsError) || error.code === 'interrupted') throw error
    if (error instanceof RelayError) return relayFailure(error.message)
    const lacksTlsSettings = tls !== null && context.tls === null
    return { why: error.message, setting: null, hint: lacksTlsSettings ? TLS_PORT_HINT : undefined }
  }
}
