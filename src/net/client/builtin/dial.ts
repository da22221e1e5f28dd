/*
 * Finds a server that grants a new session. All servers are tried in rounds, with a growing pause in between, until the
 * timeout passes or each has failed in a way that a retry cannot fix.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { NEW_SESSION } from '../../../formats/wire/handshake.ts'
import { isCode, systemErrorCode, type ZkopsError } from '../../../support/errors.ts'
import { RelayError } from '../../transport.ts'
import { missingTls, noSession, refused } from '../connect-errors.ts'
import { type Address, parseEndpoints, resolveEndpoints } from '../resolve.ts'
import { DEFAULT_SESSION_TIMEOUT_MS } from '../settings.ts'
import type { SessionOptions } from '../types.ts'
import { firstToGrant } from './dial-round.ts'
import { type DialOptions, type GrantedSession, performHandshake } from './handshake.ts'

const FIRST_BACKOFF_MS = 50
const MAX_BACKOFF_MS = 1000

/** If every server fails with one of these, no further round is tried. */
const FINAL_ERROR_CODES = ['server.refused', 'server.tls', 'server.answer', 'server.closed']

/** The pause after a round in which no server answered. */
export const backoffMs = (round: number): number => Math.min(MAX_BACKOFF_MS, FIRST_BACKOFF_MS * 2 ** round)

/** Shuffles the addresses to spread clients across servers. Throws `usage`, `server.unresolvable`. */
export async function addressesFor({ connect, routes }: SessionOptions): Promise<readonly Address[]> {
  const addresses = await resolveEndpoints(parseEndpoints(connect), routes)
  const keyed = addresses.map((address) => ({ address, key: Math.random() }))
  return keyed.sort((a, b) => a.key - b.key).map(({ address }) => address)
}

/** Tries the servers until one grants a session. Throws as withSession does. */
export async function dialNew(addresses: readonly Address[], options: DialOptions): Promise<GrantedSession> {
  const { timeoutMs, tls } = options
  const controller = new AbortController()
  const signal = options.signal === undefined ? controller.signal : AbortSignal.any([controller.signal, options.signal])
  let readOnlyReason: string | undefined
  const timer = setTimeout(() => controller.abort(noSession(options, readOnlyReason)), timeoutMs)
  // A probe in the background ends the attempts early if it finds that the servers require TLS.
  const abortOnError = (error: ZkopsError | null): void => {
    if (error !== null) controller.abort(error)
  }
  if (tls == null) missingTls(addresses, options, signal).then(abortOnError, () => {})

  try {
    for (let round = 0; ; round++) {
      const outcome = await dialRound(addresses, round, options, signal)
      if ('granted' in outcome) return outcome
      signal.throwIfAborted()
      // A server that only closes the connection may be in an election, so it is tried again.
      if (outcome.length === addresses.length && outcome.every((error) => isCode(error, ...FINAL_ERROR_CODES))) {
        throw await finalError(outcome, addresses, options, signal)
      }
      readOnlyReason = outcome.find(({ code }) => code === 'server.not-read-only')?.message ?? readOnlyReason
      await sleep(backoffMs(round), undefined, { signal }).catch(() => signal.throwIfAborted())
    }
  } finally {
    clearTimeout(timer)
    controller.abort()
  }
}

function dialRound(
  addresses: readonly Address[],
  round: number,
  options: DialOptions,
  signal: AbortSignal,
): Promise<GrantedSession | readonly ZkopsError[]> {
  // A read-only server may be stale, so it is accepted only after a round without any other.
  const readOnly = options.readOnly === true && round > 0
  const request = { ...NEW_SESSION, timeoutMs: options.sessionTimeoutMs ?? DEFAULT_SESSION_TIMEOUT_MS, readOnly }
  return firstToGrant(addresses, options.timeoutMs, signal, (address, attempt) =>
    performHandshake(address, request, options, attempt),
  )
}

/** Selects the most informative of the servers' errors. */
async function finalError(
  errors: readonly ZkopsError[],
  addresses: readonly Address[],
  options: DialOptions,
  signal: AbortSignal,
): Promise<ZkopsError> {
  const { connect, tls } = options
  const error = errors.find(({ code }) => code !== 'server.refused')
  if (error === undefined) {
    const failedRelay = errors.find((failure) => failure instanceof RelayError)
    if (failedRelay !== undefined) return failedRelay
    const cause = errors[0]!.cause as Error
    return refused(connect, systemErrorCode(cause) ?? cause.message)
  }
  if (tls != null) return error
  // The invalid response may have been a TLS alert.
  const probeDelayMs = 0
  return (await missingTls(addresses, options, signal, probeDelayMs).catch(() => null)) ?? error
}
