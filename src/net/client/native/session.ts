/*
 * Opens a session with the native client, which supports neither TLS nor SASL. This works around the addon's faults:
 *
 * - Names are resolved here. The addon's resolver blocks the event loop, and silently ends the process on failure.
 * - Connecting and every operation have a deadline. The addon retries and waits indefinitely.
 * - Codes become typed errors. The addon's messages may contain znode data.
 * - A version is always passed. The addon's default is 0.
 * - Every watcher is a separate function. A shared one ends the process.
 */

import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises'
import { ZkopsError } from '../../../support/errors.ts'
import type { HostPort } from '../../../support/host-port.ts'
import { onAbort } from '../../../support/on-abort.ts'
import { missingTls, noSession, refused } from '../connect-errors.ts'
import { errorCodeOf, noAnswer, serverError } from '../errors.ts'
import { parseEndpoints, probeConnectFailure, resolveEndpoints } from '../resolve.ts'
import { DEFAULT_SESSION_TIMEOUT_MS } from '../settings.ts'
import type { OpenSession, SessionOptions } from '../types.ts'
import { companionOf } from './companion.ts'
import { loadNativeClient, type NativeClient } from './load.ts'
import { operationsOf, type Run } from './operations.ts'

/** The addon closes a session with a state of its own. That of an expired session equals the server's error code. */
const AUTH_FAILED_STATE = -113
const AUTH_FAILED_ERROR = -115

/** Throws as withSession does. */
export async function openNative(options: SessionOptions): Promise<OpenSession> {
  if (options.tls != null || options.sasl != null) {
    throw new ZkopsError('usage', 'the native client supports neither TLS nor SASL')
  }
  const Client = await loadNativeClient()
  const addresses = await resolveEndpoints(parseEndpoints(options.connect), null)
  const client = new Client({
    // The addon accepts IPv6 addresses only without brackets.
    connect: addresses.map(({ host, port }) => `${host}:${port}`).join(','),
    timeout: options.sessionTimeoutMs ?? DEFAULT_SESSION_TIMEOUT_MS,
    host_order_deterministic: false,
    // By default the addon closes the session when a reply takes more than ten reads. Deadlines bound the wait instead.
    response_counter_limit: 2 ** 31 - 1,
    // debug_level stays unset, because any level makes the addon print to stdout.
  })
  const lost = waitForSessionLoss(client, options)
  const { run, end } = runner(client, lost, options)
  const companion = companionOf(options, () => run('sync', '/', (native) => native.sync('/')))
  const close = async (): Promise<void> => {
    end()
    await companion.close()
    // Inside an addon callback, close() is deferred, so a process that exits there would leave its session open.
    await turn()
    client.close()
  }
  const controller = new AbortController()
  try {
    const failure = Promise.race([lost, detectRefusal(addresses, options, controller.signal)])
    await waitUntilConnected(client, failure, options, controller.signal).finally(() => controller.abort())
    if (options.auth != null) await authenticate(run, options.auth)
    reportConnection(client, options)
    return { session: operationsOf({ client, run, lost, companion }), close }
  } catch (error) {
    await close()
    throw error
  }
}

function reportConnection(client: NativeClient, { connect, onConnection }: SessionOptions): void {
  let connected = true
  client.on('connecting', () => {
    if (connected) onConnection?.({ type: 'lost', message: `the connection to ${connect} was lost` })
    connected = false
  })
  client.on('connect', () => {
    if (!connected) onConnection?.({ type: 'restored', server: connect, readOnly: false, announced: true })
    connected = true
  })
}

/** A server logs a warning for each connection that sends nothing, so ports are probed only after this delay. */
const PROBE_AFTER_MS = 250

/** Resolves if no address accepts connections, in which case the addon would retry indefinitely. */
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

/** Resolves with the cause if the session ends without being closed by the caller. */
function waitForSessionLoss(client: NativeClient, { connect }: SessionOptions): Promise<ZkopsError> {
  return new Promise((resolve) => {
    client.on('close', (_client, code) => {
      if (code === 0) return
      const isAuthFailure = code === AUTH_FAILED_STATE
      const errorCode = errorCodeOf(isAuthFailure ? AUTH_FAILED_ERROR : Number(code))
      const description = isAuthFailure ? 'rejected the credentials' : 'closed the session'
      resolve(new ZkopsError(errorCode, `${connect} ${description} (code ${code})`))
    })
  })
}

async function waitUntilConnected(
  client: NativeClient,
  failure: Promise<ZkopsError>,
  options: SessionOptions,
  done: AbortSignal,
): Promise<void> {
  const { connect, timeoutMs, signal = done } = options
  const connected = new Promise<void>((resolve) => client.on('connect', () => resolve()))
  client.init({})
  if (client.state === 0) throw new ZkopsError('server.unresolvable', `cannot connect to ${connect}`)
  const timeout = sleep(timeoutMs, undefined, { signal: AbortSignal.any([done, signal]) })
  const error = await Promise.race([connected, failure, timeout.then(() => noSession(options))])
  if (error !== undefined) throw error
}

/** Tracks concurrent operations, so that a lost session or an abort rejects all that are pending. */
function runner(client: NativeClient, lost: Promise<ZkopsError>, options: SessionOptions) {
  const { timeoutMs, signal } = options
  const pendingOperations = new Set<(error: unknown) => void>()
  let ended: { readonly error: unknown } | undefined
  const endAll = (error: unknown) => {
    ended ??= { error }
    for (const stop of pendingOperations) stop(error)
  }
  const abort = () => endAll(signal!.reason)
  lost.then(endAll)
  onAbort(signal, abort)
  const run: Run = (what, path, operation) =>
    new Promise((resolve, reject) => {
      if (ended !== undefined) return reject(ended.error)
      const timer = setTimeout(() => stop(noAnswer(what, path, options)), timeoutMs)
      const settle = <T>(finish: (outcome: T) => void, outcome: T): void => {
        clearTimeout(timer)
        pendingOperations.delete(stop)
        finish(outcome)
      }
      const stop = (error: unknown): void => settle(reject, error)
      pendingOperations.add(stop)
      operation(client).then(
        (value) => settle(resolve, value),
        (thrown) => {
          const error = thrown instanceof ZkopsError ? thrown : serverError(thrown, what, path)
          // The server closes the session after this error, so later operations would report only a lost connection.
          if (error.code === 'server.session-closed-require-sasl') endAll(error)
          stop(error)
        },
      )
    })
  return { run, end: () => signal?.removeEventListener('abort', abort) }
}

function authenticate(run: Run, { scheme, credentials }: { scheme: string; credentials: string }): Promise<void> {
  return run('authenticate with scheme', scheme, (client) => {
    return new Promise<void>((resolve, reject) => {
      client.add_auth(scheme, credentials, (code) => (code === 0 ? resolve() : reject(new Error(String(code)))))
    })
  })
}
