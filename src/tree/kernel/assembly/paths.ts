/* Assembles the path of a row, and encodes paths for the digest. */
import { CRC_START, crc32, crc32Byte } from '../../../formats/kernel/assembly/crc32'
import { copyShort, deallocate, allocate } from './heap'
import { NAME_BYTES, nameLength, NOT_ASCII, PARENT } from './layout'

/** The buffer in which a path is assembled. */
let scratch: u32 = 0
let scratchBytes: u32 = 0

export function openPaths(): void {
  scratchBytes = 4096
  scratch = allocate(scratchBytes)
}

/** Writes a row's path at pathAt() and returns its length. The root's path is empty. */
export function writePath(row: u32): u32 {
  let length: u32 = 0
  for (let one = row; load<u32>(one + PARENT) != 0; one = load<u32>(one + PARENT)) length += nameLength(one) + 1
  if (length + 8 > scratchBytes) {
    deallocate(scratch, scratchBytes)
    scratchBytes = length << 1
    scratch = allocate(scratchBytes)
  }
  let end = scratch + length
  for (let one = row; load<u32>(one + PARENT) != 0; one = load<u32>(one + PARENT)) {
    const size = nameLength(one)
    end -= size
    copyShort(end, one + NAME_BYTES, size)
    store<u8>(--end, 0x2f)
  }
  return length
}

export function pathAt(): u32 {
  return scratch
}

/** The CRC register after a path encoded in the JVM charset `charsetId`. Unmappable characters become question marks. */
export function pathState(path: u32, length: u32, flags: u32, charsetId: u32): u32 {
  if (charsetId == 0 || !(flags & NOT_ASCII)) return crc32(CRC_START, path, length)
  let state = CRC_START
  for (let at = path; at < path + length; ) {
    const lead = load<u8>(at)
    let code: u32 = lead
    let size: u32 = 1
    if (lead >= 0xf0) size = 4
    else if (lead >= 0xe0) size = 3
    else if (lead >= 0xc0) {
      size = 2
      code = ((lead & 0x1f) << 6) | (load<u8>(at, 1) & 0x3f)
    } else if (lead >= 0x80) code = 0x100
    if (size > 2) code = 0x100
    state = crc32Byte(state, code < 0x80 || (charsetId == 2 && code < 0x100) ? code : 0x3f)
    at += size
  }
  return state
}

/** UTF-16 units, as Java counts a path's length. */
export function utf16Length(path: u32, length: u32): u64 {
  let count: u64 = 0
  for (let at = path; at < path + length; at++) {
    const byte = load<u8>(at)
    // A four-byte sequence is a surrogate pair.
    count += byte >= 0xf0 ? 2 : (byte & 0xc0) == 0x80 ? 0 : 1
  }
  return count
}
