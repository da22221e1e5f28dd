/*
 * The fast path of `zkops snapshot du`. It counts znodes that are deeper than the listed prefixes and affect neither
 * the largest values nor the widest parents. ../usage.ts describes the counters.
 */

/** These must match ../usage.ts. */
const LEVELS: i32 = 256
const HEAD_BYTES: usize = 64
const LEVEL_BYTES: usize = 64

const numbers: usize = memory.data(16448, 16)

export function usageAt(): u32 {
  return <u32>numbers
}

// @ts-ignore: decorator
@inline
function levelAt(level: i32): usize {
  return numbers + HEAD_BYTES + <usize>level * LEVEL_BYTES
}

// @ts-ignore: decorator
@inline
function add(at: usize, value: f64): void {
  store<f64>(at, load<f64>(at) + value)
}

/** Counts rows of `table` from `row`. Returns the first row that the caller must handle, or `count`. */
export function countQuiet(
  table: u32,
  row: u32,
  count: u32,
  base: i32,
  depth: i32,
  maxChildren: f64,
  maxBytes: f64,
): u32 {
  let nodes = load<f64>(numbers)
  let dataBytes = load<f64>(numbers, 8)
  let level = <i32>load<f64>(numbers, 16)
  for (; row < count; row++) {
    const at = table + row * 24
    const flags = load<u32>(at, 12)
    const rowLevel = <i32>(flags >>> 8) - base
    // Flag 1 is PARENT_NOT_OPEN.
    if ((flags & 1) != 0 || rowLevel <= depth || rowLevel > level + 1 || rowLevel >= LEVELS) break
    const dataAt = load<u32>(at, 4)
    const size = <f64>(load<u32>(at, 8) - dataAt - 4)
    const own = levelAt(rowLevel)
    const parent = own - LEVEL_BYTES
    const children = load<f64>(parent, 24) + 1
    if (size > maxBytes || (children > maxChildren && load<f64>(parent, 56) == 0)) break
    let closed = level
    while (closed >= rowLevel && load<f64>(levelAt(closed), 56) == 0) closed--
    if (closed >= rowLevel) break

    const length = <f64>(dataAt - load<u32>(at) - 4)
    store<f64>(parent, children, 24)
    add(parent + 32, length)
    store<f64>(own, nodes)
    store<f64>(own, dataBytes, 8)
    store<f64>(own, length, 16)
    store<f64>(own, 0, 24)
    store<f64>(own, 0, 32)
    store<f64>(own, 0, 56)
    add(own + 40, 1)
    add(own + 48, size)
    nodes += 1
    dataBytes += size
    level = rowLevel
  }
  store<f64>(numbers, nodes)
  store<f64>(numbers, dataBytes, 8)
  store<f64>(numbers, <f64>level, 16)
  return row
}
