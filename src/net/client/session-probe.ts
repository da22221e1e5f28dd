/*
 * Opens and closes a session. A quorum must commit a new session, and servers grant one before they
 * ask for a login. With local sessions it only shows that the server still serves.
 */

import type { Duplex } from 'node:stream'
import { requestFrame } from '../../formats/wire/frames.ts'
import { connectFrame, NEW_SESSION, readConnectReply } from '../../formats/wire/handshake.ts'
import { CLOSE_SESSION } from '../../formats/wire/requests.ts'
import { isCode } from '../../support/errors.ts'
import { converse, type Endpoint, type ExchangeOptions, StalledError } from '../exchange.ts'
import type { Transport } from '../transport.ts'
import { Connection } from './builtin/connection.ts'
import { saslLogin } from './builtin/login.ts'
import { serverIdOfSession } from './session-id.ts'
import { DEFAULT_SESSION_TIMEOUT_MS } from './settings.ts'
import type { SessionOptions } from './types.ts'

type ProbeOptions = ExchangeOptions & { readonly [key in 'sasl' | 'tls']?: SessionOptions[key] | undefined }

const MAX_REPLY_BYTES = 4096
const FRAME_LENGTH_BYTES = 4

/** A server that requires SASL logs an error unless a login precedes the close. `watch` sees the connected socket. */
function openAndClose(endpoint: Endpoint, options: ProbeOptions, watch: (socket: Duplex) => void): Promise<void> {
  const connect = connectFrame({ ...NEW_SESSION, timeoutMs: DEFAULT_SESSION_TIMEOUT_MS, readOnly: false })
  const close = requestFrame(1, CLOSE_SESSION)
  // With TLS settings, credentials never use plaintext.
  const sasl = options.tls != null && endpoint.tls == null ? null : options.sasl
  const start = async (socket: Duplex, transport: Transport): Promise<unknown> => {
    watch(socket)
    if (sasl == null) return socket.write(Buffer.concat([connect, close]))
    // This flag only selects the text of a socket error, which the probe discards.
    const secure = false
    const connection = new Connection(
      { socket, transport },
      { ...endpoint, name: endpoint.host },
      secure,
      MAX_REPLY_BYTES,
    )
    await Promise.allSettled([connection.roundTrip(connect).then(() => saslLogin(connection, sasl))])
    return connection.send(close)
  }
  const limits = { ...options, maxBytes: MAX_REPLY_BYTES }
  return converse(endpoint, 'a session request', limits, start, sasl ? 'stream' : 'request')
}

/** Returns the id of the server that granted the session, which is the highest byte of the session id. */
export async function probeSession(
  endpoint: Endpoint,
  options: ProbeOptions,
): Promise<number | 'timeout' | 'rejected'> {
  try {
    const chunks: Buffer[] = []
    await openAndClose(endpoint, options, (socket) => socket.on('data', (chunk) => chunks.push(chunk)))
    const { timeoutMs, sessionId } = readConnectReply(Buffer.concat(chunks).subarray(FRAME_LENGTH_BYTES))
    return timeoutMs > 0 ? serverIdOfSession(sessionId) : 'rejected'
  } catch (error) {
    options.signal?.throwIfAborted()
    return isCode(error, 'server.timeout') ? 'timeout' : 'rejected'
  }
}

/**
 * Measures how long the server takes to grant a session, or until it closes the connection or the timeout ends. The
 * time to connect is subtracted as an estimate of network latency. Undefined if the server cannot be reached.
 */
export async function timeSession(
  endpoint: Endpoint,
  options: ProbeOptions,
): Promise<{ readonly ms: number; readonly outcome: 'granted' | 'closed' | 'timeout' } | undefined> {
  const started = performance.now()
  const times: { sent?: number; replied?: number } = {}
  const end = await openAndClose(endpoint, options, (socket) => {
    times.sent = performance.now()
    socket.on('data', () => {
      times.replied ??= performance.now()
    })
  }).then(
    () => 'closed' as const,
    (error) => (error instanceof StalledError ? 'timeout' : undefined),
  )
  options.signal?.throwIfAborted()
  const { sent, replied } = times
  const outcome = replied === undefined ? end : 'granted'
  if (sent === undefined || outcome === undefined) return undefined
  const connectMs = sent - started
  const ms = (replied ?? performance.now()) - sent - connectMs
  return { ms: Math.max(0, ms), outcome }
}
