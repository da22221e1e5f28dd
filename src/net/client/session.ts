/*
 * Opens a session with the built-in client, or with the native one on request.
 *
 * No npm client offers TLS, SASL and multiRead, so the protocol is implemented here, on formats/wire.
 *
 * Reads are retried in two places. The client repeats a throttled read within a shrinking window, and splits refused
 * batches. change/znodes/recovering-session.ts repeats a read after any error that `isTransient` accepts, and waits
 * for a server in between.
 *
 * A server drops the connection when it gets an unknown request type. The first request of each newer type is
 * therefore sent alone, and its answer decides whether fallbacks.ts is used.
 */

import { isCode, ZkopsError } from '../../support/errors.ts'
import type { HostPort } from '../../support/host-port.ts'
import { allowLookupTime } from '../lookup.ts'
import { RelayError, type Route } from '../transport.ts'
import { openBuiltin } from './builtin/operations.ts'
import { chrooted } from './chroot.ts'
import { loadNativeClient } from './native/load.ts'
import { parseEndpoints } from './resolve.ts'
import { RouteLog } from './route-log.ts'
import { clientSettings } from './settings.ts'
import type { ClientName, Session, SessionOptions } from './types.ts'

export type * from './types.ts'

/** Splits a connect string at its first slash, and drops a trailing slash from the chroot. */
const ADDRESSES_AND_CHROOT = /^([^/]*)(.*?)\/?$/s

/**
 * Opens a session, passes it to `work`, and always closes it, because an open session keeps its ephemeral znodes until
 * it times out. Throws `server.*`, `input.tls`, `usage`, and the errors of chooseClient.
 */
export async function withSession<T>(options: SessionOptions, work: (session: Session) => Promise<T>): Promise<T> {
  allowLookupTime(options.timeoutMs)
  const [, connect = '', chroot = ''] = ADDRESSES_AND_CHROOT.exec(options.connect)!
  const endpoints = parseEndpoints(connect)
  // An endpoint has a route if it is reached through a relay, and null if it is reached directly.
  const routes = await Promise.all(endpoints.map((endpoint) => options.routes?.to(endpoint) ?? null))
  const isRelayed = routes.some((route) => route !== null)
  const clientName = options.client ?? (await chooseClient({ ...options, isRelayed }, 'builtin'))

  const hasOnlyRelays = routes.every((route) => route !== null)
  if (hasOnlyRelays) await requireRelay(routes, endpoints[0]!, options)
  options.signal?.throwIfAborted()

  const open = clientName === 'native' ? (await import('./native/session.ts')).openNative : openBuiltin
  const { routeLog = new RouteLog() } = options
  try {
    const { session, close } = await open({ ...options, connect, routeLog })
    try {
      return await work(chroot === '' ? session : chrooted(session, chroot))
    } finally {
      await close()
    }
  } catch (error) {
    throw isRelayed ? await routeLog.explain(error) : error
  }
}

/** If no relay starts, the error includes the state of the first endpoint's pod or container. */
async function requireRelay(
  relays: readonly Route[],
  firstEndpoint: HostPort,
  { routes, signal }: SessionOptions,
): Promise<void> {
  try {
    await waitForFirstRelay(relays, signal)
  } catch (error) {
    if (!(error instanceof RelayError)) throw error
    throw error.explainedBy(await routes!.platformState(firstEndpoint, { execError: error.why, signal }))
  }
}

/** Waits for the first relay to be ready, so that its startup time does not count against the session's timeout. */
async function waitForFirstRelay(routes: readonly Route[], signal: AbortSignal | undefined): Promise<void> {
  const controller = new AbortController()
  const combinedSignal = signal === undefined ? controller.signal : AbortSignal.any([controller.signal, signal])
  await Promise.any(routes.map((route) => route.ready(combinedSignal)))
    .catch((error: AggregateError) => Promise.reject(error.errors[0]))
    .finally(() => controller.abort())
}

type ConnectionNeeds = Pick<SessionOptions, 'tls' | 'sasl' | 'auth'> & { readonly isRelayed: boolean }

function missingNativeFeature({ tls, sasl, auth, isRelayed }: ConnectionNeeds): string | undefined {
  if (tls != null) return 'TLS'
  if (sasl != null || auth?.scheme === 'sasl') return 'SASL'
  return isRelayed ? 'connections through the host' : undefined
}

/**
 * Returns the client that ZKOPS_CLIENT names, or else the preferred one if it can make this connection. If the native
 * client is forced, throws `usage` for a connection that it does not support and `environment.native-client` if it is
 * not installed.
 */
export async function chooseClient(needs: ConnectionNeeds, preferred: ClientName): Promise<ClientName> {
  // `forced` is the value of ZKOPS_CLIENT. If it is undefined, the built-in client is the fallback.
  const { forced } = clientSettings()
  if ((forced ?? preferred) === 'builtin') return 'builtin'
  const unsupportedFeature = missingNativeFeature(needs)
  if (unsupportedFeature !== undefined) {
    if (forced === undefined) return 'builtin'
    throw new ZkopsError(
      'usage',
      `cannot use ZKOPS_CLIENT=native: the native client does not support ${unsupportedFeature}`,
      {
        hint: 'Unset ZKOPS_CLIENT to use the built-in client.',
      },
    )
  }

  try {
    await loadNativeClient()
    return 'native'
  } catch (error) {
    if (forced === undefined && isCode(error, 'environment.native-client')) return 'builtin'
    throw error
  }
}
