/*
 * Checks whether a TCP port accepts connections, without sending data. The connection is closed at once, because a
 * server without quorum SASL reads from each connection to its election port before it accepts the next. The close is
 * orderly (FIN), like that of a peer that abandons its attempt.
 */
import { connect } from 'node:net'
import { systemErrorCode } from '../support/errors.ts'
import { unbracketed } from '../support/host-port.ts'
import { onAbort } from '../support/on-abort.ts'
import { withTimeout } from '../support/with-timeout.ts'
import { addressesOf } from './lookup.ts'
import { RelayError, type Routes, type Transport, tryTransport } from './transport.ts'

/**
 * `refused`: the host or a firewall reports that nothing listens. `timeout`: no response, because a firewall drops
 * packets or the host is absent. `unreachable`: a router, a firewall or the local host reports that there is no route.
 */
export type ReachOutcome = 'open' | 'refused' | 'timeout' | 'unreachable' | 'unresolved' | 'failed'

export interface Reach {
  readonly outcome: ReachOutcome
  /** @description Duration of the handshake; null for links tested from members. */
  readonly ms: number | null
  /** The error as reported on the host that tested the port. */
  readonly detail: string | null
}

export interface ReachOptions {
  readonly timeoutMs: number
  readonly signal: AbortSignal
  readonly routes: Routes | null
}

/** Tries only the first address of the name, as a server does. */
export async function reach(host: string, port: number, options: ReachOptions): Promise<Reach> {
  if ((await options.routes?.to({ host, port })) != null) {
    const socket = await tryTransport({ host, port }, 'probe', options)
    if (socket instanceof RelayError) return { outcome: 'failed', ms: null, detail: socket.message }
    return waitForConnect(socket, options.timeoutMs, options.signal)
  }
  const started = performance.now()
  const addresses = await resolveName(host, options.timeoutMs)
  if (addresses === 'timeout') return { outcome: 'timeout', ms: null, detail: `the lookup of ${host} timed out` }
  const [first] = addresses
  if (first === undefined) return { outcome: 'unresolved', ms: null, detail: null }
  const leftMs = Math.max(1, options.timeoutMs - (performance.now() - started))
  return waitForConnect(connect({ host: first, port }), leftMs, options.signal)
}

/** Closes the socket as soon as the outcome is known. */
export function waitForConnect(socket: Transport, timeoutMs: number, signal?: AbortSignal): Promise<Reach> {
  return new Promise((resolve) => {
    const started = performance.now()
    const end = (outcome: ReachOutcome, detail: string | null = null) => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', abort)
      socket.destroy()
      resolve({ outcome, ms: outcome === 'open' ? Math.round(performance.now() - started) : null, detail })
    }
    const abort = () => end('failed', 'interrupted')
    const isRelayed = socket.routeFault !== undefined
    const timer = setTimeout(() => (isRelayed ? end('failed', 'exec did not respond') : end('timeout')), timeoutMs)
    onAbort(signal, abort)
    socket.on('connect', () => end('open'))
    socket.on('error', (error) => {
      const code = systemErrorCode(error) ?? error.message
      end(OUTCOMES[code] ?? 'failed', code)
    })
  })
}

const OUTCOMES: Readonly<Record<string, ReachOutcome>> = {
  ECONNREFUSED: 'refused',
  ETIMEDOUT: 'timeout',
  EHOSTUNREACH: 'unreachable',
  EHOSTDOWN: 'unreachable',
  ENETUNREACH: 'unreachable',
  EACCES: 'unreachable',
  EPERM: 'unreachable',
}

/** Returns all addresses with IPv4 first, which is Java's order. The list is empty for an unknown name. */
export async function resolveName(host: string, timeoutMs: number): Promise<readonly string[] | 'timeout'> {
  const found = addressesOf(unbracketed(host)).then(
    (all) => all.toSorted((a, b) => a.family - b.family).map(({ address }) => address),
    () => [],
  )
  return (await withTimeout(found, timeoutMs)) ?? 'timeout'
}
