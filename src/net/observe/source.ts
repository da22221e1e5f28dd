/* Helpers shared by the sources through which a member is queried. */

import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { ConnectError } from '../connect-failure.ts'
import { type ExchangeOptions, remainingTimeoutMs, StalledError, type TlsMaterial } from '../exchange.ts'
import { RelayError } from '../transport.ts'
import type { MemberAddress, MemberResponse, ObservedMember, ObserveOptions, Source, SourceFailure } from './model.ts'

export interface SourceContext
  extends Pick<ObserveOptions, 'tls' | 'sasl' | 'admin' | 'routes'>,
    Pick<ExchangeOptions, 'onServerTime'> {
  readonly address: MemberAddress
  /** A `performance.now()` timestamp. Later responses are ignored. */
  readonly deadline: number
  readonly signal: AbortSignal
}

export type SourceQuery = (context: SourceContext) => Promise<MemberResponse>

/** The options for one exchange that must end by the deadline. */
export function exchangeOptions({ deadline, signal, routes, onServerTime }: SourceContext) {
  return { timeoutMs: remainingTimeoutMs({ deadline }), maxBytes: MAX_BYTES, signal, routes, onServerTime }
}

/** Metrics and configuration take tens of kilobytes. The limit bounds memory if a hundred peers send too much. */
const MAX_BYTES = 512 << 10

export interface ClientEndpoint {
  readonly port: number
  readonly tls: TlsMaterial | null
}

/** The port for four-letter commands: the plaintext client port, or else the TLS port. Null if neither is known. */
export function clientEndpoint({ address, tls }: Pick<SourceContext, 'address' | 'tls'>): ClientEndpoint | null {
  if (address.clientPort !== null) return { port: address.clientPort, tls: null }
  return address.securePort === null ? null : { port: address.securePort, tls: tls ?? {} }
}

/** Where a session is opened. Sessions carry credentials and data, so with TLS settings they never use plaintext. */
export function sessionEndpoint(
  { address, answer }: Pick<ObservedMember, 'address'> & Partial<Pick<ObservedMember, 'answer'>>,
  tls: TlsMaterial | null,
): ClientEndpoint | null {
  if (tls === null || address.clientPort === null) return clientEndpoint({ address, tls })
  const reportedPort = Number(answer?.settings.get('secureClientPort'))
  // With client.portUnification, the plaintext port also accepts TLS.
  return { port: reportedPort > 0 ? reportedPort : (address.securePort ?? address.clientPort), tls }
}

export function noClientPort({ address }: Pick<SourceContext, 'address'>): ZkopsError {
  return new ZkopsError('server.no-port', `the client port of server ${address.id ?? address.host} is unknown`, {
    hint: 'Specify the port in the server.N entry (server.N=host:2888:3888;2181) or in --connect.',
  })
}

export async function orUndefined<T>(promise: Promise<T>): Promise<T | undefined> {
  return promise.catch(() => undefined)
}

const NO_ROUTE = /^(EHOST\w+|ENET(UNREACH|DOWN)|ETIMEDOUT|EAI_\w+|ENOTFOUND|EADDRNOTAVAIL|EPERM|EACCES)$/

/** A malformed response also becomes a failure, so that it does not prevent reporting the other members. */
export function failureOf(source: Source, error: unknown): SourceFailure {
  if (error instanceof ZkopsError) {
    const { code, message } = error
    if (error instanceof StalledError) return { source, code, message, stalled: true }
    if (error instanceof RelayError) {
      return {
        source,
        code,
        message,
        unreached: true,
        relayFailed: true,
        relay: { where: error.where, why: error.why },
      }
    }
    const unreached = code === 'server.timeout' || NO_ROUTE.test(systemErrorCode(error.cause) ?? '')
    const connectFault = error instanceof ConnectError ? error.fault : undefined
    return { source, code, message, connectFault, ...(unreached ? { unreached } : {}) }
  }
  return { source, code: 'server.answer', message: `cannot parse the response: ${(error as Error).message}` }
}

/** A session probe returns the id of the server if it was granted a session. */
export const isSessionGranted = (outcome: number | 'timeout' | 'rejected'): outcome is number =>
  typeof outcome === 'number'

/** Opens and closes a session on the member's client port. Returns as `probeSession` does. */
export async function trySession(
  address: MemberAddress,
  options: ObserveOptions,
): Promise<number | 'timeout' | 'rejected'> {
  const endpoint = clientEndpoint({ address, tls: options.tls })
  if (endpoint === null) return 'rejected'
  const { probeSession } = await import('../client/session-probe.ts')
  return probeSession({ host: address.host, ...endpoint }, options)
}
