/*
 * The allocator for rows, ACLs and tables. Blocks are multiples of eight bytes, taken from the start of the free space,
 * and freed blocks go on a free list per size. Blocks above 1 KiB (hash tables) are rounded up to a power of two. An
 * outgrown table is split into small blocks.
 *
 * If the memory (4 GiB) runs out, `full` is set and the call traps.
 */
const SMALL: u32 = 1024
const SMALL_CLASSES: u32 = 129
const MAX_GROW_PAGES: u32 = 1024

/** The first free block of each size: by eight bytes up to SMALL, then by powers of two. */
const freeLists = memory.data((129 + 32) * 4, 8)

let top: u32 = 0
let spare: u32 = 0
let spareEnd: u32 = 0

export let full: u32 = 0

/** The heap owns all memory from `at` on. */
export function openHeap(at: u32): void {
  top = (at + 7) & ~7
  spare = 0
  spareEnd = 0
  memory.fill(freeLists, 0, (129 + 32) * 4)
}

/** The address after the last byte in use. */
export function heapEnd(): u32 {
  return top
}

function grow(bytes: u32): u32 {
  const at = top
  // The sum needs 64 bits, because it may overflow. Vector loads read up to 32 bytes past a block.
  const requiredBytes = <u64>at + bytes + 64
  if (requiredBytes > 0xffff0000) return fail()
  const currentBytes = <u64>memory.size() << 16
  if (requiredBytes > currentBytes) {
    // Grow in large steps: every growth triggers a garbage collection, and untouched pages cost nothing.
    const pages = max<u32>(<u32>((requiredBytes - currentBytes + 0xffff) >> 16), min<u32>(memory.size(), MAX_GROW_PAGES))
    if (memory.grow(pages) < 0 && memory.grow(<u32>((requiredBytes - currentBytes + 0xffff) >> 16)) < 0) return fail()
  }
  top = at + bytes
  return at
}

/** Traps, with `full` set for the caller. */
function fail(): u32 {
  full = 1
  unreachable()
  return 0
}

// @ts-ignore: decorator
@inline
function slotOf(bytes: u32): u32 {
  return bytes <= SMALL ? <u32>freeLists + ((bytes >>> 3) << 2) : <u32>freeLists + ((SMALL_CLASSES + 31 - clz(bytes)) << 2)
}

// @ts-ignore: decorator
@inline
function blockSize(bytes: u32): u32 {
  if (bytes <= SMALL) return (max<u32>(bytes, 8) + 7) & ~7
  if (bytes > 0x80000000) fail()
  return bytes & (bytes - 1) ? 1 << (32 - clz(bytes)) : bytes
}

export function allocate(bytes: u32): u32 {
  const size = blockSize(bytes)
  const slot = slotOf(size)
  const found = load<u32>(slot)
  if (found != 0) {
    store<u32>(slot, load<u32>(found))
    return found
  }
  if (size <= SMALL && spareEnd - spare >= size) {
    const at = spare
    spare += size
    return at
  }
  return grow(size)
}

export function deallocate(at: u32, bytes: u32): void {
  const size = blockSize(bytes)
  if (size > SMALL && size > spareEnd - spare) {
    spare = at
    spareEnd = at + size
    return
  }
  const slot = slotOf(size)
  store<u32>(at, load<u32>(slot))
  store<u32>(slot, at)
}

/** Copies names and paths between disjoint blocks. memory.copy is a runtime call, which costs more than the copy. */
export function copyShort(to: u32, from: u32, length: u32): void {
  if (length < 8) {
    for (let i: u32 = 0; i < length; i++) store<u8>(to + i, load<u8>(from + i))
    return
  }
  // The last word may overlap the previous one.
  const last = length - 8
  for (let i: u32 = 0; i < last; i += 8) store<u64>(to + i, load<u64>(from + i))
  store<u64>(to + last, load<u64>(from + last))
}
