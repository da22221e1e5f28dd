/* Sets the watches of one session, and turns their events into reports. */

import type { LiveSession } from '../../ensemble/session.ts'
import type { Outage } from '../../net/client/outage.ts'
import type { OnEvent, ZnodeStat } from '../../net/client/session.ts'
import { onMemberHost } from '../../support/advice.ts'
import { ZkopsError } from '../../support/errors.ts'
import { onAbort } from '../../support/on-abort.ts'
import { announce } from '../../support/warn.ts'
import { childPath } from '../../support/znode-path.ts'
import { readOnlyFinding } from '../../znodes/live/znode.ts'
import type { WatchOptions, WatchReport } from './watch.ts'
import { listChildren, readDescendant, readRoot, type ZnodeState } from './watch-reads.ts'

/** The state that a watch has reported so far. It is kept across sessions. */
export interface WatchState {
  /** By path. A deleted descendant has no entry. */
  readonly znodes: Map<string, Pick<WatchReport, 'stat'> & { readonly names: readonly string[] }>
  /** The number of events that remain until --count is reached. */
  eventsLeft: number
}

/**
 * Why a znode is read: a watch has fired, or `is` asks for the report of its initial state. `check` compares the znode
 * with the last report, because no event fires if a server reverts to older data.
 */
type Trigger = WatchReport['event'] | 'check'

/** The state of a znode with the names of its children. */
type ListedState = ZnodeState & { readonly names: readonly string[] }

/** Each znode of a recursive watch costs the server two watches. */
const MAX_WATCHED = 10_000

/** Reports changes during one session. */
export class SessionWatch {
  private readonly live: LiveSession
  private readonly options: WatchOptions
  private readonly watchState: WatchState
  private readonly queue: { readonly path: string; readonly trigger: Trigger }[] = []
  /** The paths with a watch that is set and has not fired. */
  private readonly armed = { znodes: new Set<string>(), children: new Set<string>() }
  private wake = (): void => {}

  constructor(live: LiveSession, options: WatchOptions, watchState: WatchState) {
    this.live = live
    this.options = options
    this.watchState = watchState
  }

  /** `onResponse` is called whenever the server has responded. */
  async follow(outage: Outage, signal: AbortSignal, onResponse: () => void): Promise<void> {
    if (this.watchState.znodes.size === 0) this.enqueue(this.options.path, 'is')
    this.checkAll()
    outage.onRestored = (readOnly) => {
      if (readOnly) announce(readOnlyFinding().message)
      this.checkAll()
    }

    let sessionEnd: { readonly error: unknown } | undefined
    void this.live.session.lost.then((error) => {
      sessionEnd = { error }
      this.wake()
    })
    const stop = (): void => this.wake()
    onAbort(signal, stop)

    while (!signal.aborted && this.watchState.eventsLeft > 0) {
      if (sessionEnd !== undefined) throw sessionEnd.error
      const next = this.queue.shift()
      if (next === undefined) {
        await new Promise<void>((resolve) => {
          this.wake = resolve
        })
        continue
      }
      const { path, trigger } = next
      this.markFired(path, trigger)
      const state = await this.readAndWatch(path)
      onResponse()
      this.recordAndReport(path, trigger, state)
    }
    signal.removeEventListener('abort', stop)
  }

  /** A watch fires only once, so the next read must set it again. A `check` does not come from a watch. */
  private markFired(path: string, trigger: Trigger): void {
    if (trigger === 'child') this.armed.children.delete(path)
    else if (trigger !== 'check') this.armed.znodes.delete(path)
  }

  private enqueue(path: string, trigger: Trigger): void {
    this.queue.push({ path, trigger })
    this.wake()
  }

  private checkAll(): void {
    for (const path of this.watchState.znodes.keys()) this.enqueue(path, 'check')
  }

  /** Reads a znode, and sets those of its watches that have fired. */
  private async readAndWatch(path: string): Promise<ListedState> {
    const { armed } = this
    const { session, real } = this.live
    const { path: root, children, recursive, onDenied } = this.options
    const onZnodeEvent: OnEvent = ({ type }) => this.enqueue(path, type)
    // A deletion fires both watches, and only the znode's own is reported.
    const onChildEvent: OnEvent = ({ type }) => {
      if (type === 'deleted') armed.children.delete(path)
      else this.enqueue(path, type)
    }

    const read = path === root ? readRoot : readDescendant
    const state = await read(session, real(path), armed.znodes.has(path) ? undefined : onZnodeEvent, onDenied)
    // Only the root is watched while it is missing.
    if (path === root || state.stat !== null) armed.znodes.add(path)
    if (state.stat === null || !(children || recursive)) return { ...state, names: [] }

    const isArmed = armed.children.has(path)
    armed.children.add(path)
    const names = await listChildren(session, real(path), isArmed ? undefined : onChildEvent)
    if (names === undefined) armed.children.delete(path)
    return { ...state, names: names ?? [] }
  }

  private watchNewChildren(parent: string, names: readonly string[], trigger: Trigger): void {
    const { watchState } = this
    const { path: root } = this.options
    const paths = names.map((name) => childPath(parent, name)).filter((path) => !watchState.znodes.has(path))
    if (watchState.znodes.size + paths.length > MAX_WATCHED) {
      throw new ZkopsError('input.too-large', `cannot watch ${root}: it has more than ${MAX_WATCHED} znodes`, {
        hint: `Watch a smaller subtree, or run ${onMemberHost('zkops log tail --follow', 'a member')}.`,
      })
    }
    for (const path of paths) {
      watchState.znodes.set(path, { stat: null, names: [] })
      // A child that appears after the initial listing is stored as missing, so its check reports it as created.
      this.enqueue(path, trigger === 'is' ? 'is' : 'check')
    }
  }

  private recordAndReport(path: string, trigger: Trigger, { stat, data, names: currentNames }: ListedState): void {
    const { watchState } = this
    const { path: root, children, recursive, onChange } = this.options
    const { stat: before = null, names: previousNames = [] } = watchState.znodes.get(path) ?? {}
    const added = namesNotIn(currentNames, previousNames)
    const removed = namesNotIn(previousNames, currentNames)
    const event = trigger === 'check' ? missedEvent(before, stat, added.length + removed.length > 0) : trigger

    if (stat === null && path !== root) watchState.znodes.delete(path)
    else watchState.znodes.set(path, { stat, names: currentNames })
    if (recursive) this.watchNewChildren(path, currentNames, trigger)
    if (event === undefined || (event === 'child' && !children)) return

    watchState.eventsLeft--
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

function namesNotIn(names: readonly string[], otherNames: readonly string[]): string[] {
  const others = new Set(otherNames)
  return names.filter((name) => !others.has(name))
}

/** The event that a watch would have reported between two states of a znode, if any. */
function missedEvent(
  before: ZnodeStat | null,
  after: ZnodeStat | null,
  haveChildrenChanged: boolean,
): WatchReport['event'] | undefined {
  if (after === null) return before === null ? undefined : 'deleted'
  if (before === null || before.czxid !== after.czxid || before.ctime !== after.ctime) return 'created'
  if (before.mzxid !== after.mzxid || before.mtime !== after.mtime) return 'changed'
  return haveChildrenChanged ? 'child' : undefined
}
