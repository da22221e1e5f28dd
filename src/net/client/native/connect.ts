/*
 * Connects the native client. The addon retries indefinitely, so the attempt races against the timeout and against
 * probes that detect closed ports and ports that require TLS.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { ZkopsError } from '../../../support/errors.ts'
import type { HostPort } from '../../../support/host-port.ts'
import { missingTls, noSession, refused } from '../connect-errors.ts'
import { probeConnectFailure } from '../resolve.ts'
import type { SessionOptions } from '../types.ts'
import type { NativeClient } from './load.ts'

/** A server logs a warning for each connection that sends nothing, so ports are probed only after this delay. */
const PROBE_AFTER_MS = 250

export async function connectNative(
  client: NativeClient,
  addresses: readonly HostPort[],
  sessionLoss: Promise<ZkopsError>,
  options: SessionOptions,
): Promise<void> {
  const attempt = new AbortController()
  const { connect, timeoutMs, signal = attempt.signal } = options
  try {
    const refusal = detectRefusal(addresses, options, attempt.signal)
    const connected = new Promise<void>((resolve) => client.on('connect', () => resolve()))
    client.init({})
    if (client.state === 0) throw new ZkopsError('server.unresolvable', `cannot connect to ${connect}`)
    const timeout = sleep(timeoutMs, undefined, { signal: AbortSignal.any([attempt.signal, signal]) })
    const error = await Promise.race([connected, sessionLoss, refusal, timeout.then(() => noSession(options))])
    if (error !== undefined) throw error
  } finally {
    attempt.abort()
  }
}

/** Resolves with an error if no address accepts connections, or TLS is required. The addon would retry indefinitely. */
async function detectRefusal(
  addresses: readonly HostPort[],
  { connect, timeoutMs }: SessionOptions,
  signal: AbortSignal,
): Promise<ZkopsError> {
  const why = await sleep(PROBE_AFTER_MS, undefined, { signal }).then(
    () => probeConnectFailure(addresses, timeoutMs),
    () => undefined,
  )
  if (why !== undefined) return refused(connect, why)

  const tlsError = await missingTls(addresses, { timeoutMs, routes: null }, signal).catch(() => null)
  if (tlsError !== null) return tlsError
  // Without a refusal this never settles, so that the connection or its timeout wins the race.
  return new Promise(() => {})
}
