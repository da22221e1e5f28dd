/*
 * Opens a session with the native client, which supports neither TLS nor SASL. This works around the addon's faults:
 *
 * - Names are resolved here. The addon's resolver blocks the event loop, and silently ends the process on failure.
 * - Connecting and every operation have a deadline. The addon retries and waits indefinitely.
 * - Codes become typed errors. The addon's messages may contain znode data.
 * - A version is always passed. The addon's default is 0.
 * - Every watcher is a separate function. A shared one ends the process.
 */

import { setImmediate as turn } from 'node:timers/promises'
import { ZkopsError } from '../../../support/errors.ts'
import { errorCodeOf } from '../errors.ts'
import { parseEndpoints, resolveEndpoints } from '../resolve.ts'
import { DEFAULT_SESSION_TIMEOUT_MS } from '../settings.ts'
import type { OpenSession, SessionOptions } from '../types.ts'
import { companionOf } from './companion.ts'
import { connectNative } from './connect.ts'
import { loadNativeClient, type NativeClient } from './load.ts'
import { operationsOf, type Run } from './operations.ts'
import { createRunner } from './runner.ts'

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
  const { run, removeAbortListener } = createRunner(client, sessionLoss, options)
  const companion = companionOf(options, () => run('sync', '/', (native) => native.sync('/')))
  const close = async (): Promise<void> => {
    removeAbortListener()
    await companion.close()
    // Inside an addon callback, close() is deferred, so a process that exits there would leave its session open.
    await turn()
    client.close()
  }

  try {
    await connectNative(client, addresses, sessionLoss, options)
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

function authenticate(run: Run, { scheme, credentials }: { scheme: string; credentials: string }): Promise<void> {
  return run('authenticate with scheme', scheme, (client) => {
    return new Promise<void>((resolve, reject) => {
      client.add_auth(scheme, credentials, (code) => (code === 0 ? resolve() : reject(new Error(String(code)))))
    })
  })
}
