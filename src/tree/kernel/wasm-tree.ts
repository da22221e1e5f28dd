/*
 * Implements TreeKernel with the WebAssembly module that is built from assembly/. Each znode is a row in the module's
 * memory, and `row` is its address. Writers read every znode, so rows are read directly instead of through calls.
 */

import { findBytes } from '../../formats/kernel/find-bytes.ts'
import {
  FIRST_FREE,
  type Kernel,
  OUTPUT_AT,
  OUTPUT_BYTES,
  TABLE_AT,
  TABLE_ROWS,
  VECTOR_GAP,
} from '../../formats/kernel/kernel.ts'
import type { StopKind } from '../../formats/kernel/stop.ts'
import { instantiate } from '../../formats/kernel/webassembly.ts'
import { OPEN_ACL_REF } from '../../formats/snapshot/acls.ts'
import { DIGEST_STAT, SLASH } from '../../formats/snapshot/node.ts'
import { MAX_TREE_BYTES, treeTooLarge } from '../capacity.ts'
import { RULE } from '../rules.ts'
import { CHARSET, type Charset, NO_ROW, readStatAt, type TreeKernel } from './tree-kernel.ts'
import { WASM_BASE64 } from './wasm.ts'
import type { Exports } from './wasm-exports.ts'
import {
  ACL,
  hasUndefinedAcl,
  readAclTable,
  readDeadEphemerals,
  readSessions,
  replayState,
  treeCounts,
} from './wasm-state.ts'
import { walkRows } from './wasm-walk.ts'

/** Offsets in a row; assembly/layout.ts has the same list. */
const ROW = {
  parent: 0,
  name: 8,
  acl: 12,
  length: 16,
  offset: 20,
  location: 24,
  digest: 32,
  refs: 36,
  stat: 48,
  nameBytes: 108,
} as const
/** For each word of a stat in file order, its offset in a row's stat. pzxid is last in a file and third in a row. */
const STAT_WORD_OFFSETS = [0, 4, 8, 12, 24, 28, 32, 36, 40, 44, 48, 52, 56, 16, 20]
/** The bits of a row's `name` word that hold the length of the name. */
const NAME_MASK = 0x1fffffff

/** Names below this length are returned in reusable arrays. */
const SHORT_NAME_BYTES = 128

/**
 * Adapts the module's exports. WebAssembly returns 32-bit values as signed, so `>>> 0` converts addresses and checksums
 * to unsigned. Throws `environment.webassembly`.
 */
export function createWasmTree(): TreeKernel {
  const kernel = instantiate<Exports>(WASM_BASE64)
  let { buffer } = kernel.memory
  let bytes = new Uint8Array(buffer)
  let view = new DataView(buffer)
  let table = new Uint32Array(0)
  // The end of the input buffer, which `open` sets. The tree is stored after it.
  let bufferEnd = 0

  /** Recreates the views, which are detached when the memory grows. */
  const refreshViews = (): void => {
    // A detached view has a length of 0.
    if (table.length > 0) return
    buffer = kernel.memory.buffer
    bytes = new Uint8Array(buffer)
    view = new DataView(buffer)
    table = new Uint32Array(buffer, TABLE_AT, TABLE_ROWS * 2)
  }

  /** Runs a call that may grow the memory, then refreshes the views. Throws `treeTooLarge` if the memory is full. */
  const runAllocating = <T>(work: () => T): T => {
    try {
      return work()
    } catch (error) {
      const isOutOfMemory = kernel.full.value !== 0
      throw isOutOfMemory ? treeTooLarge({ cause: error }) : error
    } finally {
      refreshViews()
    }
  }
  const readUint32 = (at: number): number => view.getUint32(at, true)

  /** Gives the readers of snapshots and logs access to the input buffer. */
  const log: Kernel = {
    bytes: () => bytes,
    reserve: (size) => size <= bufferEnd,
    frame: (from, to, limit, capacity) => kernel.frame(from, to, limit, TABLE_AT, Math.min(capacity, TABLE_ROWS)),
    stopKind: () => kernel.stopKind.value as StopKind,
    stopAt: () => kernel.stopAt.value >>> 0,
    table: () => table,
    adler32: (at, length, start) => kernel.adler32(at, length, start) >>> 0,
    search: (from, to, limit) => kernel.search(from, to, limit) >>> 0,
    endOfNonZero: (from, to) => kernel.endOfNonZero(from, to) >>> 0,
    firstIrregularStep: (row, count) => kernel.oddStep(TABLE_AT, row, count),
    find: (from, to, needle) => findBytes(bytes, from, to, needle),
    lines: undefined,
    memory: undefined,
  }

  const copyBytes = (at: number, length: number): Uint8Array => bytes.slice(at, at + length)
  const pathView = (row: number): Uint8Array => {
    const length = runAllocating(() => kernel.writePath(row))
    return new Uint8Array(buffer, kernel.pathAt() >>> 0, length)
  }
  /** One reusable array for each length of a short name. */
  const nameBuffers = new Array<Uint8Array | undefined>(SHORT_NAME_BYTES)
  const statBytes = new Uint8Array(4 * STAT_WORD_OFFSETS.length)
  const statView = new DataView(statBytes.buffer)
  const copyStat = (row: number, into: DataView, at: number): void => {
    const from = view
    for (let i = 0; i < STAT_WORD_OFFSETS.length; i++) {
      into.setInt32(at + 4 * i, from.getInt32(row + ROW.stat + STAT_WORD_OFFSETS[i]!, true), true)
    }
  }

  const listRows = (): Uint32Array => {
    // Each slot of the hash table has two words. The second is the row, or 0 if the slot is empty.
    const slots = new Uint32Array(kernel.memory.buffer, kernel.slotTable() >>> 0, kernel.slotCount() * 2)
    const usedRows = new Uint32Array(kernel.nodes.value)
    // An empty slot is overwritten by the next row, which avoids an unpredictable branch.
    for (let i = 1, count = 0; count < usedRows.length; i += 2) {
      usedRows[count] = slots[i]!
      count += Math.min(slots[i]!, 1)
    }
    return usedRows
  }
  return {
    log,
    open(rules, extendedTypes, bufferBytes) {
      bufferEnd = FIRST_FREE + bufferBytes
      // `kernel.open` returns 0 if it fails.
      if (bufferEnd + VECTOR_GAP > MAX_TREE_BYTES || kernel.open(bufferEnd + VECTOR_GAP) === 0) throw treeTooLarge()
      kernel.setRules(rules)
      kernel.setTypes(extendedTypes ? 1 : 0, (rules & RULE.containers) === 0 ? 0 : 1)
      refreshViews()
    },
    reset: () => void kernel.open(bufferEnd + VECTOR_GAP),
    addSession: (id, timeoutMs) => runAllocating(() => kernel.putSession(id, timeoutMs)),
    addAcl: (id, at, length) => runAllocating(() => kernel.addAcl(id, at, length)),
    loadNodes: (from, to, limit, base, source) =>
      runAllocating(() => {
        const at = kernel.loadNodes(from, to, limit, BigInt(base), source) >>> 0
        return { stop: kernel.loadStop.value, at }
      }),
    purgeAcls: () => void kernel.purgeAcls(),
    highest: () => ({ highestZxid: kernel.highestZxid.value, highestTimeMs: kernel.highestTime.value }),
    openReplay: ({ from, awaited }) => kernel.openReplay(from, awaited?.zxid ?? 0n, awaited?.value ?? 0n),
    replay: (row, count, base, source) =>
      runAllocating(() => {
        kernel.setSource(source, BigInt(base))
        return kernel.replay(TABLE_AT, row, count)
      }),
    state: () => replayState(kernel),
    setMatching: () => void kernel.setMatching(),
    deleteRow: (row, zxid) => runAllocating(() => kernel.deleteRow(row, zxid)),
    counts: () => treeCounts(kernel),
    digest: () => BigInt.asIntN(64, kernel.treeDigest.value),
    charset: () => (Object.keys(CHARSET) as Charset[])[kernel.charset.value]!,
    digestIn(charset, keep) {
      const digest = runAllocating(() => kernel.digestIn(CHARSET[charset], keep ? 1 : 0))
      return BigInt.asIntN(64, digest)
    },
    digestOf: (row) => readUint32(row + ROW.digest),
    digestWithPzxid: (row, pzxid) => kernel.digestWithPzxid(row, pzxid) >>> 0,
    find(path) {
      if (path.length > bufferEnd - FIRST_FREE) return NO_ROW
      // Use the line writer's output area if the path fits, so that the current batch is not overwritten.
      const at = path.length <= OUTPUT_BYTES ? OUTPUT_AT : FIRST_FREE
      bytes.set(path, at)
      return kernel.findPath(at, path.length) >>> 0
    },
    rows: listRows,
    walkRows: (root) => walkRows(new Uint32Array(buffer), kernel.heapEnd() >>> 0, listRows(), root),
    largestValue() {
      const allRows = listRows()
      const words = new Int32Array(buffer)
      let largest = 0
      for (let i = 0; i < allRows.length; i++) largest = Math.max(largest, words[(allRows[i]! + ROW.length) >>> 2]!)
      return largest
    },
    hasUndefinedAcl: () => hasUndefinedAcl(kernel, view),
    parentOf: (row) => readUint32(row + ROW.parent),
    isLeaf: (row) => readUint32(row + ROW.refs) === 0,
    pathOf: (row) => pathView(row).slice(),
    pathView,
    copyPath: (row, into, at) => copyPath(view, row, into, at),
    nameOf: (row) => copyBytes(row + ROW.nameBytes, readUint32(row + ROW.name) & NAME_MASK),
    nameView(row) {
      const length = readUint32(row + ROW.name) & NAME_MASK
      if (length >= nameBuffers.length) return copyBytes(row + ROW.nameBytes, length)
      nameBuffers[length] ??= new Uint8Array(length)
      const name = nameBuffers[length]
      for (let i = 0; i < length; i++) name[i] = bytes[row + ROW.nameBytes + i]!
      return name
    },
    stat: (row) => readStatAt(view, row + ROW.stat, DIGEST_STAT),
    statBytes(row) {
      copyStat(row, statView, 0)
      return statBytes
    },
    copyStat,
    value(row) {
      // The low byte extends the offset to 40 bits, and the other bytes are the file number.
      const location = readUint32(row + ROW.location)
      const offset = readUint32(row + ROW.offset) + (location & 0xff) * 2 ** 32
      return { length: view.getInt32(row + ROW.length, true), source: location >>> 8, offset }
    },
    aclId(row) {
      const entry = readUint32(row + ROW.acl)
      return entry === 0 ? OPEN_ACL_REF : view.getBigInt64(entry + ACL.id, true)
    },
    ownerOf: (row) => view.getBigInt64(row + ROW.stat + DIGEST_STAT.ephemeralOwner),
    acls: () => readAclTable(kernel, view),
    sessions: () => readSessions(kernel, view),
    deadEphemerals: () => readDeadEphemerals(kernel, view),
    memoryBytes: () => (kernel.heapEnd() >>> 0) - bufferEnd,
  }
}

/** Measures the path, then writes its names backwards, four bytes at a time. It runs per znode and allocates nothing. */
function copyPath(from: DataView, row: number, into: DataView, at: number): number {
  // Each znode up to the root, whose parent is 0, adds its name and a slash.
  let length = 0
  for (let node = row; from.getUint32(node + ROW.parent, true) !== 0; node = from.getUint32(node + ROW.parent, true)) {
    length += (from.getInt32(node + ROW.name, true) & NAME_MASK) + 1
  }
  // If the path does not fit, nothing is written, and the caller learns the required length.
  if (at + length > into.byteLength) return length
  for (let node = row, end = at + length; end > at; node = from.getUint32(node + ROW.parent, true)) {
    let bytesLeft = from.getInt32(node + ROW.name, true) & NAME_MASK
    const name = node + ROW.nameBytes
    end -= bytesLeft
    for (; bytesLeft >= 4; bytesLeft -= 4) {
      into.setInt32(end + bytesLeft - 4, from.getInt32(name + bytesLeft - 4, true), true)
    }
    while (bytesLeft-- > 0) into.setUint8(end + bytesLeft, from.getUint8(name + bytesLeft))
    into.setUint8(--end, SLASH)
  }
  return length
}
