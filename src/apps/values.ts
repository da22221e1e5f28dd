/* Reads the values of znodes in batches. */

import type { Absent, TreeSource } from '../znodes/source.ts'

export type Value = Uint8Array | null | Absent

export interface ValueReader {
  /** Visits the values in any order, without keeping them. */
  each(paths: readonly string[], visit: (value: Value, index: number) => void): Promise<void>
  all(paths: readonly string[]): Promise<readonly Value[]>
  one(path: string): Promise<Value>
}

interface Request {
  readonly paths: readonly string[]
  readonly visit: (value: Value, index: number) => void
}

/**
 * Batches all value reads that the applications request in one turn of the event loop. Offline, a batch is one pass
 * over each file. On a live server, its requests are pipelined.
 */
export function valueReader(source: TreeSource): ValueReader {
  let pendingBatch: { readonly requests: Request[]; readonly done: Promise<void> } | undefined
  const each: ValueReader['each'] = async (paths, visit) => {
    if (paths.length === 0) return
    if (pendingBatch === undefined) {
      const requests: Request[] = []
      const done = new Promise((resolve) => setImmediate(resolve)).then(() => {
        pendingBatch = undefined
        return readBatch(source, requests)
      })
      pendingBatch = { requests, done }
    }
    pendingBatch.requests.push({ paths, visit })
    await pendingBatch.done
  }

  const all: ValueReader['all'] = async (paths) => {
    const values = new Array<Value>(paths.length)
    await each(paths, (value, index) => {
      values[index] = value
    })
    return values
  }
  const readOne: ValueReader['one'] = async (path) => {
    const values = await all([path])
    return values[0] as Value
  }
  return { each, all, one: readOne }
}

async function readBatch(source: TreeSource, requests: readonly Request[]): Promise<void> {
  const paths = requests.flatMap((request) => request.paths)
  // These map an index in `paths` back to its request, and to the position within that request.
  const requestOf = new Uint32Array(paths.length)
  const requestStarts: number[] = []
  let end = 0
  for (const [i, request] of requests.entries()) {
    requestStarts.push(end)
    requestOf.fill(i, end, end + request.paths.length)
    end += request.paths.length
  }
  for await (const { index, bytes } of source.values(paths)) {
    const i = requestOf[index]!
    requests[i]!.visit(bytes, index - requestStarts[i]!)
  }
}

export function bytesOf(value: Value | undefined): Uint8Array | null {
  return value instanceof Uint8Array ? value : null
}
