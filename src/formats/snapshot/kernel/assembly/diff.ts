/*
 * Compares two node records and writes the difference as a line of text or JSON. The caller has checked that each
 * record is complete and that its line fits. ../../../../render/snapshot/diff.ts defines the lines, and tests compare
 * the two.
 *
 * An `acl` argument is the address of a length-prefixed (u32) string.
 */
import { jsonString } from '../../../kernel/assembly/json-string'
import { byte, copy, decimal, hex, moveTo, position, put } from '../../../kernel/assembly/output'
import { ANY_WIDTH, printable, writeValue } from '../../../kernel/assembly/printable'
import { int, isTtl, jsonFields, jsonValue, long, typeName } from './lines'

/** The fields that differ; ../node-pair.ts has the same list. */
const DATA: u32 = 1
const ACL: u32 = 2
const OWNER: u32 = 4
const VERSION: u32 = 8
const OTHER: u32 = 16

/** Offsets in a stat. */
const MZXID_AT: u32 = 8
const VERSION_AT: u32 = 32
const CVERSION_AT: u32 = 36
const AVERSION_AT: u32 = 40
const OWNER_AT: u32 = 44
const PZXID_AT: u32 = 52

// @ts-ignore: decorator
@inline
function dataOf(node: u32): u32 {
  return node + 4 + int(node)
}

// @ts-ignore: decorator
@inline
function statOf(node: u32): u32 {
  const data = dataOf(node)
  return data + 4 + max<i32>(int(data), 0) + 8
}

function isEqual(a: u32, b: u32, length: u32): bool {
  for (; length >= 16; length -= 16) {
    if (v128.any_true(v128.xor(v128.load(a), v128.load(b)))) return false
    a += 16
    b += 16
  }
  return (~i8x16.bitmask(i8x16.eq(v128.load(a), v128.load(b))) & ((1 << length) - 1)) == 0
}

/** The fields that differ, except for the ACL, or -1 if the paths differ. */
export function compareNodes(left: u32, right: u32): i32 {
  if (!isEqual(left, right, dataOf(right) - right)) return -1
  const a = statOf(left)
  const b = statOf(right)
  let fields: u32 = isEqual(dataOf(left), dataOf(right), b - 8 - dataOf(right)) ? 0 : DATA
  if (load<u64>(a, OWNER_AT) != load<u64>(b, OWNER_AT)) fields |= OWNER
  if (load<u32>(a, VERSION_AT) != load<u32>(b, VERSION_AT)) fields |= VERSION
  if (load<u32>(a, AVERSION_AT) != load<u32>(b, AVERSION_AT)) fields |= VERSION
  if (!isEqual(a, b, VERSION_AT) || load<u32>(a, CVERSION_AT) != load<u32>(b, CVERSION_AT)) fields |= OTHER
  if (load<u64>(a, PZXID_AT) != load<u64>(b, PZXID_AT)) fields |= OTHER
  return fields
}

/** Writes a line at `to` and returns its end, or 0 if the caller must write it. A missing node has address 0. */
export function changeText(to: u32, left: u32, right: u32, fields: u32, width: u32, leftAcl: u32, rightAcl: u32): u32 {
  moveTo(to)
  const node = right != 0 ? right : left
  put(left == 0 ? '+ ' : right == 0 ? '- ' : '~ ')
  if (int(node) == 0) byte(0x2f)
  else if (!printable(node + 4, dataOf(node), ANY_WIDTH)) return 0
  if (left != 0 && right != 0) fieldsText(left, right, fields, width, leftAcl, rightAcl)
  else {
    put('  ')
    ownerText(statOf(node))
    put('  version ')
    decimal(int(statOf(node) + VERSION_AT))
    put('  ')
    valueText(node, width)
    aclText(right != 0 ? rightAcl : leftAcl)
  }
  byte(0x0a)
  return position()
}

function fieldsText(left: u32, right: u32, fields: u32, width: u32, leftAcl: u32, rightAcl: u32): void {
  const a = statOf(left)
  const b = statOf(right)
  if (fields & DATA) {
    put('  ')
    valueText(left, width)
    put(' -> ')
    valueText(right, width)
  }
  if (fields & ACL) {
    put('  ')
    aclText(leftAcl)
    put(' -> ')
    aclText(rightAcl)
  }
  if (fields & OWNER) {
    put('  ')
    ownerText(a)
    put(' -> ')
    ownerText(b)
  }
  if (fields & VERSION) {
    const field = int(a + VERSION_AT) == int(b + VERSION_AT) ? AVERSION_AT : VERSION_AT
    put(field == VERSION_AT ? '  version ' : '  aversion ')
    intChange(a + field, b + field)
  }
  if (fields & OTHER) {
    put('  stat (mzxid 0x')
    zxidChange(a + MZXID_AT, b + MZXID_AT)
    put(', pzxid 0x')
    zxidChange(a + PZXID_AT, b + PZXID_AT)
    put(', cversion ')
    intChange(a + CVERSION_AT, b + CVERSION_AT)
    byte(0x29)
  }
}

function intChange(a: u32, b: u32): void {
  decimal(int(a))
  put(' -> ')
  decimal(int(b))
}

function zxidChange(a: u32, b: u32): void {
  hex(<u64>long(a))
  put(' -> 0x')
  hex(<u64>long(b))
}

function valueText(node: u32, width: u32): void {
  const data = dataOf(node)
  writeValue(data + 4, int(data), width)
}

function aclText(acl: u32): void {
  copy(acl + 4, load<u32>(acl))
}

function ownerText(stat: u32): void {
  const owner = long(stat + OWNER_AT)
  typeName(owner)
  if (isTtl(owner)) {
    byte(0x20)
    decimal(owner & 0xffffffffff)
    put(' ms')
  } else if (owner != 0 && owner != i64.MIN_VALUE) {
    put(' of 0x')
    hex(<u64>owner)
  }
}

/** Like changeText, but writes JSON. Values are omitted if `data` is 0. */
export function changeJson(to: u32, left: u32, right: u32, fields: u32, data: u32, leftAcl: u32, rightAcl: u32): u32 {
  moveTo(to)
  const node = right != 0 ? right : left
  put(left == 0 ? '{"change":"added' : right == 0 ? '{"change":"removed' : '{"change":"changed')
  put('","path":"')
  if (int(node) == 0) byte(0x2f)
  else if (!jsonString(node + 4, dataOf(node))) return 0
  put('","fields":[')
  if (fields & DATA) put('"data",')
  if (fields & ACL) put('"acl",')
  if (fields & OWNER) put('"owner",')
  if (fields & VERSION) put('"version",')
  if (fields & OTHER) put('"stat",')
  if (fields != 0) moveTo(position() - 1)
  put('],"before":')
  if (!stateJson(left, data != 0, leftAcl)) return 0
  put(',"after":')
  if (!stateJson(right, data != 0, rightAcl)) return 0
  put('}\n')
  return position()
}

function stateJson(node: u32, data: bool, acl: u32): bool {
  if (node == 0) {
    put('null')
    return true
  }
  const start = position()
  jsonValue(dataOf(node), statOf(node), data)
  if (!jsonFields(statOf(node), acl + 4, load<u32>(acl))) return false
  // The brace replaces the comma before the first field.
  store<u8>(start, 0x7b)
  return true
}
