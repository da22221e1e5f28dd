/*
 * Fetches the certificates that a port presents in a TLS handshake. They are read as soon as they arrive, so this also
 * works if the port requires a client certificate and aborts the handshake without one.
 *
 * By default only the handshake is sent, and the connection is closed at once, which releases a server that waits for more (an
 * election port waits for syncLimit ticks). Never use this on a plaintext election port, which would read the first
 * bytes of the handshake as a server id (QuorumCnxManager.handleConnection), and keep a queue for it until it exits.
 *
 * A port that requires a client certificate aborts a TLS 1.2 handshake before Node reports the peer's chain, so the
 * chain is read at the `keylog` event. zkops has no member's key, so it ends a quorum TLS handshake once the chain has
 * arrived. That needs one round trip, so a single remote command can relay it past a firewall.
 */

import type { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import type { ConnectionOptions, TLSSocket } from 'node:tls'
import { readCertificate } from '../formats/keystore/certificate.ts'
import { interrupted, systemErrorCode } from '../support/errors.ts'
import { unbracketed } from '../support/host-port.ts'
import { onAbort } from '../support/on-abort.ts'
import type { Endpoint, ExchangeOptions } from './exchange.ts'
import { allowLookupTime } from './lookup.ts'
import { RelayError, type Transport, tryTransport } from './transport.ts'

export type ServedChain =
  | {
      readonly state: 'tls'
      /** In the order in which the server sent them. */
      readonly chain: readonly X509Certificate[]
      readonly protocol: string | null
      /** The server aborted the handshake for lack of a trusted client certificate, or with `closeAfterChain` asked for one. */
      readonly refusedUs: boolean
      /** The server replied to `command`. */
      readonly replied?: true
    }
  /** `closed`: nothing listens. `plain`: the port does not use TLS. `silent`: no response in time. */
  | { readonly state: 'closed' | 'plain' | 'silent' | 'unreachable'; readonly why: string; readonly cause?: unknown }

const NETWORK_ERROR_CODE = /^(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|ETIMEDOUT|ENOTFOUND|EAI_\w+|EADDR\w+)$/
/** With TLS 1.3, a server rejects a client certificate only after the handshake. */
const POST_HANDSHAKE_MS = 150

export interface ChainOptions extends ExchangeOptions {
  /** Closes the connection once the chain has arrived, so that the server logs a disconnect rather than a rejection. */
  readonly closeAfterChain?: boolean
  /** Like `closeAfterChain`, but only if the server asks for a client certificate. */
  readonly closeIfAsked?: boolean
  /** A four-letter command to send after the handshake, so that a client port does not count a dropped connection. */
  readonly command?: string
  /** An existing stream to run the handshake on, instead of a new connection. */
  readonly wire?: Duplex
}

/** The first curve is one that every JVM accepts without a second round trip. */
const CURVES = 'P-256:X25519:P-384:P-521'

export async function servedChain(endpoint: Endpoint, options: ChainOptions): Promise<ServedChain> {
  allowLookupTime(options.timeoutMs)
  const { connect } = await import('node:tls')
  if (options.signal?.aborted) throw interrupted()
  const wire = options.wire ?? (await tryTransport(endpoint, 'stream', options))
  if (wire instanceof RelayError) return { state: 'unreachable', why: wire.message, cause: wire }
  const socket = connect({ socket: wire, ...handshakeOptions(endpoint, options) })
  return awaitChain(socket, wire, options)
}

function handshakeOptions(endpoint: Endpoint, options: ChainOptions): ConnectionOptions {
  const host = unbracketed(endpoint.host)
  const { cert, key, servername } = endpoint.tls ?? {}
  const sniName = servername ?? (isIP(host) === 0 ? host : undefined)
  return {
    cert,
    key,
    rejectUnauthorized: false,
    // Add no local CA certificates to the chain, and accept servers with old protocols and ciphers.
    ca: [],
    minVersion: 'TLSv1',
    ciphers: 'DEFAULT@SECLEVEL=0',
    ...(options.wire === undefined ? {} : { ecdhCurve: CURVES }),
    ...(sniName === undefined ? {} : { servername: sniName }),
  }
}

/** Follows the handshake on `socket`, which runs over `wire`, until the connection has closed. */
function awaitChain(socket: TLSSocket, wire: Duplex, options: ChainOptions): Promise<ServedChain> {
  let certificates: readonly X509Certificate[] = []
  let protocol: string | null = null
  let problem: Error | null = null
  let timedOut = false
  let replied = false
  let wouldBeRefused = false

  const abort = () => {
    socket.destroy()
    wire.destroy()
  }
  const onError = (error: Error) => {
    problem ??= error
    abort()
  }
  const captureChain = () => {
    if (certificates.length > 0) return
    try {
      certificates = readPeerChain(socket)
    } catch (error) {
      onError(error as Error)
    }
    protocol = socket.getProtocol()
    // A client learns the server's signature algorithms only from a CertificateRequest, so having any shows that the
    // server asked for a client certificate.
    const isAsked = socket.getSharedSigalgs()?.length > 0
    const shouldCloseEarly = options.closeAfterChain || (options.closeIfAsked && isAsked)
    if (!shouldCloseEarly || certificates.length === 0) return
    wouldBeRefused = isAsked && options.closeAfterChain === true
    abort()
  }

  const timer = setTimeout(() => {
    timedOut = true
    abort()
  }, options.timeoutMs)
  onAbort(options.signal, abort)
  // This event fires during the handshake, before the server can abort it for lack of a client certificate.
  socket.on('keylog', captureChain)
  socket.on('secureConnect', () => {
    captureChain()
    if (options.command === undefined) setTimeout(() => socket.end(), POST_HANDSHAKE_MS)
    else socket.write(options.command)
  })
  socket.on('error', onError)
  wire.on('error', onError)
  socket.on('data', () => {
    replied = true
  })

  return new Promise((resolve, reject) => {
    socket.on('close', async () => {
      clearTimeout(timer)
      options.signal?.removeEventListener('abort', abort)
      wire.destroy()
      if (options.signal?.aborted) return reject(interrupted())
      if (certificates.length > 0) {
        const result = {
          state: 'tls',
          chain: certificates,
          protocol,
          refusedUs: wouldBeRefused || problem !== null,
        } as const
        return resolve(replied ? { ...result, replied } : result)
      }
      const routeFault = timedOut ? await (wire as Transport).routeFault?.() : null
      resolve(failedHandshake(routeFault ?? problem, timedOut, options.timeoutMs))
    })
  })
}

function failedHandshake(problem: Error | null, timedOut: boolean, timeoutMs: number): ServedChain {
  const code = systemErrorCode(problem)
  if (problem instanceof RelayError) return { state: 'unreachable', why: problem.message, cause: problem }
  if (timedOut) return { state: 'silent', why: `no answer to a TLS handshake within ${timeoutMs} ms` }
  if (code === 'ECONNREFUSED') return { state: 'closed', why: 'connection refused', cause: problem }
  if (code !== undefined && NETWORK_ERROR_CODE.test(code)) return { state: 'unreachable', why: code, cause: problem }
  return { state: 'plain', why: code ?? problem?.message.split('\n')[0] ?? 'the connection was closed' }
}

function readPeerChain(socket: TLSSocket): readonly X509Certificate[] {
  const chain: X509Certificate[] = []
  let peerCertificate = socket.getPeerCertificate(true)
  while (peerCertificate?.raw !== undefined) {
    const { raw } = peerCertificate
    // A self-signed certificate is its own issuer, so a repetition ends the chain.
    if (chain.some((certificate) => certificate.raw.equals(raw))) break
    chain.push(readCertificate(raw))
    peerCertificate = peerCertificate.issuerCertificate
  }
  return chain
}
