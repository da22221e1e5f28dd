/*
 * The storage under a backup repository. It offers only what both a directory and S3 can do: no rename, no append and
 * no lock. Keys are relative to the repository, use `/` as the separator and contain only `A-Za-z0-9._-`.
 *
 * Implementations throw a ZkopsError that names the location: `stopped.output` if a write fails, `input.*` if a read
 * fails, and `server.*` if a service is unreachable. The archiver retries after all of them.
 */

export interface ObjectEntry {
  readonly key: string
  readonly size: number
  /** The modification time, according to the store's clock. */
  readonly modifiedMs: number
}

/**
 * A stream has an unknown length and can be read only once. If it throws, the put fails with that error.
 * A chunk is valid only until the next one is requested.
 */
export type ObjectBody = Uint8Array | AsyncIterable<Uint8Array>

export interface ObjectStore {
  /** The absolute path or URL, as `--repo` accepts it. */
  readonly location: string
  /** Stores or replaces an object. Readers see all of it or none, and it is durable when the call returns. */
  put(key: string, body: ObjectBody): Promise<void>
  /** Like `put`, but returns false and changes nothing if the key exists. */
  putIfAbsent(key: string, body: Uint8Array): Promise<boolean>
  /**
   * Returns undefined if the key does not exist. The caller must consume the stream or break out of its loop, and may
   * free the chunks.
   */
  get(key: string): Promise<AsyncIterable<Uint8Array> | undefined>
  /**
   * Lists all objects under `prefix`, which is empty or ends with `/`, at any depth and in ascending key order. Pages
   * are fetched as the caller advances. A repository that does not exist has no objects.
   */
  list(prefix: string): AsyncIterable<ObjectEntry>
  /** Lists the keys directly under `prefix`, in pages and in any order. Provided if it is cheaper than `list`. */
  keys?(prefix: string): AsyncIterable<readonly string[]>
  /** Succeeds if the key does not exist. */
  delete(key: string): Promise<void>
  /** Discards incomplete uploads that were last active before `beforeMs`. */
  discardIncomplete(beforeMs: number): Promise<void>
  /** Releases connections. */
  close(): void
}

/** The content of a small object, or undefined if it does not exist. Reading stops once `limit` is exceeded. */
export async function getBytes(store: ObjectStore, key: string, limit: number): Promise<Buffer | undefined> {
  const stream = await store.get(key)
  if (stream === undefined) return undefined
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of stream) {
    chunks.push(chunk)
    size += chunk.length
    if (size > limit) break
  }
  return chunks.length === 1 && Buffer.isBuffer(chunks[0]) ? chunks[0] : Buffer.concat(chunks)
}

/** Yields at least the keys directly under `prefix`, in pages and in any order. */
export async function* keysOf(store: ObjectStore, prefix: string): AsyncIterable<readonly string[]> {
  if (store.keys !== undefined) return yield* store.keys(prefix)
  for await (const { key } of store.list(prefix)) yield [key]
}

export function listAll(store: ObjectStore, prefix: string): Promise<ObjectEntry[]> {
  return Array.fromAsync(store.list(prefix))
}
