/* The relays of one member. Short queries share one relay, and another starts only if that one stays busy. */
import { interrupted } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import { onAbort } from '../../support/on-abort.ts'
import type { Executor } from '../remote/command.ts'
import { SESSION_WAIT } from '../remote/shared-ssh.ts'
import { setTimeLimit } from '../remote/time-limit.ts'
import { RelayError, RelayTimeoutError, type Transport, type TransportUse } from '../transport.ts'
import { Relay } from './relay.ts'

/** sshd allows ten sessions on a shared connection, and scripts need some of them. */
export const MAX_RELAYS = 6
/** A connection that lasts longer than this, plus a few round trips, is treated as a session or a stalled query. */
const LONG_LIVED_MS = 300
const LONG_LIVED_ROUND_TRIPS = 4
const IDLE_MS = 30_000
/** A rolling restart polls a member five times a second, even while its container is down. */
const RETRY_MS = 1000

interface Waiter {
  take(relay: Relay): void
  fail(why: string): void
}

export class RelayPool {
  /** The shortest round trip of the latest relay that became idle. */
  delayMs = 0
  readonly #executor: Executor
  readonly #host: string
  readonly #startMs: number
  readonly #relays = new Set<Relay>()
  /** The timers stop relays that stay idle. */
  readonly #idleRelays = new Map<Relay, NodeJS.Timeout>()
  readonly #waiters: Waiter[] = []
  #isStarting = false
  #lastUsedAt = 0
  #failure: { readonly why: string; readonly at: number } | undefined
  #recheckTimer: NodeJS.Timeout | undefined

  /** A relay that is not ready after `startMs` has failed. */
  constructor(executor: Executor, host: string, startMs: number) {
    this.#executor = executor
    this.#host = host
    this.#startMs = startMs
  }

  get isRunning(): boolean {
    return this.#relays.size > 0
  }

  /** Throws `RelayError` and `interrupted`. */
  ready(port: number, signal?: AbortSignal): Promise<void> {
    return this.#withIdleRelay(port, signal, () => {})
  }

  /** Throws `RelayError` and `interrupted`. */
  connect(port: number, use: TransportUse, signal?: AbortSignal): Promise<Transport> {
    return this.#withIdleRelay(port, signal, (relay) => {
      this.#leaveIdle(relay)
      this.#lastUsedAt = performance.now()
      return relay.connect(port, use)
    })
  }

  #withIdleRelay<T>(port: number, signal: AbortSignal | undefined, use: (relay: Relay) => T): Promise<T> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(interrupted())
      const leave = (): void => {
        this.#waiters.splice(this.#waiters.indexOf(waiter), 1)
        clearTimeout(timer)
        signal?.removeEventListener('abort', abort)
      }
      const fail = (error: Error): void => {
        leave()
        reject(error)
      }
      const where = hostPort({ host: this.#host, port })
      const waiter: Waiter = {
        take(relay) {
          leave()
          resolve(use(relay))
        },
        fail: (why) => fail(new RelayError(where, why)),
      }
      const abort = (): void => fail(interrupted())
      const timer = setTimeLimit(() => fail(new RelayTimeoutError(where, this.#lateText())), this.#startMs)
      this.#waiters.push(waiter)
      onAbort(signal, abort)
      this.#dispatch()
    })
  }

  #lateText(): string {
    const what = this.#relays.size < MAX_RELAYS ? 'no response' : `all ${MAX_RELAYS} relays were in use`
    const hasWaited = [...this.#relays].some((relay) => relay.hasWaited)
    return `${what} within ${this.#startMs / 1000} s${hasWaited ? `, ${SESSION_WAIT}` : ''}`
  }

  #dispatch(): void {
    clearTimeout(this.#recheckTimer)
    while (this.#waiters.length > 0 && this.#idleRelays.size > 0) {
      const [relay] = this.#idleRelays.keys()
      // The waiter removes itself from the list, and the relay from the idle ones if it connects.
      this.#waiters[0]!.take(relay!)
    }
    if (this.#waiters.length === 0 || this.#isStarting || this.#relays.size >= MAX_RELAYS) return
    const now = performance.now()
    if (this.#failure !== undefined && now - this.#failure.at < RETRY_MS) return this.#failAll(this.#failure.why)
    const longLivedAt = this.#lastUsedAt + LONG_LIVED_MS + LONG_LIVED_ROUND_TRIPS * this.delayMs
    const waitMs = this.isRunning ? longLivedAt - now : 0
    if (waitMs > 0) this.#recheckTimer = setTimeout(() => this.#dispatch(), waitMs).unref()
    else this.#start()
  }

  #start(): void {
    let relay: Relay
    try {
      relay = new Relay(this.#executor, this.#host)
    } catch (error) {
      return this.#failAll((error as Error).message)
    }
    let hasStarted = false
    const startTimer = setTimeLimit(() => relay.stop(this.#lateText()), this.#startMs).unref()
    const finishStart = (): void => {
      hasStarted = true
      this.#isStarting = false
      clearTimeout(startTimer)
    }
    this.#relays.add(relay)
    this.#isStarting = true
    relay.on('idle', () => {
      if (!hasStarted) finishStart()
      this.delayMs = relay.delayMs
      this.#idleRelays.set(relay, setTimeout(() => relay.stop('it was idle'), IDLE_MS).unref())
      this.#dispatch()
    })
    relay.on('end', (why) => {
      this.#relays.delete(relay)
      this.#leaveIdle(relay)
      if (!hasStarted) {
        finishStart()
        this.#failure = { why, at: performance.now() }
      }
      this.#dispatch()
    })
  }

  #leaveIdle(relay: Relay): void {
    clearTimeout(this.#idleRelays.get(relay))
    this.#idleRelays.delete(relay)
  }

  #failAll(why: string): void {
    for (const waiter of [...this.#waiters]) waiter.fail(why)
  }
}
