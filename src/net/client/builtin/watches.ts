/* The watches of a session, as in ZKWatchManager: the listeners of each event, and re-registration on reconnect. */
import { addWatch, type Request, setWatches, type WatchKind } from '../../../formats/wire/requests.ts'
import { parentPath } from '../../../support/znode-path.ts'
import type { OnEvent, WatchEvent, WatchOptions } from '../types.ts'

/** Keeps each setWatches request far below jute.maxbuffer. */
const REQUEST_BYTES = 128 << 10

const FIRED_BY: Readonly<Record<WatchEvent['type'], readonly WatchKind[]>> = {
  created: ['data', 'exist'],
  changed: ['data', 'exist'],
  child: ['child'],
  deleted: ['data', 'exist', 'child'],
  'not-watching': [],
}

export interface Subscription extends WatchOptions {
  readonly path: string
  readonly onEvent: OnEvent
}

export class Watches {
  readonly #once: Readonly<Record<WatchKind, Map<string, OnEvent[]>>> = {
    data: new Map(),
    exist: new Map(),
    child: new Map(),
  }
  readonly #persistent = new Map<string, Set<Subscription>>()

  add(kind: WatchKind, path: string, onEvent: OnEvent): void {
    const listeners = this.#once[kind].get(path)
    if (listeners === undefined) this.#once[kind].set(path, [onEvent])
    else listeners.push(onEvent)
  }

  subscribe(subscription: Subscription): void {
    const { path } = subscription
    this.#persistent.set(path, (this.#persistent.get(path) ?? new Set()).add(subscription))
  }

  /** Returns true if no watches of any kind remain on the path. */
  unsubscribe(subscription: Subscription): boolean {
    const { path } = subscription
    const subscriptions = this.#persistent.get(path)
    if (subscriptions?.delete(subscription) !== true || subscriptions.size > 0) return false
    this.#persistent.delete(path)
    return Object.values(this.#once).every((paths) => !paths.has(path))
  }

  fire(event: WatchEvent): void {
    const { type, path } = event
    const listeners = FIRED_BY[type].flatMap((kind) => {
      const found = this.#once[kind].get(path) ?? []
      this.#once[kind].delete(path)
      return found
    })
    for (let at = path; this.#persistent.size > 0; at = parentPath(at)) {
      for (const { recursive, onEvent } of this.#persistent.get(at) ?? []) {
        if (recursive ? type !== 'child' : at === path) listeners.push(onEvent)
      }
      if (at === '/') break
    }
    for (const onEvent of listeners) onEvent(event)
  }

  /** The requests that register all watches on a new connection. `zxid` is the last one that the session saw. */
  *restoring(zxid: bigint): Generator<Request<void>> {
    for (const kind of ['data', 'exist', 'child'] as const) {
      for (const paths of batches([...this.#once[kind].keys()])) yield setWatches(zxid, kind, paths)
    }
    for (const { path, recursive = false } of this.#subscriptions()) yield addWatch(path, recursive)
  }

  reportGap(): void {
    for (const { onGap } of this.#subscriptions()) onGap?.()
  }

  #subscriptions(): Subscription[] {
    return [...this.#persistent.values()].flatMap((subscriptions) => [...subscriptions])
  }
}

function* batches(paths: readonly string[]): Generator<readonly string[]> {
  let [from, bytes] = [0, 0]
  for (const [i, path] of paths.entries()) {
    bytes += 4 + Buffer.byteLength(path)
    if (bytes < REQUEST_BYTES && i < paths.length - 1) continue
    yield paths.slice(from, i + 1)
    ;[from, bytes] = [i + 1, 0]
  }
}
