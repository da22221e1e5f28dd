/* Keeps a session usable through elections and session expiry. */

import { holdSession } from '../../ensemble/held-session.ts'
import type { LiveContext, LiveSession } from '../../ensemble/session.ts'
import { isTransient } from '../../net/client/errors.ts'
import type { OpenSession, Session, SessionOptions } from '../../net/client/types.ts'
import { clock } from '../../support/clock.ts'
import { isCode, type ZkopsError } from '../../support/errors.ts'
import { announce } from '../../support/warn.ts'

/** Recovery may take this many request timeouts: 30 seconds by default, which covers an election. */
export const RECOVERY_TIMEOUTS = 6
const RETRY_MS = 200
/** After this many attempts, a read pauses before each retry, and gives up after one request timeout. */
const IMMEDIATE_READ_ATTEMPTS = 5

/** A session that is replaced with a new one once it is lost. */
export class RecoveringSession {
  /** Whether any of the sessions was opened on a server in read-only mode. */
  openedReadOnly = false
  private readonly live: LiveSession
  private readonly login: SessionOptions
  private readonly context: LiveContext
  private readonly lostSessions = new WeakSet<Session>()
  private replacement: OpenSession | undefined
  private recovery: Promise<void> | undefined
  /** Whether a server has answered. Until then, a timeout is final, as it is for connecting. */
  private hasAnswered = false

  constructor(live: LiveSession, login: SessionOptions, context: LiveContext) {
    this.live = live
    this.login = login
    this.context = context
    this.watch(live.session)
  }

  get current(): Session {
    return this.replacement?.session ?? this.live.session
  }

  /** Concurrent callers share one recovery. */
  recover(): Promise<void> {
    this.recovery ??= this.reconnect().finally(() => {
      this.recovery = undefined
    })
    return this.recovery
  }

  async read<R>(request: (session: Session) => Promise<R>): Promise<R> {
    let failedAt: number | undefined
    for (let attempt = 1; ; attempt++) {
      try {
        const result = await request(this.current)
        this.hasAnswered = true
        return result
      } catch (error) {
        if (!isTransient(error)) throw error
        if (error.code === 'server.timeout' && !this.hasAnswered) throw error
        failedAt ??= clock.now()
        await this.prepareRetry(error, attempt, failedAt)
      }
    }
  }

  /** The first session is closed by its owner. */
  async closeReplacement(): Promise<void> {
    await this.replacement?.close()
  }

  /** Throws `error` if the read has been failing for too long. */
  private async prepareRetry(error: ZkopsError, attempt: number, failedAt: number): Promise<void> {
    if (attempt >= IMMEDIATE_READ_ATTEMPTS) {
      if (clock.now() - failedAt > this.live.target.timeoutMs) throw error
      await clock.sleep(RETRY_MS, this.context.signal)
    }
    // Prefer the first error, because its message includes the znode's path.
    await this.recover().catch((failure) => Promise.reject(isCode(failure, error.code) ? error : failure))
  }

  private async reconnect(): Promise<void> {
    const { signal, readOnly = false } = this.context
    const deadline = clock.now() + RECOVERY_TIMEOUTS * this.live.target.timeoutMs
    for (;;) {
      try {
        if (this.lostSessions.has(this.current)) await this.replace()
        await this.current.sync('/').catch((error) => {
          // A server in read-only mode has no leader to sync with.
          const isAcceptable = readOnly && isCode(error, 'server.not-read-only')
          if (!isAcceptable) throw error
        })
        this.hasAnswered = true
        return
      } catch (error) {
        if (!isTransient(error) || clock.now() >= deadline) throw error
        await clock.sleep(RETRY_MS, signal)
      }
    }
  }

  private async replace(): Promise<void> {
    await this.closeReplacement()
    this.replacement = await holdSession(this.login)
    this.watch(this.replacement.session)
    announce(`opened a new session with ${this.login.connect}`)
  }

  private watch(session: Session): void {
    this.openedReadOnly ||= session.readOnly
    void session.lost.then(() => this.lostSessions.add(session))
  }
}
