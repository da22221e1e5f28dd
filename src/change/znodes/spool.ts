/* Append-only storage for plans and values that may not fit in memory. It spills into an unlinked temporary file. */
import { randomBytes } from 'node:crypto'
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { temporaryParent } from '../../support/free-space.ts'

export interface Spool {
  /** Returns the offset of the item. */
  append(item: Uint8Array | string): number
  read(offset: number, length: number): Buffer
  /** The content in blocks, each of which holds whole items. */
  blocks(): Generator<Buffer>
  close(): void
}

const BLOCK_BYTES = 256 << 10

export function createSpool(): Spool {
  const blockSizes: number[] = []
  let descriptor: number | undefined
  const directory = temporaryParent()
  let spilledBytes = 0
  let tail = Buffer.alloc(0)
  let tailBytes = 0

  function spill(): void {
    try {
      if (descriptor === undefined) {
        const file = join(directory, `zkops-spool-${randomBytes(8).toString('hex')}`)
        descriptor = openSync(file, 'wx+', 0o600)
        unlinkSync(file)
      }
      writeFileSync(descriptor, tail.subarray(0, tailBytes))
    } catch (error) {
      const message = `cannot write a temporary file in ${directory} (${systemErrorCode(error)})`
      const hint = 'No changes were made. Free disk space, or set TMPDIR to a writable directory.'
      throw new ZkopsError('stopped.output', message, { hint, cause: error })
    }
    blockSizes.push(tailBytes)
    spilledBytes += tailBytes
    tailBytes = 0
  }

  function read(offset: number, length: number): Buffer {
    if (offset >= spilledBytes) return Buffer.from(tail.subarray(offset - spilledBytes, offset - spilledBytes + length))
    const bytes = Buffer.allocUnsafe(length)
    readSync(descriptor!, bytes, 0, length, offset)
    return bytes
  }

  return {
    read,
    append(item) {
      const length = Buffer.byteLength(item)
      if (tailBytes + length > tail.length && tailBytes > 0) spill()
      if (length > tail.length) tail = Buffer.allocUnsafe(Math.max(length, BLOCK_BYTES))
      if (typeof item === 'string') tail.write(item, tailBytes)
      else tail.set(item, tailBytes)
      tailBytes += length
      return spilledBytes + tailBytes - length
    },
    *blocks() {
      let offset = 0
      for (const size of blockSizes) {
        yield read(offset, size)
        offset += size
      }
      if (tailBytes > 0) yield tail.subarray(0, tailBytes)
    },
    close() {
      if (descriptor !== undefined) closeSync(descriptor)
      descriptor = undefined
    },
  }
}

/** Reads items that were appended as JSON, each followed by a comma. */
export function* jsonItems<T>(spool: Spool): Generator<T> {
  for (const block of spool.blocks()) yield* JSON.parse(`[${block.toString('utf8', 0, block.length - 1)}]`) as T[]
}
