import type { Kernel } from '../../formats/kernel/kernel.ts'
import { type DIGEST_STAT, type NodeStat, STAT, STAT_BYTES } from '../../formats/snapshot/node.ts'

/** The location of a value. Its bytes are never copied, and are read from file `source` when needed. */
export interface ValueLocation {
  /** In bytes; -1 for null. */
  readonly length: number
  readonly source: number
  /** The offset in the decompressed file. */
  readonly offset: number
}

/** The stat of a znode as stored (StatPersisted); 64-bit values are signed. */
export interface Stat extends Omit<NodeStat, 'ctimeMs' | 'mtimeMs'> {
  readonly ctime: bigint
  readonly mtime: bigint
  /** The number of child creations. Clients see twice this value minus the number of children. */
  readonly cversion: number
}

/** Reads a stat whose fields have these offsets from `at`. */
export function readStatAt(view: DataView, at: number, field: Readonly<Record<keyof Stat, number>>): Stat {
  return {
    czxid: view.getBigInt64(at + field.czxid),
    mzxid: view.getBigInt64(at + field.mzxid),
    ctime: view.getBigInt64(at + field.ctime),
    mtime: view.getBigInt64(at + field.mtime),
    version: view.getInt32(at + field.version),
    cversion: view.getInt32(at + field.cversion),
    aversion: view.getInt32(at + field.aversion),
    ephemeralOwner: view.getBigInt64(at + field.ephemeralOwner),
    pzxid: view.getBigInt64(at + field.pzxid),
  }
}

/** The 60 bytes of a stat, in the digest's order or the file's. */
export function statBytesOf(stat: Stat, field: typeof STAT | typeof DIGEST_STAT = STAT): Uint8Array {
  // The offsets in STAT count from the ACL reference.
  const origin = field.czxid
  const bytes = new Uint8Array(STAT_BYTES)
  const view = new DataView(bytes.buffer)
  view.setBigInt64(field.czxid - origin, stat.czxid)
  view.setBigInt64(field.mzxid - origin, stat.mzxid)
  view.setBigInt64(field.pzxid - origin, stat.pzxid)
  view.setBigInt64(field.ctime - origin, stat.ctime)
  view.setBigInt64(field.mtime - origin, stat.mtime)
  view.setInt32(field.version - origin, stat.version)
  view.setInt32(field.cversion - origin, stat.cversion)
  view.setInt32(field.aversion - origin, stat.aversion)
  view.setBigInt64(field.ephemeralOwner - origin, stat.ephemeralOwner)
  return bytes
}

export interface TreeCounts {
  /** The number of paths, excluding the server's alias "/" for the root. */
  readonly nodes: number
  readonly ephemerals: number
  readonly containers: number
  readonly ttls: number
  /** Nodes whose path is not ASCII. */
  readonly notAscii: number
  readonly sessions: number
  readonly valueBytes: number
  /** UTF-16 units of all paths. */
  readonly pathUnits: number
}

/** Counts of the failures that were ignored, as a server ignores them. */
export interface Ignored {
  readonly noNode: number
  readonly nodeExists: number
  /** Invalid paths, and undecodable operations of a multi. */
  readonly unreadable: number
  /** Operations of multis that were skipped because of an earlier one. */
  readonly skippedOps: number
}

/** The row of a znode that does not exist, and the parent of the root. */
export const NO_ROW = 0

/** Why `replay` returned: it applied all records, the digests stopped matching, or they match again. */
export const REPLAY = { done: 0, mismatch: 1, recovered: 2 } as const
/** Why `loadNodes` returned. */
export const LOAD = { needMore: 0, end: 1, badLength: 2, noParent: 3, badPath: 4 } as const
/** The JVM charset in which paths are encoded for the digest. */
export const CHARSET = { utf8: 0, ascii: 1, latin1: 2 } as const
export type Charset = keyof typeof CHARSET

export interface ReplayState {
  /** Why the last call stopped; see REPLAY. */
  readonly stop: number
  /** The first applied zxid, or null. `lastZxid` is the highest. */
  readonly firstZxid: bigint | null
  readonly lastZxid: bigint
  /** The highest zxid before the last applied record. */
  readonly highestBefore: bigint
  readonly lastTimeMs: bigint
  readonly applied: number
  /** Digests compared. */
  readonly compared: number
  readonly mismatches: number
  /** Counts changes without a digest since the last matching digest. */
  readonly undigested: number
  readonly expected: bigint
  /** The result for a fuzzy snapshot's digest, which belongs to a later zxid. */
  readonly snapshotDigest: 'waiting' | 'right' | 'wrong'
  readonly ignored: Ignored
  /** The first transaction that would fail on a server that looks up ACLs (since 3.8.4 and 3.9.2). */
  readonly listMissingAt: bigint | null
}

export interface ReplayStart {
  /** Records are skipped until one reaches this zxid. */
  readonly from: bigint
  /** The digest of a fuzzy snapshot: nothing is compared before that zxid. */
  readonly awaited: { readonly zxid: bigint; readonly value: bigint } | null
}

/**
 * The low-level data tree. Rows are handles that are valid until the next change. Its oracle in the tests gives the same
 * results.
 */
export interface TreeKernel {
  /** The memory that snapshot and log bytes are read into. */
  readonly log: Kernel
  /** Starts with an empty tree. `bufferBytes` is the size of the read buffer. Throws `input.too-large`. */
  open(rules: number, extendedTypes: boolean, bufferBytes: number): void
  /** Empties the tree. */
  reset(): void

  addSession(id: bigint, timeoutMs: number): void
  /** The ACL's count and entries are in memory at [at, at + length). */
  addAcl(id: bigint, at: number, length: number): void
  /**
   * Loads the nodes in [from, to). `limit` is the longest valid string, `base` the file offset of memory index 0, and
   * `source` the file number. In the result, `stop` is one of LOAD, and `at` is the first byte not consumed.
   */
  loadNodes(from: number, to: number, limit: number, base: number, source: number): { stop: number; at: number }
  /** Drops the ACLs that no node uses. */
  purgeAcls(): void
  /** The highest zxid and time in the loaded stats. */
  highest(): { readonly highestZxid: bigint; readonly highestTimeMs: bigint }

  openReplay(start: ReplayStart): void
  /** Applies records [row, count) of the log kernel's table; returns the next one, see REPLAY. */
  replay(row: number, count: number, base: number, source: number): number
  state(): ReplayState
  /** Clears the last mismatch, after its cause was found and the tree adjusted. */
  setMatching(): void
  /** Deletes a row as a transaction of that zxid would. */
  deleteRow(row: number, zxid: bigint): void

  counts(): TreeCounts
  /** Signed. */
  digest(): bigint
  charset(): Charset
  /** Computes the digest in another charset. With `keep`, the tree switches to that charset. */
  digestIn(charset: Charset, keep: boolean): bigint
  digestOf(row: number): number
  digestWithPzxid(row: number, pzxid: bigint): number

  /** Returns the row of a path, or NO_ROW if it does not exist. The root's path is empty. */
  find(path: Uint8Array): number
  /** All rows, in no particular order. */
  rows(): Uint32Array
  /** The rows below and including `root`, parents before children. */
  walkRows(root: number): Uint32Array
  /** The length of the largest value. */
  largestValue(): number
  /** Whether any row refers to an ACL that is missing from `acls`, other than the open ACL. */
  hasUndefinedAcl(): boolean
  /** NO_ROW for the root. */
  parentOf(row: number): number
  /** True if the znode has no children. False is inconclusive. */
  isLeaf(row: number): boolean
  pathOf(row: number): Uint8Array
  /** Like `pathOf`, without a copy. The view is valid until the next path is requested or the tree changes. */
  pathView(row: number): Uint8Array
  /** Writes the path at `at` if it fits, and returns its length. */
  copyPath(row: number, into: DataView, at: number): number
  nameOf(row: number): Uint8Array
  /** Like `nameOf`, without an allocation. The view is valid until the next call. */
  nameView(row: number): Uint8Array
  stat(row: number): Stat
  /** The 60 bytes of StatPersisted in file order, valid until the next call. */
  statBytes(row: number): Uint8Array
  /** Writes the bytes of `statBytes` at `at`. */
  copyStat(row: number, into: DataView, at: number): void
  value(row: number): ValueLocation
  aclId(row: number): bigint
  ownerOf(row: number): bigint
  /** The serialized ACLs by id. */
  acls(): Map<bigint, Uint8Array>
  /** Timeouts in ms by session. */
  sessions(): Map<bigint, number>
  /** The rows of the ephemerals of each session that is not in the session table. */
  deadEphemerals(): Map<bigint, number[]>
  /** Bytes of memory in use. */
  memoryBytes(): number
}
