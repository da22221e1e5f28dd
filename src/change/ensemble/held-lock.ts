/*
 * Holds the lock znode for the duration of a change. A step can cost the session its lock, so the runner calls `keep`
 * before the next one. A change either requires the lock, or continues without it if the ensemble cannot provide it.
 */

import { isLoginFailure } from '../../net/client/sasl/errors.ts'
import type { Session } from '../../net/client/session.ts'
import type { OpenSession } from '../../net/client/types.ts'
import { clock } from '../../support/clock.ts'
import { errorKind, isCode, ZkopsError } from '../../support/errors.ts'
import { hasLock, takeLock } from './lock-znode.ts'

interface Retry {
  readonly tries: number
  readonly pauseMs: number
}

/** A change that needs its session waits five seconds for it to reconnect. */
const PATIENT_RENEWAL: Retry = { tries: 26, pauseMs: 200 }
const QUICK_RENEWAL: Retry = { tries: 3, pauseMs: 0 }

export interface HeldLock {
  /** The session that owns the lock; null if the lock is not held. */
  readonly session: Session | null
  /** Why the lock is not held. */
  readonly problem?: string
  /** Takes the lock again if it was lost. Throws `refused.locked` if another session has it. */
  keep(): Promise<void>
}

/** Takes the lock for a change that needs a session. The change runs unlocked only if an ACL forbids the create. */
export async function requireLock(session: Session, kind: string): Promise<HeldLock> {
  try {
    await takeLock(session, kind)
    return { session, keep: () => renewLock(session, kind, PATIENT_RENEWAL) }
  } catch (error) {
    if (!isCode(error, 'server.no-auth')) throw error
    return { session: null, problem: error.message, keep: async () => {} }
  }
}

/** Runs a change that also works without a session. It is refused only if another session holds the lock. */
export async function withOptionalLock<T>(
  { connect, kind, signal }: { connect: () => Promise<OpenSession>; kind: string; signal: AbortSignal },
  work: (lock: HeldLock) => Promise<T>,
): Promise<T> {
  const lock = new OptionalLock(kind, signal)
  let openSession: OpenSession | undefined
  try {
    openSession = await connect().catch((error) => lock.continueWithoutSession(error))
    if (openSession !== undefined) await lock.take(openSession.session)
    return await work(lock)
  } finally {
    await openSession?.close()
  }
}

/** A lock that records why it is not held, instead of failing the change. */
class OptionalLock implements HeldLock {
  session: Session | null = null
  declare problem?: string
  readonly #kind: string
  readonly #signal: AbortSignal

  constructor(kind: string, signal: AbortSignal) {
    this.#kind = kind
    this.#signal = signal
  }

  async take(session: Session): Promise<void> {
    this.session = session
    await takeLock(session, this.#kind).catch((error) => this.#continueUnlocked(error))
  }

  readonly keep = async (): Promise<void> => {
    if (this.session === null) return
    await renewLock(this.session, this.#kind, QUICK_RENEWAL).catch((error) => this.#continueUnlocked(error))
  }

  /** Tolerates a failure to connect, except for a failed login. */
  continueWithoutSession(error: unknown): undefined {
    this.#continueUnlocked(error)
    if (isLoginFailure(error)) throw error
  }

  /** Rethrows interrupts, refusals and unexpected errors. */
  #continueUnlocked(error: unknown): void {
    this.#signal.throwIfAborted()
    if (!(error instanceof ZkopsError) || errorKind(error.code) === 'refused') throw error
    this.session = null
    this.problem = error.message
  }
}

/**
 * Takes the lock again if the session has lost it. The previous step may have restarted or removed the session's
 * server, so connection failures are retried.
 */
async function renewLock(session: Session, kind: string, retry: Retry): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      if (!(await hasLock(session))) await takeLock(session, kind)
      return
    } catch (error) {
      if (tries === retry.tries || !isCode(error, 'server.connection-loss', 'server.timeout')) throw error
      await clock.sleep(retry.pauseMs)
    }
  }
}
