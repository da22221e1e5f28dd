/*
 * Sends one request over TCP or TLS and reads the response until the peer closes, within size and time limits.
 * The peer is not trusted: it may stay silent, never stop sending, or send invalid data.
 */

import type { Duplex } from 'node:stream'
import type { SecureVersion } from 'node:tls'
import { interrupted, systemErrorCode, ZkopsError } from '../support/errors.ts'
import { type HostPort, hostPort, unbracketed } from '../support/host-port.ts'
import { onAbort } from '../support/on-abort.ts'
import { ConnectError } from './connect-failure.ts'
import { lookupOnce } from './lookup.ts'
import {
  openTransport,
  RelayError,
  RelayTimeoutError,
  type Transport,
  type TransportOptions,
  type TransportUse,
} from './transport.ts'

const MAX_RESPONSE_BYTES = 16 << 20

/** The end of each hint that tells the user to pass TLS settings. */
export const TLS_FLAGS_ADVICE =
  '--tls-ca, and --tls-cert and --tls-key if the server requires a client certificate. For Java stores, pass --client-config.'

/** The certificates and the key are file contents, not paths. */
export interface TlsMaterial {
  readonly ca?: string | Buffer | undefined
  readonly cert?: string | Buffer | undefined
  readonly key?: string | Buffer | undefined
  /** The name that the certificate must match, if it is not the host. */
  readonly servername?: string | undefined
  /** False skips hostname verification. The certificate must still be trusted. */
  readonly verifyHostname?: boolean | undefined
  /** Makes every certificate in `ca` a trust anchor, even if it is not a root. */
  readonly allowPartialTrustChain?: boolean | undefined
  readonly minVersion?: SecureVersion | undefined
  readonly maxVersion?: SecureVersion | undefined
  readonly ciphers?: string | undefined
}

export interface Endpoint extends HostPort {
  /** Null or absent for plaintext. */
  readonly tls?: TlsMaterial | null | undefined
}

export interface ExchangeOptions extends TransportOptions {
  /** The timeout for the whole exchange. */
  readonly timeoutMs: number
  /** The connection is closed if the peer sends more. The default is far above any valid response. */
  readonly maxBytes?: number | undefined
  /** Called with the local port once a direct connection is established. */
  readonly onLocalPort?: ((port: number) => void) | undefined
  /** Called when a relayed exchange is complete, with the time that the server took. */
  readonly onServerTime?: ((ms: number) => void) | undefined
}

/** The time remaining until `deadline`, which is a `performance.now()` timestamp. */
export const remainingTimeoutMs = ({ deadline }: { readonly deadline: number }): number =>
  Math.max(1, Math.round(deadline - performance.now()))

/** A timeout after the TCP connection was established. Through a relay, the relay has confirmed the server's silence. */
export class StalledError extends ZkopsError {}

/**
 * Sends `request` and reads until the peer closes. `what` describes the request in error messages.
 * Throws `server.refused`, `server.tls`, `server.timeout` or `server.answer`, naming host and port.
 */
export async function exchange(
  endpoint: Endpoint,
  request: string | Uint8Array,
  what: string,
  options: ExchangeOptions,
): Promise<Buffer> {
  const chunks: Buffer[] = []
  await converse(endpoint, what, options, (socket) => {
    socket.on('data', (chunk: Buffer) => chunks.push(chunk)).write(request)
  })
  return Buffer.concat(chunks)
}

/**
 * Connects, passes the socket to `onConnected`, and resolves when it closes. Has the limits and errors of `exchange`.
 */
export async function converse(
  endpoint: Endpoint,
  what: string,
  options: ExchangeOptions,
  onConnected: (socket: Duplex, transport: Transport) => void,
  use: TransportUse = 'request',
): Promise<void> {
  const where = hostPort(endpoint)
  const maxBytes = options.maxBytes ?? MAX_RESPONSE_BYTES
  if (options.signal?.aborted) throw interrupted()
  const { socket, transport } = await openSocket(endpoint, use, options)

  return new Promise((resolve, reject) => {
    let receivedBytes = 0
    let hasFailed = false
    const fail = (error: ZkopsError) => {
      hasFailed = true
      socket.destroy()
      reject(error)
    }

    const timer = setTimeout(async () => {
      const TimeoutError = transport.connecting ? ZkopsError : StalledError
      const timeoutError = new TimeoutError(
        'server.timeout',
        `${where} did not answer ${what} within ${options.timeoutMs} ms`,
      )
      // Only a relayed transport has `routeFault`. On a direct connection, the timeout needs no further diagnosis.
      if (transport.routeFault === undefined) return fail(timeoutError)
      if (transport.connecting) return fail(new RelayTimeoutError(where, `no response within ${options.timeoutMs} ms`))
      // Only after the close does a relay report whether the server or the route was silent. `hasFailed` keeps the
      // close handler from resolving the promise in the meantime.
      hasFailed = true
      socket.destroy()
      const fault = await transport.routeFault()
      reject(fault === null ? timeoutError : new RelayTimeoutError(fault.where, fault.why))
    }, options.timeoutMs)
    const abort = () => fail(interrupted())
    onAbort(options.signal, abort)

    socket.on(endpoint.tls == null ? 'connect' : 'secureConnect', () => {
      if (transport.localPort !== undefined) options.onLocalPort?.(transport.localPort)
      onConnected(socket, transport)
    })
    socket.on('data', (chunk: Buffer) => {
      receivedBytes += chunk.length
      if (receivedBytes > maxBytes) {
        fail(new ZkopsError('server.answer', `the response to ${what} from ${where} exceeds ${maxBytes} bytes`))
      }
    })
    socket.on('error', (error) => {
      const failure = socketFailure(error, endpoint, receivedBytes)
      if (failure !== undefined) fail(failure)
    })
    socket.on('close', () => {
      clearTimeout(timer)
      options.signal?.removeEventListener('abort', abort)
      if (hasFailed) return
      if (transport.serverMs !== undefined) options.onServerTime?.(transport.serverMs)
      resolve()
    })
  })
}

/** Undefined for an error that only marks the end of the response. */
function socketFailure(error: Error, endpoint: Endpoint, receivedBytes: number): ZkopsError | undefined {
  if (error instanceof RelayError) return error
  const code = systemErrorCode(error)
  // A server may reset the connection if it closes right after its response, or if it has too many connections. A reset
  // is therefore a failure only on a TLS connection that has delivered nothing.
  const isReset = code === 'ECONNRESET' || code === 'EPIPE'
  if (isReset && (receivedBytes > 0 || endpoint.tls == null)) return undefined
  const kind = endpoint.tls != null && !NETWORK_ERROR_CODE.test(code ?? '') ? 'server.tls' : 'server.refused'
  return new ConnectError(kind, hostPort(endpoint), code ?? error.message, { cause: error })
}

/** Network errors. Any other error of a TLS socket concerns certificates or the handshake. */
const NETWORK_ERROR_CODE = /^(ECONN(REFUSED|ABORTED)|EHOST\w+|ENET\w+|ETIMEDOUT|EAI_\w+|ENOTFOUND|EADDR\w+)$/

export interface OpenSocket {
  /** Carries the application's bytes, and reports the errors of the transport too. */
  readonly socket: Duplex
  /** The same stream, or the relayed connection below TLS. */
  readonly transport: Transport
}

/** Starts to connect. Throws as `openTransport` does, and if the TLS settings are invalid. */
export async function openSocket(
  endpoint: Endpoint,
  use: TransportUse,
  options: TransportOptions,
): Promise<OpenSocket> {
  if (endpoint.tls == null) {
    const transport = await openTransport(endpoint, use, options)
    return { socket: transport, transport }
  }

  const [{ connect }, { tlsOptions }] = await Promise.all([import('node:tls'), import('./tls-options.ts')])
  const host = unbracketed(endpoint.host)
  const settings = tlsOptions(host, endpoint.tls)
  const route = await options.routes?.to(endpoint)
  if (route == null) {
    const socket = connect({ host, port: endpoint.port, lookup: lookupOnce, ...settings })
    return { socket, transport: socket }
  }

  // Through a relay, TLS runs on top of the relayed stream, which must be closed with it.
  const transport = await route.connect(endpoint.port, 'stream', options.signal)
  try {
    const socket = connect({ socket: transport, host, ...settings })
    socket.once('close', () => transport.destroy())
    return { socket, transport }
  } catch (error) {
    transport.destroy()
    throw error
  }
}
