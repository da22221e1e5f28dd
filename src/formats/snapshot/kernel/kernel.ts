import { type Memory, VECTOR_GAP } from '../../kernel/kernel.ts'
import type { NodeLines } from './lines.ts'
import type { UsageCounter } from './usage.ts'

/**
 * Frames snapshot nodes in the kernel's memory. Input is read directly into `bytes()`, so nothing is copied. All
 * positions are indices into that memory.
 */
export interface SnapshotKernel extends Memory {
  /** Starts a new snapshot. */
  begin(): void
  /**
   * Frames the znodes in [from, to), up to the table's capacity, and returns their count. `before` is the start of the
   * previous znode, or 0.
   */
  frame(from: number, to: number, before: number, options: FrameOptions): number
  /** Why and where the last `frame` ended. */
  stopKind(): NodeStop
  stopAt(): number
  /** ROW_WORDS words per znode; see ROW. */
  table(): Uint32Array
  /** The Adler-32 of `length` bytes at `at`, continuing from `start` (initially 1). */
  adler32(at: number, length: number, start: number): number
  /** Covers all znodes since `begin`. */
  summary(): NodeSummary
  readonly lines: NodeLines
  readonly usage: UsageCounter
}

export interface FrameOptions {
  /** The longest string that a server accepts. Longer ones are flagged OVER_LIMIT. */
  readonly limit: number
  /** The longest string length that is considered valid. */
  readonly maxLength: number
  /** Add the nodes to the digest. */
  readonly digest: boolean
}

export interface NodeSummary {
  /** The highest czxid, mzxid or pzxid, or null if there are no nodes. */
  readonly maxZxid: bigint | null
  /** The latest ctime or mtime in ms since 1970, or null if there are no nodes. */
  readonly maxTimeMs: bigint | null
  /** Tree digest, version 2. */
  readonly digest: bigint
  /** The digest that a server in a non-UTF-8 locale computes. */
  readonly asciiDigest: bigint
}

/** The reason why framing stopped. The values must match assembly/index.ts. */
export const NODE_STOP = {
  /** The input ends before the node does. */
  needMore: 0,
  tableFull: 1,
  /** The path "/", which ends the nodes. */
  end: 2,
  badPathLength: 3,
  nullPath: 4,
  badDataLength: 5,
} as const

export type NodeStop = (typeof NODE_STOP)[keyof typeof NODE_STOP]

/** The word indexes within a row. */
export const ROW = {
  /** The position of the path length, which the path follows. */
  at: 0,
  /** The position of the data length, which the data follows. */
  dataAt: 1,
  /** The position of the ACL reference, which the stat follows (STAT). */
  aclAt: 2,
  /** NODE_FLAG; the depth of the node in the upper 24 bits. */
  flags: 3,
  /** Two words. */
  hash: 4,
} as const

export const ROW_WORDS = 6
/** The position of the depth in the `flags` word. */
export const DEPTH_SHIFT = 8

export const NODE_FLAG = {
  /** The parent is neither the previous znode nor one of its ancestors. */
  parentNotOpen: 1,
  /** The path or the data is longer than `limit`. */
  overLimit: 2,
  /** A non-empty path without a slash, which a server treats as the root. */
  noSlash: 4,
  /** Below /zookeeper/. */
  system: 8,
  /** ephemeralOwner is not zero. */
  owned: 16,
  /** Set for the first znode with each ACL and each owner. Later znodes may also have it. */
  firstUse: 32,
} as const

/** The capacity of the table, in rows. */
export const ROWS = 1 << 14
/** The memory layout: the module's static data, the table, the line writer's output, and the caller's bytes. */
export const TABLE_AT = 6 << 16
export const OUTPUT_AT = TABLE_AT + ROWS * ROW_WORDS * 4
export const OUTPUT_BYTES = 1 << 20
export const FIRST_FREE = OUTPUT_AT + OUTPUT_BYTES + VECTOR_GAP
