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

/**
 * After a failed login, the addon closes the session with a state that differs from the server's error code, so the
 * state is translated. For an expired session the two numbers are equal.
 */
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

  const sessionLoss = waitForSessionLoss(client, options)
  const { run, end: removeAbortListener } = createRunner(client, sessionLoss, options)
  const companion = companionOf(options, () => run('sync', '/', (native) => native.sync('/')))
  const close = async (): Promise<void> => {
    removeAbortListener()
    await companion.close()
    // Inside an addon callback, close() is deferred, so a process that exits there would leave its session open.
    await turn()
    client.close()
  }

  const controller = new AbortController()
  try {
    const failure = Promise.race([sessionLoss, detectRefusal(addresses, options, controller.signal)])
    await waitUntilConnected(client, failure, options, controller.signal).finally(() => controller.abort())
    if (options.auth != null) await authenticate(run, options.auth)
    reportConnectionChanges(client, options)
    return { session: operationsOf({ client, run, lost: sessionLoss, companion }), close }
  } catch (error) {
    await close()
    throw error
  }
}

function reportConnectionChanges(client: NativeClient, { connect, onConnection }: SessionOptions): void {
  let isConnected = true
  client.on('connecting', () => {
    if (isConnected) onConnection?.({ type: 'lost', message: `the connection to ${connect} was lost` })
    isConnected = false
  })
  client.on('connect', () => {
    if (!isConnected) onConnection?.({ type: 'restored', server: connect, readOnly: false, announced: true })
    isConnected = true
  })
}

/** A server logs a warning for each connection that sends nothing, so ports are probed only after this delay. */
const PROBE_AFTER_MS = 250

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

/** Resolves with the cause if the session ends without being closed by the caller. */
function waitForSessionLoss(client: NativeClient, { connect }: SessionOptions): Promise<ZkopsError> {
  return new Promise((resolve) => {
    client.on('close', (_client, code) => {
      // Code 0 is an ordinary close by the caller.
      if (code === 0) return
      const isAuthFailure = code === AUTH_FAILED_STATE
      const errorCode = errorCodeOf(isAuthFailure ? AUTH_FAILED_ERROR : Number(code))
      const description = isAuthFailure ? 'rejected the credentials' : 'closed the session'
      resolve(new ZkopsError(errorCode, `${connect} ${description} (code ${code})`))
    })
  })
}

/** Starts connecting, and throws if `failure` or the timeout comes first. `attemptEnded` cancels the timer. */
async function waitUntilConnected(
  client: NativeClient,
  failure: Promise<ZkopsError>,
  options: SessionOptions,
  attemptEnded: AbortSignal,
): Promise<void> {
  const { connect, timeoutMs, signal = attemptEnded } = options
  const connected = new Promise<void>((resolve) => client.on('connect', () => resolve()))
  client.init({})
  if (client.state === 0) throw new ZkopsError('server.unresolvable', `cannot connect to ${connect}`)
  const timeout = sleep(timeoutMs, undefined, { signal: AbortSignal.any([attemptEnded, signal]) })
  const error = await Promise.race([connected, failure, timeout.then(() => noSession(options))])
  if (error !== undefined) throw error
}

/** Creates `run`, which gives each operation a deadline. A lost session or an abort rejects all pending operations. */
function createRunner(client: NativeClient, sessionLoss: Promise<ZkopsError>, options: SessionOptions) {
  const { timeoutMs, signal } = options
  const pendingOperations = new Set<(error: unknown) => void>()
  /** Set once the session is unusable. Later operations are rejected with its error. */
  let termination: { readonly error: unknown } | undefined
  const rejectAll = (error: unknown) => {
    termination ??= { error }
    for (const rejectOperation of pendingOperations) rejectOperation(error)
  }
  const abort = () => rejectAll(signal!.reason)
  sessionLoss.then(rejectAll)
  onAbort(signal, abort)

  const run: Run = (what, path, operation) =>
    new Promise((resolve, reject) => {
      if (termination !== undefined) return reject(termination.error)
      const timer = setTimeout(() => rejectOperation(noAnswer(what, path, options)), timeoutMs)
      const settle = <T>(finish: (outcome: T) => void, outcome: T): void => {
        clearTimeout(timer)
        pendingOperations.delete(rejectOperation)
        finish(outcome)
      }
      const rejectOperation = (error: unknown): void => settle(reject, error)
      pendingOperations.add(rejectOperation)
      operation(client).then(
        (value) => settle(resolve, value),
        (thrown) => {
          const error = thrown instanceof ZkopsError ? thrown : serverError(thrown, what, path)
          // The server closes the session after this error, so later operations would report only a lost connection.
          if (error.code === 'server.session-closed-require-sasl') rejectAll(error)
          rejectOperation(error)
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
