/* Writes one data object. Blocks are compressed in parallel as separate zstd frames, which zstd reads as one file. */

import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { createBufferReleaser } from '../io/release-buffers.ts'
import { BLOCK_BYTES, type Compressor } from './compressor.ts'
import { encryptor } from './encryption.ts'
import type { StoredObject } from './format.ts'
import type { Repository } from './repository.ts'
import { randomId } from './unique-names.ts'

const release = createBufferReleaser()

export interface UploadTarget {
  readonly repository: Repository
  readonly timeline: number
  readonly compressor: Compressor
}

export class Upload {
  readonly #timeline: number
  readonly #key: string
  readonly #compressor: Compressor
  readonly #queue: PassThrough
  readonly #hash = createHash('sha256')
  readonly #pendingPut: Promise<void>
  #block: Uint8Array | undefined
  #filledBytes = 0
  #size = 0
  #rawBytes = 0

  constructor({ repository, timeline, compressor }: UploadTarget, kind: 'log' | 'snapshot', zxid: bigint) {
    const suffix = repository.recipients.length === 0 ? '' : '.age'
    this.#timeline = timeline
    this.#key = `timelines/${timeline}/${kind}s/${kind}.${zxid.toString(16)}.${randomId()}.zst${suffix}`
    this.#compressor = compressor
    this.#queue = new PassThrough({ objectMode: true, highWaterMark: compressor.depth })
    this.#queue.on('error', () => {})
    this.#pendingPut = repository.store.put(this.#key, this.#body(repository.recipients))
    // `write` and `end` report the failure.
    this.#pendingPut.catch((error) => this.#queue.destroy(error))
  }

  get rawBytes(): number {
    return this.#rawBytes
  }

  /** The caller may reuse `bytes` once the call has resolved. */
  async write(bytes: Uint8Array): Promise<void> {
    this.#rawBytes += bytes.length
    for (let at = 0; at < bytes.length;) {
      this.#block ??= this.#compressor.newBlock()
      const part = bytes.subarray(at, at + BLOCK_BYTES - this.#filledBytes)
      this.#block.set(part, this.#filledBytes)
      this.#filledBytes += part.length
      at += part.length
      if (this.#filledBytes === BLOCK_BYTES) await this.#flush()
    }
  }

  /** Resolves when the object is durable. */
  async end(): Promise<Omit<StoredObject, 'largest'>> {
    await this.#flush()
    this.#queue.end()
    await this.#pendingPut
    const sha256 = this.#hash.digest('hex')
    return {
      timeline: this.#timeline,
      key: this.#key,
      size: this.#size,
      sha256,
      rawBytes: this.#rawBytes,
      compared: true,
    }
  }

  /** Stores nothing, unless `end` has succeeded. */
  async abort(): Promise<void> {
    this.#queue.destroy(new Error('the upload was cancelled'))
    await this.#pendingPut.catch(() => {})
  }

  async #flush(): Promise<void> {
    const block = this.#block
    if (block === undefined) return
    const frame = this.#compressor.compress(block, this.#filledBytes)
    // The queue reports the failure, unless the upload is cancelled first.
    frame.catch(() => {})
    this.#block = undefined
    this.#filledBytes = 0
    // If the queue has failed, awaiting the put throws the error of the store.
    if (this.#queue.destroyed) await this.#pendingPut
    if (!this.#queue.write({ frame })) await once(this.#queue, 'drain').catch(() => this.#pendingPut)
  }

  async *#frames(): AsyncIterable<Uint8Array> {
    for await (const { frame } of this.#queue) yield await frame
  }

  async *#body(recipients: readonly string[]): AsyncIterable<Uint8Array> {
    let chunks = this.#frames()
    if (recipients.length > 0) {
      const encrypt = await encryptor(recipients)
      chunks = encrypt(chunks)
    }
    for await (const chunk of chunks) {
      this.#hash.update(chunk)
      this.#size += chunk.length
      yield chunk
      // The store is done with the chunk. Freeing it now limits the archiver's memory use.
      if (recipients.length === 0) release(new Uint8Array(chunk.buffer))
    }
  }
}
