/* Reads data objects and checks them against their manifests. */

import { createHash } from 'node:crypto'
import { pipeline, type Writable } from 'node:stream'
import { constants, createGunzip, createZstdDecompress } from 'node:zlib'
import { LOG_HEADER_BYTES } from '../formats/txnlog/header.ts'
import { FIELD, RECORD_OVERHEAD } from '../formats/txnlog/ops.ts'
import { createBufferReleaser } from '../io/release-buffers.ts'
import { ZkopsError } from '../support/errors.ts'
import { damagedObject, isZstd, type StoredObject } from './format.ts'
import type { Piece } from './history.ts'
import type { Repository } from './repository.ts'

const release = createBufferReleaser()

/** A replay reads this much in each turn of the event loop. With larger chunks, it falls behind the transfers. */
const CHUNK_BYTES = 512 << 10
/** The length of a record follows its checksum. */
const CHECKSUM_BYTES = 8

/** Yields the stored bytes. Throws `input.damaged-object` at the end if their size or hash is wrong. */
async function* readStoredBytes(
  repository: Repository,
  object: StoredObject,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const file = repository.name(object.key)
  const stream = await repository.store.get(object.key)
  if (stream === undefined) throw damagedObject(file, 'the object is missing')
  const hash = createHash('sha256')
  let size = 0
  for await (const chunk of stream) {
    signal.throwIfAborted()
    hash.update(chunk)
    size += chunk.length
    yield chunk
  }
  if (size !== object.size) throw damagedObject(file, `it has ${size} bytes instead of ${object.size}`)
  if (hash.digest('hex') !== object.sha256) throw damagedObject(file, 'SHA-256 mismatch')
}

/** Verifies the size and hash, which needs no decryption key. Throws `input.damaged-object`. */
export async function checkObject(repository: Repository, object: StoredObject, signal: AbortSignal): Promise<void> {
  // The checks run at the end of the stream.
  for await (const chunk of readStoredBytes(repository, object, signal)) release(chunk)
}

/**
 * The ZooKeeper file in an object. It is verified only once the stream has ended, and a chunk is valid until the next
 * one is requested. Throws `input.damaged-object`.
 */
export async function* objectBytes(
  repository: Repository,
  object: StoredObject,
  signal: AbortSignal,
): AsyncIterable<Buffer> {
  const decrypt = await repository.decryption()
  const storedChunks = readStoredBytes(repository, object, signal)
  const createDecompressor = isZstd(object) ? createZstdDecompress : createGunzip
  const decompressor = createDecompressor({ chunkSize: Math.min(CHUNK_BYTES, object.rawBytes + constants.Z_MIN_CHUNK) })
  let size = 0
  try {
    const compressed = decrypt === undefined ? releaseWhenConsumed(decompressor, storedChunks) : decrypt(storedChunks)
    // The loop receives the errors of the pipeline, so the callback has nothing to do.
    for await (const chunk of pipeline(compressed, decompressor, () => {})) {
      size += chunk.length
      if (size > object.rawBytes) break
      yield chunk
      release(chunk)
    }
  } catch (error) {
    if (error instanceof ZkopsError || signal.aborted) throw error
    // The cause is either a damaged object or a store failure. A second read throws if the object is damaged.
    await checkObject(repository, object, signal)
    throw new ZkopsError('input.unreadable', `cannot read ${repository.name(object.key)}: ${(error as Error).message}`)
  }
  // zlib ends silently at trailing zeros, possibly before the hash has been compared, so the size is checked too.
  if (size !== object.rawBytes) throw damagedObject(repository.name(object.key), 'its content has the wrong size')
}

/** Frees each chunk that `consumer` has finished with, so that garbage does not add to the memory of a replay. */
async function* releaseWhenConsumed(consumer: Writable, chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const chunk of chunks) {
    yield chunk
    if (consumer.writable && consumer.writableLength === 0) release(chunk)
  }
}

/**
 * The records of a piece, without a file header. A chunk is valid until the next one is requested, and consists of
 * whole records if `aligned` is set.
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: The inner loop runs for every record, and its position and counter carry over from one chunk to the next.
export async function* pieceBytes(
  repository: Repository,
  { log, fromZxid, toZxid }: Piece,
  signal: AbortSignal,
  { aligned = false } = {},
): AsyncIterable<Buffer> {
  const canPassThrough = !aligned && fromZxid === log.first.zxid && toZxid === log.last.zxid
  // The zxids in a stored log are consecutive, so records are selected by their position.
  const firstIndex = Number(fromZxid - log.first.zxid)
  const lastIndex = Number(toZxid - log.first.zxid)
  let headerBytesLeft = LOG_HEADER_BYTES
  let recordIndex = 0
  let partialRecord: Buffer = Buffer.alloc(0)
  for await (const chunk of objectBytes(repository, log, signal)) {
    const body = chunk.subarray(headerBytesLeft)
    headerBytesLeft = Math.max(0, headerBytesLeft - chunk.length)
    if (canPassThrough) yield body
    // After the last selected record, the stream is still read to its end, where the object is verified.
    if (canPassThrough || recordIndex > lastIndex) continue
    const bytes = partialRecord.length === 0 ? body : Buffer.concat([partialRecord, body])
    let selectionStart = 0
    let at = 0
    // The length of a record can be read once the bytes before its session id are present.
    while (recordIndex <= lastIndex && at + FIELD.session <= bytes.length) {
      const recordEnd = at + recordBytesAt(bytes, at)
      if (recordEnd > bytes.length) break
      at = recordEnd
      if (recordIndex < firstIndex) selectionStart = at
      recordIndex++
    }
    if (at > selectionStart) yield bytes.subarray(selectionStart, at)
    // The chunk is about to be released, so the remainder is copied.
    partialRecord = Buffer.from(bytes.subarray(at))
  }
}

/** The size of the whole record that starts at a position. */
export function recordBytesAt(bytes: Buffer, at: number): number {
  return bytes.readUInt32BE(at + CHECKSUM_BYTES) + RECORD_OVERHEAD
}
