/* Writes one data object. Blocks are compressed in parallel as separate gzip members, which gunzip reads as one file. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { createBufferReleaser } from '../io/release-buffers.ts'
import { encryptor } from './encryption.ts'
import type { StoredObject } from './format.ts'
import { type Repository, randomId } from './repository.ts'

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
  readonly #stored: Promise<void>
  #block: Uint8Array | undefined
  #filled = 0
  #size = 0
  #rawBytes = 0

  constructor({ repository, timeline, compressor }: UploadTarget, kind: 'log' | 'snapshot', zxid: bigint) {
    const suffix = repository.recipients.length === 0 ? '' : '.age'
    this.#timeline = timeline
    this.#key = `timelines/${timeline}/${kind}s/${kind}.${zxid.toString(16)}.${randomId()}.gz${suffix}`
    this.#compressor = compressor
    this.#queue = new PassThrough({ objectMode: true, highWaterMark: compressor.depth })
    this.#queue.on('error', () => {})
    this.#stored = repository.store.put(this.#key, this.#body(repository.recipients))
    // `write` and `end` report the failure.
    this.#stored.catch((error) => this.#queue.destroy(error))
  }

  get rawBytes(): number {
    return this.#rawBytes
  }

  /** The caller may reuse `bytes` once the call has resolved. */
  async write(bytes: Uint8Array): Promise<void> {
    this.#rawBytes += bytes.length
    for (let at = 0; at < bytes.length; ) {
      this.#block ??= this.#compressor.newBlock()
      const part = bytes.subarray(at, at + BLOCK_BYTES - this.#filled)
      this.#block.set(part, this.#filled)
      this.#filled += part.length
      at += part.length
      if (this.#filled === BLOCK_BYTES) await this.#flush()
    }
  }

  /** Resolves when the object is durable. */
  async end(): Promise<Omit<StoredObject, 'largest'>> {
    await this.#flush()
    this.#queue.end()
    await this.#stored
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
    await this.#stored.catch(() => {})
  }

  async #flush(): Promise<void> {
    const block = this.#block
    if (block === undefined) return
    const member = this.#compressor.compress(block, this.#filled)
    // The queue reports the failure, unless the upload is cancelled first.
    member.catch(() => {})
    this.#block = undefined
    this.#filled = 0
    if (this.#queue.destroyed) await this.#stored
    if (!this.#queue.write({ member })) await once(this.#queue, 'drain').catch(() => this.#stored)
  }

  async *#members(): AsyncIterable<Uint8Array> {
    for await (const { member } of this.#queue) yield await member
  }

  async *#body(recipients: readonly string[]): AsyncIterable<Uint8Array> {
    const members = this.#members()
    for await (const chunk of recipients.length === 0 ? members : (await encryptor(recipients))(members)) {
      this.#hash.update(chunk)
      this.#size += chunk.length
      yield chunk
      // The store is done with the chunk. Freeing it now limits the archiver's memory use.
      if (recipients.length === 0) release(new Uint8Array(chunk.buffer))
    }
  }
}

export const BLOCK_BYTES = 512 << 10
/** A member fits one output buffer even if its block cannot be compressed. */
const ZLIB = { level: 1, chunkSize: BLOCK_BYTES + 4096 }

/** Compresses the blocks of data objects into gzip members. */
export class Compressor {
  /** How many blocks a writer should keep in progress. */
  readonly depth: number
  /** Reused, because the garbage collector lets many large buffers accumulate before it frees them. */
  readonly #idleBlocks: Uint8Array[] = []

  /** A parallel compressor uses all cores for large inputs. */
  constructor({ parallel = false } = {}) {
    this.depth = parallel ? 8 : 2
  }

  newBlock(): Uint8Array {
    return this.#idleBlocks.pop() ?? new Uint8Array(BLOCK_BYTES)
  }

  /** Compresses the start of a block from `newBlock`, which the caller must not use again. */
  async compress(block: Uint8Array, length: number): Promise<Uint8Array> {
    const member = await promisify(gzip)(block.subarray(0, length), ZLIB)
    this.#idleBlocks.push(block)
    return member
  }
}
