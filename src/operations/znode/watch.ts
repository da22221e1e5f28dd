/*
 * Reports changes to a znode and, optionally, to its children. A watch fires once, so each read sets it again. Several
 * changes between two reads are reported as one.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { RECOVERY_TIMEOUTS } from '../../change/znodes/recovering-session.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { type LiveContext, type LiveSession, withLiveSession } from '../../ensemble/session.ts'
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
  /** Called for a descendant that may not be read, and so is not watched. */
  readonly onDenied?: () => void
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
export async function watchZnode(found: FoundTarget, context: LiveContext, watch: WatchOptions): Promise<void> {
  checkPath(watch.path)
  const { signal } = context
  const watcher = new ReconnectingWatch(watch, signal)
  const sessionContext = {
    ...context,
    prompt: promptOnce(context),
    readOnly: true,
    onConnection: (event: ConnectionEvent) => watcher.noteConnection(event),
  }

  while (!signal.aborted) {
    try {
      return await withLiveSession(found, sessionContext, (live, { connect }) => watcher.follow(live, connect))
    } catch (error) {
      if (!watcher.hasStarted || !isTransient(error) || signal.aborted) throw error
      await watcher.awaitRetry(error)
    }
  }
}

/** The password is requested only for the first session. */
function promptOnce(context: LiveContext): LiveContext['prompt'] {
  let password: ReturnType<LiveContext['prompt']> | undefined
  return (...question) => {
    password ??= context.prompt(...question)
    return password
  }
}

/** Carries a watch from one session to the next, and paces the attempts to open a session. */
class ReconnectingWatch {
  private readonly options: WatchOptions
  private readonly signal: AbortSignal
  private readonly state: WatchState
  /** Tracks the disconnections of the latest session. */
  private outage: Outage | undefined
  private sessionTimeoutMs = 0
  private recoveryMs = 0
  /** When the current failure began. A response from a server clears it. */
  private failedAt: number | undefined
  private announcedAt = 0

  constructor(options: WatchOptions, signal: AbortSignal) {
    this.options = options
    this.signal = signal
    this.state = { znodes: new Map(), eventsLeft: options.count ?? Number.POSITIVE_INFINITY }
  }

  /** Whether the initial state has been reported. */
  get hasStarted(): boolean {
    return this.state.znodes.size > 0
  }

  noteConnection(event: ConnectionEvent): void {
    this.outage?.note(event)
  }

  /** Reports changes until the watch ends or the session fails. */
  async follow(live: LiveSession, connect: string): Promise<void> {
    this.sessionTimeoutMs = live.session.timeoutMs
    this.recoveryMs = RECOVERY_TIMEOUTS * live.target.timeoutMs
    if (this.failedAt !== undefined) announce(`opened a new session with ${connect}; changes may have been missed`)
    if (live.session.readOnly) announce(readOnlyFinding().message)

    const outage = new Outage(live.session.timeoutMs)
    this.outage = outage
    const onResponse = (): void => {
      this.failedAt = undefined
    }
    const following = new SessionWatch(live, this.options, this.state).follow(outage, this.signal, onResponse)
    await Promise.race([following, outage.tooLong]).finally(() => outage.end())
  }

  /** The first retry is immediate. Throws the error once the recovery period has passed. */
  async awaitRetry(error: Error): Promise<void> {
    const now = performance.now()
    if (this.failedAt === undefined) {
      this.failedAt = this.outage?.since ?? now
      this.announceFailure(error, now)
      return
    }

    if (now - this.failedAt > this.recoveryMs) throw error
    // A lasting outage is announced twice per session timeout.
    if (now - this.announcedAt > this.sessionTimeoutMs / 2) this.announceFailure(error, now)
    await sleep(RETRY_MS, undefined, { signal: this.signal }).catch(() => {})
  }

  private announceFailure(error: Error, now: number): void {
    announce(`${this.options.path} is not being watched: ${error.message}; opening a new session`)
    this.announcedAt = now
  }
}
