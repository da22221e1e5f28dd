/* The watches of a session, as in ZKWatchManager: the listeners of each event, and re-registration on reconnect. */
import { type Request, setWatches, type WatchKind } from '../../../formats/wire/requests.ts'
import type { OnEvent, WatchEvent } from '../types.ts'

/** Keeps each setWatches request far below jute.maxbuffer. */
const REQUEST_BYTES = 128 << 10
const STRING_LENGTH_BYTES = 4

const FIRED_BY: Readonly<Record<WatchEvent['type'], readonly WatchKind[]>> = {
  created: ['data', 'exist'],
  changed: ['data', 'exist'],
  child: ['child'],
  deleted: ['data', 'exist', 'child'],
  'not-watching': [],
}

export class Watches {
  readonly #once: Readonly<Record<WatchKind, Map<string, OnEvent[]>>> = {
    data: new Map(),
    exist: new Map(),
    child: new Map(),
  }

  add(kind: WatchKind, path: string, onEvent: OnEvent): void {
    this.#once[kind].getOrInsertComputed(path, () => []).push(onEvent)
  }

  fire(event: WatchEvent): void {
    const { type, path } = event
    const listeners = FIRED_BY[type].flatMap((kind) => {
      const found = this.#once[kind].get(path) ?? []
      this.#once[kind].delete(path)
      return found
    })
    for (const onEvent of listeners) onEvent(event)
  }

  /** The requests that register all watches on a new connection. `zxid` is the last one that the session saw. */
  *restoring(zxid: bigint): Generator<Request<void>> {
    for (const kind of ['data', 'exist', 'child'] as const) {
      for (const paths of batches([...this.#once[kind].keys()])) yield setWatches(zxid, kind, paths)
    }
  }
}

function* batches(paths: readonly string[]): Generator<readonly string[]> {
  let from = 0
  let bytes = 0
  for (const [i, path] of paths.entries()) {
    bytes += STRING_LENGTH_BYTES + Buffer.byteLength(path)
    if (bytes < REQUEST_BYTES && i < paths.length - 1) continue
    yield paths.slice(from, i + 1)
    from = i + 1
    bytes = 0
  }
}
