/* Creates, updates and removes rows, and maintains the totals derived from them: kinds, sizes and the tree digest. */
import { advanceDifference, crc32 } from '../../../formats/kernel/assembly/crc32'
import { isSystem } from '../../../formats/kernel/assembly/system-paths'
import { aclMissing, detachAcl, attachAcl, releaseAcl } from './acls'
import { copyShort, deallocate, allocate } from './heap'
import { hasNonAscii } from './hash'
import {
  ACL,
  DIGEST,
  EXCLUDED,
  GHOST,
  HASH2,
  LENGTH,
  NAME,
  NAME_BYTES,
  nameLength,
  NEXT,
  NOT_ASCII,
  OFFSET,
  OWNER,
  PARENT,
  LOCATION,
  PREVIOUS,
  PZXID,
  REFS,
  STAT,
  STAT_BYTES,
  STATE,
} from './layout'
import { addSlot, openSlots, removeSlot, slotCount, slotTable } from './lookup'
import { openPaths, pathAt, pathState, utf16Length, writePath } from './paths'
import { firstEphemeral, setFirstEphemeral } from './sessions'

const CONTAINER: i64 = i64.MIN_VALUE


export let nodes: u32 = 0
export let ephemeralNodes: u32 = 0
export let containerNodes: u32 = 0
export let ttlNodes: u32 = 0
export let notAsciiNodes: u32 = 0
/** The total size of all values in bytes, and of all paths in UTF-16 code units. */
export let valueBytes: u64 = 0
export let pathUnits: u64 = 0
/** Sum of the rows' digests. */
export let treeDigest: u64 = 0
/** The JVM charset in which paths are encoded for the digest: 0 UTF-8, 1 US-ASCII, 2 ISO-8859-1. */
export let charset: u32 = 0
export let extendedTypes: bool = true
export let containers: bool = true

export function setTypes(extended: bool, container: bool): void {
  extendedTypes = extended
  containers = container
}

export function openRows(): void {
  openSlots()
  openPaths()
  nodes = ephemeralNodes = containerNodes = ttlNodes = notAsciiNodes = 0
  valueBytes = pathUnits = treeDigest = 0
  charset = 0
}

/** Creates and links a row below `parent` (0 for the root). The caller sets its stat and then calls `storeValue`. */
export function insert(parent: u32, path: u32, length: u32, h: u64, acl: u32): u32 {
  let size: u32 = 0
  // The root has no name.
  if (parent != 0) while (size < length && load<u8>(path + length - size - 1) != 0x2f) size++
  const row = allocate(NAME_BYTES + size)
  copyShort(row + NAME_BYTES, path + length - size, size)
  let flags = size
  if (hasNonAscii(path, length)) {
    flags |= NOT_ASCII
    notAsciiNodes++
  }
  if (isSystem(path, length)) flags |= EXCLUDED
  store<u32>(row + PARENT, parent)
  store<u32>(row + HASH2, <u32>(h >>> 32))
  store<u32>(row + NAME, flags)
  store<u32>(row + ACL, acl)
  store<u32>(row + REFS, 0)
  store<u32>(row + NEXT, 0)
  store<u32>(row + PREVIOUS, 0)
  store<u32>(row + DIGEST, 0)
  attachAcl(acl)
  if (parent != 0) store<u32>(parent + REFS, load<u32>(parent + REFS) + 1)
  addSlot(<u32>h, row, nodes)
  nodes++
  pathUnits += flags & NOT_ASCII ? utf16Length(path, length) : length
  return row
}

/** Records the location of a row's value and recomputes its digest. `path` must be the row's path. */
export function storeValue(row: u32, path: u32, length: u32, data: u32, dataLength: i32, offset: u64, source: u32): void {
  store<i32>(row + LENGTH, dataLength)
  store<u32>(row + OFFSET, <u32>offset)
  store<u32>(row + LOCATION, (<u32>(offset >>> 32) & 0xff) | (source << 8))
  if (dataLength > 0) valueBytes += dataLength
  if (load<u32>(row + NAME) & EXCLUDED) return
  let state = pathState(path, length, load<u32>(row + NAME), charset)
  if (dataLength > 0) state = crc32(state, data, dataLength)
  store<u32>(row + STATE, state)
  updateDigest(row)
}

/** Subtracts the row's old value from the total size. */
// @ts-ignore: decorator
@inline
export function subtractValueSize(row: u32): void {
  const length = load<i32>(row + LENGTH)
  if (length > 0) valueBytes -= length
}

/** Updates the digests of the row and the tree after a change to the row's stat. */
export function updateDigest(row: u32): void {
  if (load<u32>(row + NAME) & EXCLUDED) return
  const digest = ~crc32(load<u32>(row + STATE), row + STAT, STAT_BYTES)
  treeDigest += <u64>digest - <u64>load<u32>(row + DIGEST)
  store<u32>(row + DIGEST, digest)
}

/** Counts a new row by kind once its stat is set, and adds an ephemeral to its session's list. */
export function registerOwner(row: u32): void {
  const owner = ownerOf(row)
  if (owner == 0) return
  const kind = kindOf(owner)
  if (kind == CONTAINER_KIND) containerNodes++
  else if (kind == TTL_KIND) ttlNodes++
  else {
    ephemeralNodes++
    const first = firstEphemeral(owner)
    if (first != 0) store<u32>(first + PREVIOUS, row)
    store<u32>(row + NEXT, first)
    setFirstEphemeral(owner, row)
  }
}

const CONTAINER_KIND: u32 = 1
const TTL_KIND: u32 = 2
const EPHEMERAL_KIND: u32 = 3

// @ts-ignore: decorator
@inline
export function ownerOf(row: u32): i64 {
  return bswap<i64>(load<i64>(row + OWNER))
}

/** EphemeralType.get for an owner other than 0. */
function kindOf(owner: i64): u32 {
  if (owner == CONTAINER && containers) return CONTAINER_KIND
  // TTL is feature 0. The server refuses the other features.
  if (extendedTypes && <u64>owner >>> 40 == 0xff0000) return TTL_KIND
  return EPHEMERAL_KIND
}

export function nextOf(row: u32): u32 {
  return load<u32>(row + NEXT)
}

/** Removes the row from its session's list. */
export function unlinkEphemeral(row: u32): void {
  const owner = ownerOf(row)
  const next = load<u32>(row + NEXT)
  const previous = load<u32>(row + PREVIOUS)
  if (previous != 0) store<u32>(previous + NEXT, next)
  else if (firstEphemeral(owner) == row) setFirstEphemeral(owner, next)
  if (next != 0) store<u32>(next + PREVIOUS, previous)
  store<u32>(row + NEXT, 0)
  store<u32>(row + PREVIOUS, 0)
}

/** Removes a row from all tables and totals. `path` and `h` are its path and hash. */
export function remove(row: u32, path: u32, length: u32, h: u64): void {
  removeSlot(<u32>h, row)
  nodes--
  const flags = load<u32>(row + NAME)
  pathUnits -= flags & NOT_ASCII ? utf16Length(path, length) : length
  if (flags & NOT_ASCII) notAsciiNodes--
  subtractValueSize(row)
  treeDigest -= load<u32>(row + DIGEST)
  const acl = load<u32>(row + ACL)
  releaseAcl(acl)
  detachAcl(acl)
  const owner = ownerOf(row)
  if (owner != 0) {
    const kind = kindOf(owner)
    if (kind == CONTAINER_KIND) containerNodes--
    else if (kind == TTL_KIND) ttlNodes--
    else {
      ephemeralNodes--
      unlinkEphemeral(row)
    }
  }
  store<u32>(row + NAME, flags | GHOST)
  release(row)
}

/** Frees a GHOST row, and then its GHOST ancestors, once no row refers to them. */
function release(row: u32): void {
  while (row != 0 && load<u32>(row + REFS) == 0 && load<u32>(row + NAME) & GHOST) {
    const parent = load<u32>(row + PARENT)
    deallocate(row, NAME_BYTES + nameLength(row))
    if (parent != 0) store<u32>(parent + REFS, load<u32>(parent + REFS) - 1)
    row = parent
  }
}

/** Whether the server would fail with "Failed to fetch acls for" when it looks up this znode's ACL. */
export function isAclUndefined(row: u32): bool {
  return aclMissing(load<u32>(row + ACL))
}

/**
 * Computes the tree digest with paths encoded in another charset. With `keep`, the rows are updated too. Values are not
 * read: the XOR of the old and new path CRC registers is advanced by the length of the value.
 */
export function digestIn(charsetId: u32, keep: bool): u64 {
  let sum = treeDigest
  for (let i: u32 = 0; i < slotCount(); i++) {
    const row = load<u32>(slotTable() + (i << 3), 4)
    if (row == 0) continue
    const flags = load<u32>(row + NAME)
    if (!(flags & NOT_ASCII) || flags & EXCLUDED) continue
    const length = writePath(row)
    const before = pathState(pathAt(), length, flags, charset)
    const after = pathState(pathAt(), length, flags, charsetId)
    const value = load<i32>(row + LENGTH)
    const state = load<u32>(row + STATE) ^ advanceDifference(before ^ after, value > 0 ? <u32>value : 0)
    const digest = ~crc32(state, row + STAT, STAT_BYTES)
    sum += <u64>digest - <u64>load<u32>(row + DIGEST)
    if (keep) {
      store<u32>(row + STATE, state)
      store<u32>(row + DIGEST, digest)
    }
  }
  if (keep) {
    treeDigest = sum
    charset = charsetId
  }
  return sum
}

/** Computes the digest that a row would have with this pzxid. */
export function digestWithPzxid(row: u32, pzxid: i64): u32 {
  if (load<u32>(row + NAME) & EXCLUDED) return 0
  const savedPzxid = load<i64>(row + PZXID)
  store<i64>(row + PZXID, bswap<i64>(pzxid))
  const digest = ~crc32(load<u32>(row + STATE), row + STAT, STAT_BYTES)
  store<i64>(row + PZXID, savedPzxid)
  return digest
}
