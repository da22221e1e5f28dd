/* Reads the counters, the ACL table and the session table of the WebAssembly tree. An address of 0 means none. */

import { NO_ROW, type ReplayState, type TreeCounts } from './tree-kernel.ts'
import type { Exports } from './wasm-exports.ts'

/** The size of an entry in the session table, and the offsets of its fields; see assembly/sessions.ts. */
const SESSION = { bytes: 24, timeout: 8, head: 12, inTable: 16, used: 20 } as const
/** Offsets in an entry of the ACL table; see assembly/acls.ts. */
export const ACL = { id: 0, list: 8, length: 12, users: 20, nextById: 28 } as const

export function replayState(kernel: Exports): ReplayState {
  return {
    stop: kernel.replayStop.value,
    firstZxid: kernel.applied.value === 0n ? null : kernel.firstZxid.value,
    lastZxid: kernel.lastZxid.value,
    highestBefore: kernel.highestBefore.value,
    lastTimeMs: kernel.lastTime.value,
    applied: Number(kernel.applied.value),
    compared: Number(kernel.compared.value),
    mismatches: Number(kernel.mismatches.value),
    undigested: Number(kernel.undigested.value),
    expected: BigInt.asIntN(64, kernel.expectedDigest.value),
    snapshotDigest: (['waiting', 'right', 'wrong'] as const)[kernel.snapshotDigest.value]!,
    ignored: {
      noNode: kernel.ignoredNoNode.value >>> 0,
      nodeExists: kernel.ignoredNodeExists.value >>> 0,
      unreadable: kernel.ignoredBad.value >>> 0,
      skippedOps: kernel.ignoredRest.value >>> 0,
    },
    listMissingAt: kernel.listMissingAt.value === 0n ? null : kernel.listMissingAt.value,
  }
}

export function treeCounts(kernel: Exports): TreeCounts {
  return {
    nodes: kernel.nodes.value,
    ephemerals: kernel.ephemeralNodes.value,
    containers: kernel.containerNodes.value,
    ttls: kernel.ttlNodes.value,
    notAscii: kernel.notAsciiNodes.value,
    sessions: kernel.sessionCount.value,
    valueBytes: Number(kernel.valueBytes.value),
    pathUnits: Number(kernel.pathUnits.value),
  }
}

/** WebAssembly is little-endian. */
const wordAt = (view: DataView, at: number): number => view.getUint32(at, true)

/** Whether a znode uses an entry that has an id but no list. */
export function hasUndefinedAcl(kernel: Exports, view: DataView): boolean {
  return aclEntries(kernel, view).some(
    (entry) => wordAt(view, entry + ACL.list) === 0 && wordAt(view, entry + ACL.users) !== 0,
  )
}

export function readAclTable(kernel: Exports, view: DataView): Map<bigint, Uint8Array> {
  const bytes = new Uint8Array(view.buffer)
  const lists = new Map<bigint, Uint8Array>()
  for (const entry of aclEntries(kernel, view)) {
    const listAt = wordAt(view, entry + ACL.list)
    if (listAt === 0) continue
    const listEnd = listAt + wordAt(view, entry + ACL.length)
    lists.set(view.getBigInt64(entry + ACL.id, true), bytes.slice(listAt, listEnd))
  }
  return lists
}

export function readSessions(kernel: Exports, view: DataView): Map<bigint, number> {
  const sessions = new Map<bigint, number>()
  for (const entry of sessionEntries(kernel, view)) {
    if (!isLiveSession(view, entry)) continue
    sessions.set(view.getBigInt64(entry, true), view.getInt32(entry + SESSION.timeout, true))
  }
  return sessions
}

export function readDeadEphemerals(kernel: Exports, view: DataView): Map<bigint, number[]> {
  const rowsBySession = new Map<bigint, number[]>()
  for (const entry of sessionEntries(kernel, view)) {
    if (isLiveSession(view, entry)) continue
    const rows: number[] = []
    for (let row = wordAt(view, entry + SESSION.head); row !== NO_ROW; row = kernel.nextOf(row) >>> 0) rows.push(row)
    rowsBySession.set(view.getBigInt64(entry, true), rows)
  }
  return rowsBySession
}

/** A session that has ended also has an entry while it owns ephemerals. */
function isLiveSession(view: DataView, entry: number): boolean {
  return wordAt(view, entry + SESSION.inTable) !== 0
}

/** The addresses of the entries in all buckets of the hash table. */
function aclEntries(kernel: Exports, view: DataView): number[] {
  const entries: number[] = []
  const bucketsAt = kernel.aclBuckets() >>> 0
  for (let i = 0; i < kernel.aclBucketCount(); i++) {
    const firstEntry = wordAt(view, bucketsAt + i * Uint32Array.BYTES_PER_ELEMENT)
    for (let entry = firstEntry; entry !== 0; entry = wordAt(view, entry + ACL.nextById)) entries.push(entry)
  }
  return entries
}

/** The addresses of the entries in use. Each starts with its session id. */
function sessionEntries(kernel: Exports, view: DataView): number[] {
  const tableAt = kernel.sessionTable() >>> 0
  const entries = Array.from({ length: kernel.sessionCapacity() }, (_, i) => tableAt + i * SESSION.bytes)
  return entries.filter((entry) => wordAt(view, entry + SESSION.used) !== 0)
}
