/* A view of a store whose writes go into another, so that a backup can be tried without changing the repository. */

import { keysOf, listAll, type ObjectBody, type ObjectEntry, type ObjectStore } from './object-store.ts'

export class OverlayStore implements ObjectStore {
  readonly location: string
  readonly #base: ObjectStore
  readonly #changes: ObjectStore
  /** The keys whose object in the base has been replaced or deleted, or would be if it existed. */
  readonly #hiddenKeys = new Set<string>()

  /** `changes` must be empty. Neither store is closed with this one. */
  constructor(base: ObjectStore, changes: ObjectStore) {
    this.location = base.location
    this.#base = base
    this.#changes = changes
  }

  async put(key: string, body: ObjectBody): Promise<void> {
    await this.#changes.put(key, body)
    this.#hiddenKeys.add(key)
  }

  async putIfAbsent(key: string, body: Uint8Array): Promise<boolean> {
    const existing = await this.get(key)
    if (existing !== undefined) {
      // A stream must be started to be closed.
      for await (const _ of existing) break
      return false
    }
    await this.put(key, body)
    return true
  }

  get(key: string): Promise<AsyncIterable<Uint8Array> | undefined> {
    return (this.#hiddenKeys.has(key) ? this.#changes : this.#base).get(key)
  }

  async *list(prefix: string): AsyncIterable<ObjectEntry> {
    const [stored, added] = await Promise.all([listAll(this.#base, prefix), listAll(this.#changes, prefix)])
    const visible = stored.filter(({ key }) => !this.#hiddenKeys.has(key))
    yield* [...visible, ...added].sort((a, b) => (a.key < b.key ? -1 : 1))
  }

  async *keys(prefix: string): AsyncIterable<readonly string[]> {
    for await (const page of keysOf(this.#base, prefix)) yield page.filter((key) => !this.#hiddenKeys.has(key))
    yield* keysOf(this.#changes, prefix)
  }

  async delete(key: string): Promise<void> {
    this.#hiddenKeys.add(key)
    await this.#changes.delete(key)
  }

  discardIncomplete(beforeMs: number): Promise<void> {
    return this.#changes.discardIncomplete(beforeMs)
  }

  close(): void {}
}
