/* A mock of the object store, which is fast and can stop its user at any operation, as `kill -9` does. */
import type { ObjectBody, ObjectEntry, ObjectStore } from '../../../../src/backup/store/object-store.ts'

export class Killed extends Error {}

export type Objects = Map<string, { readonly bytes: Buffer; readonly modifiedMs: number }>

/** The repository that `openStore` opens in the model, and the writes that are left until the kill. */
export const storage = { objects: new Map() as Objects, writesLeft: Number.POSITIVE_INFINITY }

let interruption: { writes: number; readonly run: () => Promise<void> } | undefined

/** Runs `second` in the middle of `first`, after that many of its writes, or else afterwards. */
export async function interleave(
  first: () => Promise<void>,
  second: () => Promise<void>,
  writes: number,
): Promise<void> {
  interruption = { writes, run: second }
  try {
    await first()
    if (interruption === undefined) return
  } finally {
    interruption = undefined
  }
  await second()
}

async function beforeWrite(): Promise<void> {
  if (interruption !== undefined && interruption.writes-- <= 0) {
    const { run } = interruption
    interruption = undefined
    await run()
  }
  if (storage.writesLeft-- <= 0) throw new Killed()
}

export const memoryStore: ObjectStore = {
  location: 'memory',
  async put(key: string, body: ObjectBody): Promise<void> {
    const { objects } = storage
    const chunks: Buffer[] = []
    for await (const chunk of body instanceof Uint8Array ? [body] : body) chunks.push(Buffer.from(chunk))
    await beforeWrite()
    objects.set(key, { bytes: Buffer.concat(chunks), modifiedMs: Date.now() })
  },
  async putIfAbsent(key: string, body: Uint8Array): Promise<boolean> {
    await beforeWrite()
    if (storage.objects.has(key)) return false
    storage.objects.set(key, { bytes: Buffer.from(body), modifiedMs: Date.now() })
    return true
  },
  async get(key: string): Promise<AsyncIterable<Uint8Array> | undefined> {
    const object = storage.objects.get(key)
    if (object === undefined) return undefined
    return (async function* () {
      yield object.bytes
    })()
  },
  async *list(prefix: string): AsyncIterable<ObjectEntry> {
    for (const [key, { bytes, modifiedMs }] of [...storage.objects].sort(([a], [b]) => (a < b ? -1 : 1))) {
      if (key.startsWith(prefix)) yield { key, size: bytes.length, modifiedMs }
    }
  },
  async delete(key: string): Promise<void> {
    await beforeWrite()
    storage.objects.delete(key)
  },
  async discardIncomplete(): Promise<void> {},
  close(): void {},
}
