/*
 * Reports changes to a znode and, optionally, to its children. A watch fires once, so each read sets it again. Several
 * changes between two reads are reported as one.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { RECOVERY_TIMEOUTS } from '../../change/znodes/recovering-session.ts'
import { type LiveContext, type LiveOptions, type LiveSession, withLiveSession } from '../../ensemble/session.ts'
import { isTransient } from '../../net/client/errors.ts'
import { Outage } from '../../net/client/outage.ts'
import type { ConnectionEvent, WatchEvent, ZnodeStat } from '../../net/client/session.ts'
import { announce } from '../../support/warn.ts'
import { checkPath } from '../../support/znode-path.ts'
import { readOnlyFinding } from '../../znodes/live/znode.ts'
import { SessionWatch, type WatchState } from './session-watch.ts'

export interface WatchOptions {
  readonly path: string
  readonly children: boolean
  /** Also watches every descendant. */
  readonly recursive?: boolean
  /** Stop after this number of events. */
  readonly count: number | undefined
  readonly onChange: (change: WatchReport) => void
}

export interface WatchReport {
  readonly at: Date
  /** `is` reports the initial state. */
  readonly event: 'is' | WatchEvent['type']
  readonly path: string
  /** The path including the chroot, by which secrets are recognized. */
  readonly serverPath: string
  /** Null if the znode does not exist. */
  readonly stat: ZnodeStat | null
  /** Undefined if the znode does not exist or may not be read. */
  readonly data: Buffer | null | undefined
  /** The names of added and removed children. Empty without `children`. */
  readonly added: readonly string[]
  readonly removed: readonly string[]
}

const RETRY_MS = 500
/**
 * Runs until the signal fires. If disconnected for the session timeout, it opens a new session, because servers with
 * older data reject the old one. Throws the errors of `withLiveSession` if that fails throughout the recovery period.
 */
export async function watchZnode(options: LiveOptions, context: LiveContext, watch: WatchOptions): Promise<void> {
  checkPath(watch.path)
  const { signal } = context
  const watchState: WatchState = { znodes: new Map(), eventsLeft: watch.count ?? Number.POSITIVE_INFINITY }
  // The password is requested only once, for the first session.
  let password: ReturnType<LiveContext['prompt']> | undefined
  const prompt: LiveContext['prompt'] = (...question) => {
    password ??= context.prompt(...question)
    return password
  }
  let outage: Outage | undefined
  const onConnection = (event: ConnectionEvent): void => outage?.note(event)
  const sessionContext = { ...context, prompt, readOnly: true, onConnection }
  let limits = { sessionMs: 0, recoveryMs: 0 }
  let failedAt: number | undefined
  let announcedAt = 0

  async function watchInSession(live: LiveSession, connect: string): Promise<void> {
    limits = { sessionMs: live.session.timeoutMs, recoveryMs: RECOVERY_TIMEOUTS * live.target.timeoutMs }
    if (failedAt !== undefined) announce(`opened a new session with ${connect}; changes may have been missed`)
    if (live.session.readOnly) announce(readOnlyFinding().message)
    const sessionOutage = new Outage(live.session.timeoutMs)
    outage = sessionOutage
    const following = new SessionWatch(live, watch, watchState).follow(sessionOutage, signal, () => {
      failedAt = undefined
    })
    await Promise.race([following, sessionOutage.tooLong]).finally(() => sessionOutage.end())
  }

  /** The first retry is immediate. Throws the error once the recovery period has passed. */
  async function awaitRetry(error: Error): Promise<void> {
    const now = performance.now()
    const isFirstFailure = failedAt === undefined
    failedAt ??= outage?.since ?? now
    if (!isFirstFailure && now - failedAt > limits.recoveryMs) throw error
    // A lasting outage is announced twice per session timeout.
    if (isFirstFailure || now - announcedAt > limits.sessionMs / 2) {
      announce(`${watch.path} is not being watched: ${error.message}; opening a new session`)
      announcedAt = now
    }
    if (!isFirstFailure) await sleep(RETRY_MS, undefined, { signal }).catch(() => {})
  }

  while (!signal.aborted) {
    try {
      return await withLiveSession(options, sessionContext, (live, { connect }) => watchInSession(live, connect))
    } catch (error) {
      if (watchState.znodes.size === 0 || !isTransient(error) || signal.aborted) throw error
      await awaitRetry(error)
    }
  }
}
