/*
 * Reports changes to a znode and, optionally, to its children. A watch fires once, so each read sets it again. Several
 * changes between two reads are reported as one.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { RECOVERY_TIMEOUTS } from '../../change/znodes/connection.ts'
import { type LiveContext, type LiveOptions, type LiveSession, withLiveSession } from '../../ensemble/session.ts'
import { isTransient } from '../../net/client/errors.ts'
import { Outage } from '../../net/client/outage.ts'
import type { ConnectionEvent, Session, WatchEvent, ZnodeStat } from '../../net/client/session.ts'
import { ignoreCodes, isCode } from '../../support/errors.ts'
import { onAbort } from '../../support/on-abort.ts'
import { announce } from '../../support/warn.ts'
import { checkPath } from '../../support/znode-path.ts'
import { readOnlyFinding } from '../../znodes/live/znode.ts'

export interface WatchOptions {
  readonly path: string
  readonly children: boolean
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
  last: (Pick<WatchReport, 'stat'> & { readonly names: readonly string[] }) | undefined
  left: number
}

/** `check` compares the znode with the last report, because no event fires if a server reverts to older data. */
type Trigger = WatchReport['event'] | 'check'

const RETRY_MS = 500

/**
 * Runs until the signal fires. If disconnected for the session timeout, it opens a new session, because servers with
 * older data reject the old one. Throws the errors of `withLiveSession` if that fails throughout the recovery period.
 */
export async function watchZnode(options: LiveOptions, context: LiveContext, watch: WatchOptions): Promise<void> {
  checkPath(watch.path)
  const { signal } = context
  const reported: Reported = { last: undefined, left: watch.count ?? Number.POSITIVE_INFINITY }
  // The password is requested only once, for the first session.
  let password: ReturnType<LiveContext['prompt']> | undefined
  const prompt: LiveContext['prompt'] = (...question) => (password ??= context.prompt(...question))
  let outage: Outage | undefined
  const onConnection = (event: ConnectionEvent): void => outage?.note(event)
  const sessionContext = { ...context, prompt, readOnly: true, onConnection }
  let limits = { sessionMs: 0, recoveryMs: 0 }
  for (let failedAt: number | undefined, announcedAt = 0; !signal.aborted; ) {
    try {
      return await withLiveSession(options, sessionContext, async (live, { connect }) => {
        limits = { sessionMs: live.session.timeoutMs, recoveryMs: RECOVERY_TIMEOUTS * live.target.timeoutMs }
        if (failedAt !== undefined) announce(`opened a new session with ${connect}; changes may have been missed`)
        if (live.session.readOnly) announce(readOnlyFinding().message)
        const current = (outage = new Outage(live.session.timeoutMs))
        const report = (): void => {
          failedAt = undefined
        }
        await Promise.race([follow(live, watch, reported, current, signal, report), current.tooLong]).finally(() =>
          current.end(),
        )
      })
    } catch (error) {
      if (reported.last === undefined || !isTransient(error) || signal.aborted) throw error
      const now = performance.now()
      const first = failedAt === undefined
      failedAt ??= outage?.since ?? now
      if (!first && now - failedAt > limits.recoveryMs) throw error
      if (first || now - announcedAt > limits.sessionMs / 2) {
        announce(`${watch.path} is not being watched: ${error.message}; opening a new session`)
        announcedAt = now
      }
      if (!first) await sleep(RETRY_MS, undefined, { signal }).catch(() => {})
    }
  }
}

/** Reports changes during one session. `onResponse` is called whenever the server has responded. */
async function follow(
  { session, real }: LiveSession,
  { path, children, onChange }: WatchOptions,
  reported: Reported,
  outage: Outage,
  signal: AbortSignal,
  onResponse: () => void,
): Promise<void> {
  const queue: Trigger[] = [reported.last === undefined ? 'is' : 'check']
  let wake = () => {}
  const onZnodeEvent = ({ type }: { readonly type: Trigger }) => {
    queue.push(type)
    wake()
  }
  // A deletion fires both watches, and only the znode's own is reported.
  const onChildEvent = (event: WatchEvent) => {
    if (event.type === 'deleted') armed.children = false
    else onZnodeEvent(event)
  }
  outage.onRestored = (readOnly) => {
    if (readOnly) announce(readOnlyFinding().message)
    onZnodeEvent({ type: 'check' })
  }
  let ended: { readonly error: unknown } | undefined
  void session.lost.then((error) => {
    ended = { error }
    wake()
  })
  const stop = (): void => wake()
  onAbort(signal, stop)
  const armed = { node: false, children: false }
  while (!signal.aborted && reported.left > 0) {
    if (ended !== undefined) throw ended.error
    const trigger = queue.shift()
    if (trigger === undefined) {
      await new Promise<void>((resolve) => {
        wake = resolve
      })
      continue
    }
    if (trigger === 'child') armed.children = false
    else if (trigger !== 'check') armed.node = false
    const { stat, data } = await readAndWatch(session, real(path), armed.node ? undefined : onZnodeEvent)
    armed.node = true
    const now =
      children && stat !== null ? await list(session, real(path), armed.children ? undefined : onChildEvent) : []
    if (stat !== null) armed.children = children
    onResponse()
    const { stat: before = null, names = [] } = reported.last ?? {}
    const [old, current] = [new Set(names), new Set(now)]
    const [added, removed] = [now.filter((name) => !old.has(name)), names.filter((name) => !current.has(name))]
    const event = trigger === 'check' ? difference(before, stat, added.length + removed.length > 0) : trigger
    if (event === undefined) continue
    reported.last = { stat, names: now }
    reported.left--
    onChange({ at: new Date(), event, path, serverPath: real(path), stat, data, added, removed })
  }
  signal.removeEventListener('abort', stop)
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

async function readAndWatch(session: Session, path: string, onEvent?: (event: WatchEvent) => void) {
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

async function list(session: Session, path: string, onEvent?: (event: WatchEvent) => void): Promise<readonly string[]> {
  const listed = await session.children(path, onEvent).catch(ignoreCodes('server.no-node', 'server.no-auth'))
  return listed?.names.toSorted() ?? []
}
