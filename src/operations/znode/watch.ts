/*
 * Reports changes to a znode and, optionally, to its children. A watch fires once, so each read sets it again. Several
 * changes between two reads are reported as one.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { RECOVERY_TIMEOUTS } from '../../change/znodes/connection.ts'
import { type LiveContext, type LiveOptions, type LiveSession, withLiveSession } from '../../ensemble/session.ts'
import { isTransient } from '../../net/client/errors.ts'
import { Outage } from '../../net/client/outage.ts'
import type { ConnectionEvent, OnEvent, Session, WatchEvent, ZnodeStat } from '../../net/client/session.ts'
import { ignoreCodes, isCode, ZkopsError } from '../../support/errors.ts'
import { onAbort } from '../../support/on-abort.ts'
import { announce, warn } from '../../support/warn.ts'
import { checkPath, childPath } from '../../support/znode-path.ts'
import { readOnlyFinding } from '../../znodes/live/znode.ts'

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

/** The state that a watch has reported so far. It is kept across sessions. */
interface Reported {
  /** By path. A deleted descendant has no entry. */
  readonly last: Map<string, Pick<WatchReport, 'stat'> & { readonly names: readonly string[] }>
  /** The number of events that remain until --count is reached. */
  left: number
}

/** `check` compares the znode with the last report, because no event fires if a server reverts to older data. */
type Trigger = WatchReport['event'] | 'check'

const RETRY_MS = 500
/** Each znode of a recursive watch costs the server two watches. */
const MAX_WATCHED = 10_000

/**
 * Runs until the signal fires. If disconnected for the session timeout, it opens a new session, because servers with
 * older data reject the old one. Throws the errors of `withLiveSession` if that fails throughout the recovery period.
 */
export async function watchZnode(options: LiveOptions, context: LiveContext, watch: WatchOptions): Promise<void> {
  checkPath(watch.path)
  const { signal } = context
  const reported: Reported = { last: new Map(), left: watch.count ?? Number.POSITIVE_INFINITY }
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
    const following = new SessionWatch(live, watch, reported).follow(sessionOutage, signal, () => {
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
      if (reported.last.size === 0 || !isTransient(error) || signal.aborted) throw error
      await awaitRetry(error)
    }
  }
}

/** Reports changes during one session. */
class SessionWatch {
  private readonly live: LiveSession
  private readonly options: WatchOptions
  private readonly reported: Reported
  private readonly queue: { readonly path: string; readonly trigger: Trigger }[] = []
  /** The paths with a watch that is set and has not fired. */
  private readonly armed = { znodes: new Set<string>(), children: new Set<string>() }
  private wake = (): void => {}

  constructor(live: LiveSession, options: WatchOptions, reported: Reported) {
    this.live = live
    this.options = options
    this.reported = reported
  }

  /** `onResponse` is called whenever the server has responded. */
  async follow(outage: Outage, signal: AbortSignal, onResponse: () => void): Promise<void> {
    if (this.reported.last.size === 0) this.enqueue(this.options.path, 'is')
    this.checkAll()
    outage.onRestored = (readOnly) => {
      if (readOnly) announce(readOnlyFinding().message)
      this.checkAll()
    }

    let ended: { readonly error: unknown } | undefined
    void this.live.session.lost.then((error) => {
      ended = { error }
      this.wake()
    })
    const stop = (): void => this.wake()
    onAbort(signal, stop)

    while (!signal.aborted && this.reported.left > 0) {
      if (ended !== undefined) throw ended.error
      const next = this.queue.shift()
      if (next === undefined) {
        await new Promise<void>((resolve) => {
          this.wake = resolve
        })
        continue
      }
      const { path, trigger } = next
      if (trigger === 'child') this.armed.children.delete(path)
      else if (trigger !== 'check') this.armed.znodes.delete(path)
      const state = await this.readAgain(path)
      onResponse()
      this.report(path, trigger, state)
    }
    signal.removeEventListener('abort', stop)
  }

  private enqueue(path: string, trigger: Trigger): void {
    this.queue.push({ path, trigger })
    this.wake()
  }

  private checkAll(): void {
    for (const path of this.reported.last.keys()) this.enqueue(path, 'check')
  }

  /** Reads a znode, and sets those of its watches that have fired. */
  private async readAgain(path: string): Promise<ListedState> {
    const { armed } = this
    const { session, real } = this.live
    const { path: root, children, recursive } = this.options
    const onZnodeEvent: OnEvent = ({ type }) => this.enqueue(path, type)
    // A deletion fires both watches, and only the znode's own is reported.
    const onChildEvent: OnEvent = ({ type }) =>
      type === 'deleted' ? armed.children.delete(path) : this.enqueue(path, type)

    const read = path === root ? readAndWatch : readDescendant
    const state = await read(session, real(path), armed.znodes.has(path) ? undefined : onZnodeEvent)
    if (path === root || state.stat !== null) armed.znodes.add(path)
    if (state.stat === null || !(children || recursive)) return { ...state, names: [] }

    const isArmed = armed.children.has(path)
    armed.children.add(path)
    const names = await list(session, real(path), isArmed ? undefined : onChildEvent)
    if (names === undefined) armed.children.delete(path)
    return { ...state, names: names ?? [] }
  }

  private watchNewChildren(parent: string, names: readonly string[], trigger: Trigger): void {
    const { reported } = this
    const { path: root } = this.options
    const paths = names.map((name) => childPath(parent, name)).filter((path) => !reported.last.has(path))
    if (reported.last.size + paths.length > MAX_WATCHED) {
      throw new ZkopsError('input.too-large', `cannot watch ${root}: it has more than ${MAX_WATCHED} znodes`, {
        hint: 'Watch a smaller subtree, or run "zkops log tail --follow" on a member.',
      })
    }
    for (const path of paths) {
      reported.last.set(path, { stat: null, names: [] })
      this.enqueue(path, trigger === 'is' ? 'is' : 'check')
    }
  }

  private report(path: string, trigger: Trigger, { stat, data, names: now }: ListedState): void {
    const { reported } = this
    const { path: root, children, recursive, onChange } = this.options
    const { stat: before = null, names = [] } = reported.last.get(path) ?? {}
    const old = new Set(names)
    const current = new Set(now)
    const added = now.filter((name) => !old.has(name))
    const removed = names.filter((name) => !current.has(name))
    const event = trigger === 'check' ? difference(before, stat, added.length + removed.length > 0) : trigger

    if (stat === null && path !== root) reported.last.delete(path)
    else reported.last.set(path, { stat, names: now })
    if (recursive) this.watchNewChildren(path, now, trigger)
    if (event === undefined || (event === 'child' && !children)) return

    reported.left--
    onChange({
      at: new Date(),
      event,
      path,
      serverPath: this.live.real(path),
      stat,
      data,
      ...(children ? { added, removed } : { added: [], removed: [] }),
    })
  }
}

function difference(
  before: ZnodeStat | null,
  after: ZnodeStat | null,
  otherChildren: boolean,
): WatchReport['event'] | undefined {
  if (after === null) return before === null ? undefined : 'deleted'
  if (before === null || before.czxid !== after.czxid || before.ctime !== after.ctime) return 'created'
  if (before.mzxid !== after.mzxid || before.mtime !== after.mtime) return 'changed'
  return otherChildren ? 'child' : undefined
}

type ZnodeState = Pick<WatchReport, 'stat' | 'data'>
type ListedState = ZnodeState & { readonly names: readonly string[] }

/** Sets no watch on a missing znode, because the server would keep one for every deleted lock or queue entry. */
async function readDescendant(session: Session, path: string, onEvent?: OnEvent): Promise<ZnodeState> {
  const state = await session
    .read(path, onEvent)
    .catch(ignoreCodes('server.no-node'))
    .catch((error) => {
      if (!isCode(error, 'server.no-auth')) throw error
      warn(`${path} is not watched: permission denied by its ACL`)
    })
  return state ?? { stat: null, data: undefined }
}

async function readAndWatch(session: Session, path: string, onEvent?: OnEvent): Promise<ZnodeState> {
  // An exists watch fires on creation, change and deletion.
  const stat = await session.exists(path, onEvent)
  if (stat === null) return { stat, data: undefined }
  try {
    const { data, stat: read } = await session.read(path)
    return { stat: read, data }
  } catch (error) {
    if (isCode(error, 'server.no-node')) return { stat: null, data: undefined }
    if (isCode(error, 'server.no-auth')) return { stat, data: undefined }
    throw error
  }
}

async function list(session: Session, path: string, onEvent?: OnEvent): Promise<readonly string[] | undefined> {
  const listed = await session.children(path, onEvent).catch(ignoreCodes('server.no-node', 'server.no-auth'))
  return listed?.names.toSorted()
}
