/*
 * Checks whether an election port accepts plaintext, by sending five bytes. A TLS-only server closes the connection at
 * once. Any other waits for the rest of the eight bytes that start a plaintext connection, and continues once the
 * connection is closed (QuorumCnxManager.handleConnection, UnifiedServerSocket).
 */

import { interrupted } from '../support/errors.ts'
import { onAbort } from '../support/on-abort.ts'
import type { Endpoint, ExchangeOptions } from './exchange.ts'
import { RelayError, tryTransport } from './transport.ts'

const PROBE_BYTES = Buffer.alloc(5, 0xff)

/** Returns null if the port is unreachable. A connection that stays open for `timeoutMs` counts as accepted. */
export async function acceptsPlaintext(endpoint: Endpoint, options: ExchangeOptions): Promise<boolean | null> {
  const { timeoutMs, signal } = options
  const socket = await tryTransport(endpoint, 'stream', options)
  if (socket instanceof RelayError) return null
  const { promise: outcome, resolve, reject } = Promise.withResolvers<boolean | null>()
  let connected = false
  using timer = setTimeout(async () => {
    const isServerWaiting = connected && !(await socket.routeFault?.())
    resolve(isServerWaiting ? true : null)
  }, timeoutMs)
  using _listener = onAbort(signal, () => reject(interrupted()))
  if (signal?.aborted) reject(interrupted())
  socket.once('connect', () => {
    connected = true
    timer.refresh()
    socket.write(PROBE_BYTES)
  })
  // Any response would be a TLS alert.
  socket.once('data', () => resolve(false))
  socket.once('end', () => resolve(false))
  socket.once('error', (error) => resolve(connected && !(error instanceof RelayError) ? false : null))
  return await outcome.finally(() => socket.destroy())
}
