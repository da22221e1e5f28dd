/* Finds a server that grants a new session, or that resumes an existing one. */

import { setTimeout as sleep } from 'node:timers/promises'
import { FormatError } from '../../../formats/errors.ts'
import { REPLY_HEADER_BYTES, replyHeader, requestFrame } from '../../../formats/wire/frames.ts'
import { connectFrame, type Handshake, NEW_SESSION, readConnectReply } from '../../../formats/wire/handshake.ts'
import { CLOSE_SESSION } from '../../../formats/wire/requests.ts'
import { isCode, isKind, systemErrorCode, ZkopsError } from '../../../support/errors.ts'
import { hostPort } from '../../../support/host-port.ts'
import { onAbort } from '../../../support/on-abort.ts'
import { RelayError } from '../../transport.ts'
import { missingTls, noSession, refused } from '../connect-errors.ts'
import { type Address, parseEndpoints, resolveEndpoints } from '../resolve.ts'
import { DEFAULT_SESSION_TIMEOUT_MS } from '../settings.ts'
import type { SessionOptions } from '../types.ts'
import { type Connection, connectTo } from './connection.ts'

export interface DialOptions extends SessionOptions {
  readonly replyLimit: number
}

export interface GrantedSession {
  readonly connection: Connection
  readonly granted: Handshake
}

/** The next server is also tried if the previous one has not answered after this time. */
const HEDGE_MS = 1000
const FIRST_BACKOFF_MS = 50
const MAX_BACKOFF_MS = 1000

const NOT_READ_ONLY = -119
/** If every server fails with one of these, no further round is tried. */
const FINAL_ERROR_CODES = ['server.refused', 'server.tls', 'server.answer', 'server.closed']

export const CLOSE_XID = 2 ** 31 - 1
export const CLOSE_FRAME = requestFrame(CLOSE_XID, CLOSE_SESSION)

/** Closes the session and its connection without waiting for a reply. */
export function abandonSession(connection: Connection, why: string): void {
  connection.send(CLOSE_FRAME)
  connection.end(connection.lost(why))
}

/** The pause after a round in which no server answered. */
export const backoffMs = (round: number): number => Math.min(MAX_BACKOFF_MS, FIRST_BACKOFF_MS * 2 ** round)

/** Shuffles the addresses to spread clients across servers. Throws `usage`, `server.unresolvable`. */
export async function addressesFor({ connect, routes }: SessionOptions): Promise<readonly Address[]> {
  const addresses = await resolveEndpoints(parseEndpoints(connect), routes)
  const keyed = addresses.map((address) => ({ address, key: Math.random() }))
  return keyed.sort((a, b) => a.key - b.key).map(({ address }) => address)
}

/** Connects and exchanges the first frames. Throws `server.*`, also when the signal fires, and `input.tls`. */
export async function performHandshake(
  address: Address,
  request: Handshake & { readonly lastZxid?: bigint },
  { tls = null, replyLimit, routes, routeLog }: DialOptions,
  signal: AbortSignal,
): Promise<GrantedSession> {
  const connection = await connectTo(address, { tls, replyLimit, routes, signal }).catch((error) => {
    // The signal is the time limit of this attempt. The route log records whether a relay was at fault, and not the
    // server.
    const isLate = isCode(error, 'interrupted')
    const fault = isLate ? new RelayError(hostPort(address), 'no relay was ready in time') : error
    routeLog?.attempted(async () => (fault instanceof RelayError ? fault : null))
    throw isLate ? new ZkopsError('server.timeout', `${hostPort(address)} did not answer`) : error
  })
  routeLog?.attempted(connection.fault)

  const isNewSession = request.sessionId === NEW_SESSION.sessionId
  const abandon = (): void => {
    // The server may still grant the session, which would then remain open until it expires.
    if (isNewSession) connection.send(CLOSE_FRAME)
    connection.end(new ZkopsError('server.timeout', `${connection.where} did not answer`))
  }
  onAbort(signal, abandon)
  try {
    const reply = connection.roundTrip(connectFrame(request, request.lastZxid))
    if (signal.aborted) abandon()
    const frame = await reply
    if (frame.length === REPLY_HEADER_BYTES && replyHeader(frame).error === NOT_READ_ONLY) {
      // Newer releases answer with an error header in place of a session.
      const message = `${connection.where} is in read-only mode, and needs localSessionsEnabled=true for that`
      throw new ZkopsError('server.not-read-only', message)
    }
    const granted = readConnectReply(frame)
    // ClickHouse Keeper cannot resume a session, and grants a new one instead.
    const isReplaced = !isNewSession && granted.sessionId !== request.sessionId && !granted.readOnly
    const isGranted = granted.timeoutMs > 0
    if (isGranted && !isReplaced) {
      routeLog?.accepted(connection.fault)
      return { connection, granted }
    }
    if (isGranted) connection.send(CLOSE_FRAME)
    if (isNewSession) throw new ZkopsError('server.closed', `${connection.where} did not grant a session`)
    throw new ZkopsError('server.session-expired', `the session expired before ${connection.where} could resume it`, {
      hint: 'Check the network and the ensemble, and retry.',
    })
  } catch (error) {
    const failure = error instanceof FormatError ? connection.invalid(error) : (error as ZkopsError)
    connection.end(failure)
    throw failure
  } finally {
    signal.removeEventListener('abort', abandon)
  }
}

/** Tries the servers until one grants a session. Throws as withSession does. */
export async function dialNew(addresses: readonly Address[], options: DialOptions): Promise<GrantedSession> {
  const { timeoutMs, tls } = options
  const controller = new AbortController()
  const signal = options.signal === undefined ? controller.signal : AbortSignal.any([controller.signal, options.signal])
  let readOnlyReason: string | undefined
  const timer = setTimeout(() => controller.abort(noSession(options, readOnlyReason)), timeoutMs)
  // A probe in the background ends the attempts early if it finds that the servers require TLS.
  if (tls == null) {
    missingTls(addresses, options, signal).then(
      (error) => {
        if (error !== null) controller.abort(error)
      },
      () => {},
    )
  }
  try {
    for (let round = 0; ; round++) {
      // A read-only server may be stale, so it is accepted only after a round without any other.
      const readOnly = options.readOnly === true && round > 0
      const request = { ...NEW_SESSION, timeoutMs: options.sessionTimeoutMs ?? DEFAULT_SESSION_TIMEOUT_MS, readOnly }
      const outcome = await firstToGrant(addresses, timeoutMs, signal, (address, attempt) =>
        performHandshake(address, request, options, attempt),
      )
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

/**
 * Starts the attempts in sequence without cancelling slow ones, so that a frozen server costs little and an
 * overloaded one still succeeds. Returns the errors if all fail. If some server has closed the connection, the round
 * waits only half of the timeout for the unresponsive ones.
 */
function firstToGrant(
  addresses: readonly Address[],
  timeoutMs: number,
  signal: AbortSignal,
  attempt: (address: Address, signal: AbortSignal) => Promise<GrantedSession>,
): Promise<GrantedSession | readonly ZkopsError[]> {
  const controller = new AbortController()
  const roundSignal = AbortSignal.any([signal, controller.signal])
  const errors: ZkopsError[] = []
  let startedCount = 0
  let hedgeTimer: NodeJS.Timeout | undefined
  let graceTimer: NodeJS.Timeout | undefined
  return new Promise<GrantedSession | readonly ZkopsError[]>((resolve, reject) => {
    const onSuccess = (handshake: GrantedSession): void => {
      if (controller.signal.aborted) return abandonSession(handshake.connection, 'another server answered first')
      controller.abort()
      resolve(handshake)
    }
    const onFailure = (error: unknown): void => {
      if (!isKind(error, 'server')) return reject(error)
      errors.push(error)
      if (errors.length === addresses.length || signal.aborted) return resolve(errors)
      // That server may be about to serve again, so it must be retried even while another has not responded.
      if (isCode(error, 'server.connection-loss') && !roundSignal.aborted) {
        graceTimer ??= setTimeout(resolve, timeoutMs / 2, errors)
      }
      startNextAttempt()
    }
    const startNextAttempt = (): void => {
      clearTimeout(hedgeTimer)
      if (roundSignal.aborted || startedCount === addresses.length) return
      attempt(addresses[startedCount++]!, roundSignal).then(onSuccess, onFailure)
      // All attempts start within the first half of the timeout.
      hedgeTimer = setTimeout(startNextAttempt, Math.min(HEDGE_MS, timeoutMs / (2 * addresses.length)))
    }
    if (signal.aborted) resolve(errors)
    startNextAttempt()
  }).finally(() => {
    clearTimeout(hedgeTimer)
    clearTimeout(graceTimer)
    controller.abort()
  })
}
