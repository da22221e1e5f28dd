/* A session across connections, as in ClientCnxn: heartbeats, reconnection with login and watches, expiry and closing. */

import { setTimeout as sleep } from 'node:timers/promises'
import { replyHeader, XID } from '../../../formats/wire/frames.ts'
import { type Handshake, NEW_SESSION } from '../../../formats/wire/handshake.ts'
import { isCode, isKind, ZkopsError } from '../../../support/errors.ts'
import { hostPort } from '../../../support/host-port.ts'
import { onAbort } from '../../../support/on-abort.ts'
import { withTimeout } from '../../../support/with-timeout.ts'
import { isTransient } from '../errors.ts'
import type { Address } from '../resolve.ts'
import { isLoginFailure } from '../sasl/errors.ts'
import type { Connection } from './connection.ts'
import { addressesFor, backoffMs } from './dial.ts'
import { dialAndLogIn, isInterruptedLogin, MAX_INTERRUPTED_LOGINS } from './dial-login.ts'
import {
  abandonSession,
  CLOSE_FRAME,
  CLOSE_XID,
  type DialOptions,
  type GrantedSession,
  performHandshake,
} from './handshake.ts'
import { startHeartbeat } from './heartbeat.ts'
import { logIn, sendExclusive } from './login.ts'
import { RequestQueue } from './queue.ts'
import { Watches } from './watches.ts'

const SESSION_EXPIRED = -112
const LOGIN_REQUIRED = -124
/** How long to wait for the server to confirm the end of the session. */
const CLOSE_MS = { responsive: 2000, stalled: 100 } as const
/** A shorter-lived connection counts as a failed attempt, so that the backoff increases. */
const STABLE_MS = 1000
const MIN_ATTEMPT_MS = 1000

/** The connections whose sessions must be closed if the process exits early, for example on a closed pipe. */
const attachedConnections = new Set<Connection>()
process.once('exit', () => {
  for (const connection of attachedConnections) connection.send(CLOSE_FRAME)
})

export class Client {
  readonly queue: RequestQueue
  readonly watches = new Watches()
  readonly lost: Promise<ZkopsError>
  granted: Handshake
  readonly #options: DialOptions
  /** Fires when the session has ended. */
  readonly #sessionEnd = new AbortController()
  #addresses: readonly Address[]
  #connection: Connection | undefined
  #heartbeat: NodeJS.Timeout | undefined
  #lastZxid = 0n
  /** False if the next connection needs a new session: this one expired, or exists only on a read-only server. */
  #isResumable: boolean
  #interruptedLogins = 0
  /** The servers that have rejected the login since the last connection. */
  readonly #rejecting = new Set<string>()
  #failedRounds = 0
  /** Set from an expiry until the next session has been reported. */
  #hasExpired = false
  readonly #loss = Promise.withResolvers<ZkopsError>()
  #onClosed: () => void = () => {}
  readonly #abort = (): void => this.queue.end(this.#options.signal?.reason, { certain: true })

  /** Throws as withSession does. */
  static async open(options: DialOptions): Promise<Client> {
    const addresses = await addressesFor(options)
    return new Client(options, addresses, await dialAndLogIn(addresses, options))
  }

  private constructor(options: DialOptions, addresses: readonly Address[], handshake: GrantedSession) {
    this.#options = options
    this.#addresses = addresses
    this.queue = new RequestQueue(options)
    this.granted = handshake.granted
    this.#isResumable = !handshake.granted.readOnly
    this.lost = this.#loss.promise
    onAbort(options.signal, this.#abort)
    if (options.signal?.aborted) this.#abort()
    this.#attach(handshake)
  }

  get server(): string | undefined {
    return this.#connection?.where
  }

  get connected(): boolean {
    return this.#connection !== undefined
  }

  /** Never throws. Without a connection, the session is left to expire. */
  async close(): Promise<void> {
    const connection = this.#connection
    const waitMs = this.queue.stalled ? CLOSE_MS.stalled : CLOSE_MS.responsive
    const closedError = new ZkopsError('server.closing', `the session with ${this.#options.connect} is closed`)
    this.#options.signal?.removeEventListener('abort', this.#abort)
    this.#sessionEnd.abort()
    this.queue.end(closedError, { certain: false })
    if (connection === undefined) return
    attachedConnections.delete(connection)
    clearInterval(this.#heartbeat)
    const closed = new Promise<void>((resolve) => {
      this.#onClosed = resolve
    })
    connection.send(CLOSE_FRAME)
    await withTimeout(closed, waitMs)
    connection.end(closedError)
  }

  #attach({ connection, granted }: GrantedSession): void {
    const attachedAt = performance.now()
    this.granted = granted
    this.#isResumable ||= !granted.readOnly
    this.#connection = connection
    this.#interruptedLogins = 0
    this.#rejecting.clear()
    attachedConnections.add(connection)
    connection.onEvent = (event) => this.watches.fire(event)
    connection.listener = {
      reply: (frame) => this.#handleReply(frame),
      received: (bytes) => this.queue.received(bytes),
      drained: () => this.queue.flushSoon(),
      closed: (error) => {
        if (performance.now() - attachedAt > STABLE_MS) this.#failedRounds = 0
        this.#detach(connection, error)
      },
    }
    this.#heartbeat = startHeartbeat(connection, granted.timeoutMs)
    this.queue.attach(connection)
    if (connection.error !== undefined) this.#detach(connection, connection.error)
  }

  #detach(connection: Connection, error: ZkopsError): void {
    this.#connection = undefined
    attachedConnections.delete(connection)
    clearInterval(this.#heartbeat)
    this.#onClosed()
    if (this.#sessionEnd.signal.aborted) return
    const causedByRequest = this.queue.detach(error)
    this.#reconnect(connection.address, error, causedByRequest).catch((failure) =>
      this.#lose(failure, { certain: false }),
    )
  }

  get lastZxid(): bigint {
    return this.#lastZxid
  }

  #handleReply(frame: Buffer): void {
    const header = replyHeader(frame)
    const { xid, zxid, error } = header
    if (xid === CLOSE_XID) return this.#onClosed()
    if (this.#sessionEnd.signal.aborted || this.#options.signal?.aborted) return
    // A client that only reads survives an expiry: it reconnects, and opens a new session.
    if (error === SESSION_EXPIRED && this.#options.readOnly) {
      return this.#connection?.end(this.#connection.lost('the session expired'))
    }
    if (error === LOGIN_REQUIRED || error === SESSION_EXPIRED) {
      return this.#lose(this.queue.errorOf(header), { certain: true })
    }
    if (xid === XID.ping) return
    if (zxid > this.#lastZxid) this.#lastZxid = zxid
    this.queue.answer(header, frame)
    this.#failedRounds = 0
  }

  /** Ends the session for good. Unless the failure is `certain`, writes in flight have an unknown outcome. */
  #lose(reason: unknown, { certain }: { readonly certain: boolean }): void {
    if (this.#sessionEnd.signal.aborted) return
    const error =
      reason instanceof ZkopsError
        ? reason
        : new ZkopsError('bug', `the session failed: ${(reason as Error).message}`, { cause: reason })
    this.#sessionEnd.abort()
    this.queue.end(error, { certain })
    this.#connection?.end(error)
    this.#loss.resolve(error)
  }

  /** Retries until the session is closed. Expiry cannot be determined locally, because an election renews sessions. */
  async #reconnect(previous: Address, { message }: ZkopsError, causedByRequest: boolean): Promise<void> {
    const { signal } = this.#sessionEnd
    const { onConnection } = this.#options
    // A disconnect that a request caused is reported only if the session cannot be resumed at once.
    const quietRounds = causedByRequest ? 1 : 0
    for (let round = 0; !signal.aborted; round++) {
      if (round === quietRounds) onConnection?.({ type: 'lost', message })
      const failedRounds = this.#failedRounds++
      if (failedRounds > 0) await sleep(backoffMs(failedRounds - 1), undefined, { signal })
      // A server that was replaced may have a new address.
      if (round > 0) this.#addresses = await addressesFor(this.#options).catch(() => this.#addresses)
      if (await this.#tryServers(previous, round, { announced: round >= quietRounds })) return
    }
  }

  /** Tries each server once, beginning after `previous`. Returns whether one of them has resumed the session. */
  async #tryServers(
    previous: Address,
    round: number,
    { announced }: { readonly announced: boolean },
  ): Promise<boolean> {
    const { signal } = this.#sessionEnd
    const { onConnection } = this.#options
    const startIndex = this.#addresses.indexOf(previous) + 1
    for (const address of [...this.#addresses.slice(startIndex), ...this.#addresses.slice(0, startIndex)]) {
      const handshake = signal.aborted ? undefined : await this.#resume(address, round)
      if (handshake === undefined) continue
      const { connection, granted } = handshake
      const hasExpired = this.#hasExpired
      this.#hasExpired = false
      onConnection?.({ type: 'restored', server: connection.where, readOnly: granted.readOnly, announced, hasExpired })
      this.#attach(handshake)
      return true
    }
    return false
  }

  /** Returns undefined if the next server should be tried. Throws if the session cannot continue. */
  async #resume(address: Address, round: number): Promise<GrantedSession | undefined> {
    const request = this.#resumeRequest(round)
    const { timeoutMs } = request
    const attempt = new AbortController()
    // The servers share the timeout, so that one that hangs leaves time for the others.
    const attemptMs = Math.max(MIN_ATTEMPT_MS, Math.min(timeoutMs, this.#options.timeoutMs) / this.#addresses.length)
    const timer = setTimeout(() => attempt.abort(), attemptMs)
    const { signal } = this.#sessionEnd
    const handshake = await performHandshake(address, request, this.#options, AbortSignal.any([signal, attempt.signal]))
      .catch((error) => this.#handleFailedHandshake(error))
      .finally(() => clearTimeout(timer))
    if (handshake === undefined) return undefined
    return (await this.#restoreLoginAndWatches(handshake.connection)) ? handshake : undefined
  }

  #resumeRequest(round: number): Handshake & { readonly lastZxid: bigint } {
    const { timeoutMs } = this.granted
    // A read-only server may be stale, so the first round accepts one only if the session was already on one.
    const readOnly = this.#options.readOnly === true && (round > 0 || this.granted.readOnly)
    const session = this.#isResumable ? this.granted : NEW_SESSION
    return { ...session, timeoutMs, readOnly, lastZxid: this.#lastZxid }
  }

  /** Rethrows the error unless another server may be tried. */
  #handleFailedHandshake(error: unknown): undefined {
    if (!isKind(error, 'server')) throw error
    if (!isCode(error, 'server.session-expired')) return
    // Only a client that does not write may continue with a new session.
    if (!this.#options.readOnly) throw error
    this.#isResumable = false
    this.#hasExpired = true
  }

  /** Returns false if the connection failed in the meantime. */
  async #restoreLoginAndWatches(connection: Connection): Promise<boolean> {
    const { signal } = this.#sessionEnd
    const close = (): void => abandonSession(connection, 'the session was closed')
    let timer: NodeJS.Timeout | undefined
    using _listener = onAbort(signal, close)
    try {
      await logIn(connection, this.#options, signal)
      timer = setTimeout(() => connection.end(connection.lost('no response')), this.granted.timeoutMs)
      connection.onEvent = (event) => this.watches.fire(event)
      for (const request of this.watches.restoring(this.#lastZxid)) {
        await sendExclusive(connection, XID.setWatches, request, 'restore the watches on', connection.where)
      }
      signal.throwIfAborted()
      return true
    } catch (error) {
      if (isInterruptedLogin(error)) this.#interruptedLogins++
      else if (isLoginFailure(error)) this.#rejecting.add(hostPort(connection.address))
      if (!this.#mayRetryAfter(error)) {
        close()
        throw error
      }
      connection.end(connection.lost('the session could not be resumed'))
      return false
    } finally {
      clearTimeout(timer)
    }
  }

  /** Only a few interrupted logins are tolerated in a row. A rejected login is final once all servers have rejected it. */
  #mayRetryAfter(error: unknown): boolean {
    if (isInterruptedLogin(error)) return this.#interruptedLogins < MAX_INTERRUPTED_LOGINS
    if (isLoginFailure(error)) return this.#addresses.some((address) => !this.#rejecting.has(hostPort(address)))
    return isTransient(error) || isCode(error, 'server.answer', 'server.unimplemented')
  }
}
