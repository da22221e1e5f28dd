/* The snapshot kernel in JavaScript. It is the oracle of the WebAssembly kernel. */

import { crc32 } from 'node:zlib'
import { adler32 } from '../../../../src/formats/checksum/adler32.ts'
import { INT_BYTES, NULL_LENGTH } from '../../../../src/formats/jute/sizes.ts'
import {
  DEPTH_SHIFT,
  FIRST_FREE,
  type FrameOptions,
  NODE_FLAG,
  NODE_STOP,
  type NodeStop,
  ROW,
  ROW_WORDS,
  ROWS,
  type SnapshotKernel,
} from '../../../../src/formats/snapshot/kernel/kernel.ts'
import { USAGE_NUMBERS } from '../../../../src/formats/snapshot/kernel/usage.ts'
import { AFTER_DATA_BYTES, SLASH, STAT, statInDigestOrder } from '../../../../src/formats/snapshot/node.ts'
import { PlainMemory } from './memory.ts'
import { pathHash } from './path-hash.ts'

const QUESTION_MARK = 0x3f
const SYSTEM_PREFIX = Buffer.from('/zookeeper/')

export function plainSnapshotKernel(): SnapshotKernel {
  const memory = new PlainMemory(FIRST_FREE)
  const table = new Uint32Array(ROWS * ROW_WORDS)
  const usageNumbers = new Float64Array(USAGE_NUMBERS)
  let stopKind: NodeStop = NODE_STOP.needMore
  let stopAt = 0
  let maxZxid: bigint | null = null
  let maxTimeMs: bigint | null = null
  let digest = 0n
  /** The digest that results if non-ASCII characters in paths are replaced; see `asciiPath`. */
  let asciiDigest = 0n

  const addToDigest = (path: Uint8Array, data: Uint8Array, aclAt: number): void => {
    const digestStat = statInDigestOrder(memory.bytes.subarray(aclAt, aclAt + AFTER_DATA_BYTES))
    const checksumWith = (name: Uint8Array) => BigInt(crc32(digestStat, crc32(data, crc32(name))))
    digest = BigInt.asUintN(64, digest + checksumWith(path))
    asciiDigest = BigInt.asUintN(64, asciiDigest + checksumWith(asciiPath(path)))
  }

  const updateMaxima = (aclAt: number): void => {
    const field = (offset: number) => memory.view.getBigInt64(aclAt + offset)
    maxZxid = highest(maxZxid, field(STAT.czxid), field(STAT.mzxid), field(STAT.pzxid))
    maxTimeMs = highest(maxTimeMs, field(STAT.ctime), field(STAT.mtime))
  }

  /** Adds the complete znode at `at` to the table and the summary, and returns its end. */
  const addNode = (row: number, at: number, previousNodeAt: number, options: FrameOptions): number => {
    const { bytes, view } = memory
    const pathLength = view.getUint32(at)
    const pathAt = at + INT_BYTES
    const dataAt = pathAt + pathLength
    const dataLength = dataLengthAt(view, dataAt)
    const aclAt = dataAt + INT_BYTES + dataLength

    const isSystem = pathLength >= SYSTEM_PREFIX.length && SYSTEM_PREFIX.every((byte, i) => bytes[pathAt + i] === byte)
    // This kernel does not track which ACL references it has seen, so it flags every znode as a possible first use.
    let flags = NODE_FLAG.firstUse | parentFlag(memory, pathAt, pathLength, previousNodeAt)
    if (isSystem) flags |= NODE_FLAG.system
    if (view.getBigInt64(aclAt + STAT.ephemeralOwner) !== 0n) flags |= NODE_FLAG.owned
    if (pathLength > options.limit || dataLength > options.limit) flags |= NODE_FLAG.overLimit

    // Each server rewrites /zookeeper/config at startup with the current time, so it is left out of the maxima.
    if (!isConfigPath(bytes, pathAt, dataAt)) updateMaxima(aclAt)
    if (options.digest && !isSystem) {
      addToDigest(bytes.subarray(pathAt, dataAt), bytes.subarray(dataAt + INT_BYTES, aclAt), aclAt)
    }

    const [hash1, hash2, depth] = pathHash(bytes, pathAt, dataAt)
    const rowStart = row * ROW_WORDS
    table[rowStart + ROW.at] = at
    table[rowStart + ROW.dataAt] = dataAt
    table[rowStart + ROW.aclAt] = aclAt
    table[rowStart + ROW.flags] = (depth << DEPTH_SHIFT) | flags
    table[rowStart + ROW.hash] = hash1
    table[rowStart + ROW.hash + 1] = hash2
    return aclAt + AFTER_DATA_BYTES
  }

  return {
    bytes: () => memory.bytes,
    reserve: (size) => memory.reserve(size),
    begin() {
      maxZxid = null
      maxTimeMs = null
      digest = 0n
      asciiDigest = 0n
    },
    frame(from, to, previousStart, options) {
      let at = from
      let previousNodeAt = previousStart
      let rows = 0
      stopKind = NODE_STOP.tableFull
      while (rows < ROWS) {
        const stopReason = findStopReason(memory, at, to, options.maxLength)
        if (stopReason !== undefined) {
          stopKind = stopReason
          break
        }
        const end = addNode(rows, at, previousNodeAt, options)
        previousNodeAt = at
        at = end
        rows++
      }
      stopAt = at
      return rows
    },
    stopKind: () => stopKind,
    stopAt: () => stopAt,
    table: () => table,
    adler32: (at, length, start) => adler32(memory.bytes, start, at, at + length),
    summary: () => ({ maxZxid, maxTimeMs, digest, asciiDigest }),
    lines: undefined,
    // There is no fast path: the caller handles every znode.
    usage: { numbers: () => usageNumbers, count: (row) => row },
  }
}

/** Why framing must stop at `at`, or undefined if a complete znode starts there. */
function findStopReason({ bytes, view }: PlainMemory, at: number, to: number, maxLength: number): NodeStop | undefined {
  if (to - at < INT_BYTES) return NODE_STOP.needMore
  const pathLength = view.getUint32(at)
  if (pathLength === NULL_LENGTH) return NODE_STOP.nullPath
  if (pathLength > maxLength) return NODE_STOP.badPathLength

  const dataAt = at + INT_BYTES + pathLength
  if (dataAt > to) return NODE_STOP.needMore
  // The path "/" marks the end of the znodes. The root itself has an empty path.
  if (pathLength === 1 && bytes[at + INT_BYTES] === SLASH) return NODE_STOP.end

  if (to - dataAt < INT_BYTES) return NODE_STOP.needMore
  const dataLength = dataLengthAt(view, dataAt)
  if (dataLength > maxLength) return NODE_STOP.badDataLength
  return dataAt + INT_BYTES + dataLength + AFTER_DATA_BYTES > to ? NODE_STOP.needMore : undefined
}

function dataLengthAt(view: DataView, at: number): number {
  const stored = view.getUint32(at)
  return stored === NULL_LENGTH ? 0 : stored
}

/** The NODE_FLAG of a znode that does not follow its parent, or 0. */
function parentFlag(memory: PlainMemory, pathAt: number, pathLength: number, previousNodeAt: number): number {
  if (pathLength === 0) return 0
  let parentLength = pathLength - 1
  while (parentLength >= 0 && memory.bytes[pathAt + parentLength] !== SLASH) parentLength--
  if (parentLength < 0) return NODE_FLAG.noSlash
  return isPreviousOrAncestor(memory, pathAt, parentLength, previousNodeAt) ? 0 : NODE_FLAG.parentNotOpen
}

/** Whether the path is that of the znode at `previousNodeAt`, or of one of its ancestors. */
function isPreviousOrAncestor(
  { bytes, view }: PlainMemory,
  pathAt: number,
  length: number,
  previousNodeAt: number,
): boolean {
  // Position 0 means that there is no previous znode.
  if (previousNodeAt === 0) return false
  const previousLength = view.getUint32(previousNodeAt)
  const previousPathAt = previousNodeAt + INT_BYTES
  if (previousLength < length) return false
  for (let i = 0; i < length; i++) if (bytes[pathAt + i] !== bytes[previousPathAt + i]) return false
  return previousLength === length || bytes[previousPathAt + length] === SLASH
}

/** Replaces each non-ASCII character with a question mark, as a JVM in the C locale does. */
function asciiPath(path: Uint8Array): Uint8Array {
  // Dropping the continuation bytes of UTF-8 (10xxxxxx) leaves one byte per character.
  const leadBytes = path.filter((byte) => (byte & 0xc0) !== 0x80)
  return leadBytes.map((byte) => (byte < 0x80 ? byte : QUESTION_MARK))
}

const CONFIG_PATH = Buffer.from('/zookeeper/config')

/** Whether the path in [from, to) is /zookeeper/config. */
function isConfigPath(bytes: Uint8Array, from: number, to: number): boolean {
  return to - from === CONFIG_PATH.length && CONFIG_PATH.equals(bytes.subarray(from, to))
}

function highest(initial: bigint | null, ...values: readonly bigint[]): bigint | null {
  return values.reduce((max: bigint | null, value) => (max === null || value > max ? value : max), initial)
}
