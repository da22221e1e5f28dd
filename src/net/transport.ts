/*
 * Opens a TCP connection to a server: directly, or through the `exec` of its member (see `relay/`).
 *
 * Every connection is opened here, with the `Routes` that ensemble/routes.ts provides for the target. Code that times
 * out on a relayed connection calls `routeFault()` before it blames the server. For sessions, `withSession` does that.
 */
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { type ErrorCode, isCode, ZkopsError } from '../support/errors.ts'
import { type HostPort, unbracketed } from '../support/host-port.ts'
import { lookupOnce } from './lookup.ts'
import type { PlatformState } from './platform/model.ts'

/** The interface shared by sockets and relayed connections. It emits `connect`, and fails with system error codes. */
export interface Transport extends Duplex {
  readonly connecting: boolean
  readonly localPort?: number | undefined
  /** Relayed connections only: the time from the first byte sent to the last received, without the relay's delay. */
  readonly serverMs?: number
  /**
   * Relayed connections only. Closes the connection, and returns null if the relay confirms that everything that the
   * server sent had arrived. A timeout says something about the server only in that case.
   */
  routeFault?(): Promise<RelayError | null>
}

/** `request` sends one message and reads until the server closes. `probe` sends nothing. */
export type TransportUse = 'stream' | 'request' | 'probe'

/** The connection path to one member through its `exec`. */
export interface Route {
  /** True if the route is used because the member's name does not resolve, not because the inventory specifies it. */
  readonly isFallback: boolean
  /** The delay that the route adds to each round trip. It is 0 until the route first becomes ready. */
  readonly delayMs: number
  /** Waits until a connection can be opened immediately. Throws `RelayError` and `interrupted`. */
  ready(signal?: AbortSignal): Promise<void>
  /** Throws as `ready` does. */
  connect(port: number, use: TransportUse, signal?: AbortSignal): Promise<Transport>
}

/** The routes of one ensemble. Two ensembles can use the same host names, so this is never global. */
export interface Routes {
  /** Null for a direct connection. `id` lets the routes learn the host of a server that the inventory does not list. */
  to(address: HostPort, id?: number | null): Promise<Route | null>
  /** Routes that reach this one port through the `exec` of its member. Undefined if the member allows no relay. */
  withRelayTo(address: HostPort, id: number | null): Routes | undefined
  /** Asks for the state of the member's pod or container, if it has one. Throws `interrupted`. */
  platformState(address: HostPort, request: PlatformRequest): Promise<PlatformState | undefined>
}

export interface PlatformRequest {
  readonly id?: number | null
  /** The error of `exec`, if that is why the member does not respond. */
  readonly execError: string | undefined
  readonly signal: AbortSignal | undefined
}

export interface TransportOptions {
  readonly routes: Routes | null
  readonly signal?: AbortSignal | undefined
}

export const RELAY_HINT =
  'Check that the remote command, such as ssh, works for this member. The state of the server is unknown.'

export const relayMessage = (where: string, why: string): string =>
  `cannot connect to ${where} through its host: ${why}`

/** A failure of `exec`, which says nothing about the state of the server. */
export class RelayError extends ZkopsError {
  readonly where: string
  readonly why: string

  constructor(where: string, why: string, code: ErrorCode = 'server.refused', hint: string = RELAY_HINT) {
    super(code, relayMessage(where, why), { hint })
    this.where = where
    this.why = why
  }

  /** Explains another error. Its code is kept, because that tells whether a request may have reached the server. */
  inPlaceOf({ code }: ZkopsError): RelayError {
    return new RelayError(this.where, this.why, code)
  }

  explainedBy(platform: PlatformState | undefined): RelayError {
    return platform === undefined ? this : new RelayError(this.where, platform.reason, this.code, platform.remedy)
  }
}

/** The relay did not start, or did not deliver a response, within its time limit. */
export class RelayTimeoutError extends RelayError {}

export const isTimeout = (error: unknown): boolean =>
  error instanceof RelayTimeoutError || isCode(error, 'server.timeout')

/** Starts connecting. A relay starts first, so its startup counts against no timeout. Throws as `Route.ready` does. */
export async function openTransport(
  address: HostPort,
  use: TransportUse,
  options: TransportOptions,
): Promise<Transport> {
  const route = await options.routes?.to(address)
  if (route != null) return route.connect(address.port, use, options.signal)
  return connect({ host: unbracketed(address.host), port: address.port, lookup: lookupOnce })
}

/** Returns the `RelayError` instead of throwing it, for a probe that reports a failure as its result. */
export function tryTransport(...args: Parameters<typeof openTransport>): Promise<Transport | RelayError> {
  return openTransport(...args).catch((error) => (error instanceof RelayError ? error : Promise.reject(error)))
}
