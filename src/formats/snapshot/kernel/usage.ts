/* The counters that `zkops snapshot du` shares with the kernel. assembly/usage.ts uses the same layout. */

/** The indexes of the totals, which come first. */
export const USAGE = {
  /** The running totals of znodes and data bytes. */
  nodes: 0,
  dataBytes: 1,
  /** The level of the last znode, or -1 before the first. */
  level: 2,
} as const

/** The indexes within each level's counters, which start at USAGE_HEAD. */
export const USAGE_LEVEL = {
  /** The totals before this level's open znode. */
  nodesBefore: 0,
  bytesBefore: 1,
  pathBytes: 2,
  /** The number of children of the open znode, and the total length of their paths. */
  children: 3,
  childPathBytes: 4,
  /** The totals of all znodes at this level. */
  nodes: 5,
  dataBytes: 6,
  /** 1 if the open znode is among those with the most children. */
  wide: 7,
} as const

export const USAGE_HEAD = 8
export const USAGE_LEVEL_NUMBERS = 8
/** The maximum number of levels. */
export const USAGE_LEVELS = 256
export const USAGE_NUMBERS = USAGE_HEAD + USAGE_LEVELS * USAGE_LEVEL_NUMBERS

export interface UsageCounter {
  /** A view of the USAGE_NUMBERS counters, valid until the kernel's memory grows. */
  numbers(): Float64Array
  /**
   * Counts rows [row, count) of the kernel's table and returns the first one that the caller must handle: a level up to
   * `depth`, a value above `maxBytes`, or a parent that exceeds `maxChildren`. `base` is the depth of level 0.
   */
  count(row: number, count: number, limits: UsageLimits): number
}

export interface UsageLimits {
  readonly base: number
  readonly depth: number
  readonly maxChildren: number
  readonly maxBytes: number
}
