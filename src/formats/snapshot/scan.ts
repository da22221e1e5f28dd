/*
 * Streams the content of a snapshot in file order:
 *
 *   snapshot => header sessions acls nodes trailer                  FileSnap.serialize; all releases
 *
 * 1. The header, sessions and ACLs are read incrementally. Counts are untrusted, so nothing is preallocated.
 * 2. A reused buffer in the kernel's memory is filled, and the kernel returns a table of its znodes. An incomplete last
 *    znode moves to the front. The buffer grows for a larger znode, but only as data arrives.
 * 3. The trailer is parsed based on its checksums, and the input is read to its end.
 *
 * Memory use is constant apart from sessions and ACLs, nothing is allocated per znode, and every input results in a
 * SnapshotEnd.
 */
import { CHUNK_BYTES, type ReadBytes } from '../kernel/kernel.ts'
import { readLogHeader } from '../txnlog/header.ts'
import type { AclList } from '../txnlog/types.ts'
import { type AclTable, aclTable } from './acls.ts'
import { SNAPSHOT_HEADER_BYTES, SNAPSHOT_MAGIC, type SnapshotHeader } from './header.ts'
import { type ReadAt, SnapshotInput } from './input.ts'
import { NODE_STOP, type NodeSummary, type SnapshotKernel } from './kernel/kernel.ts'
import type { NodeLines } from './kernel/lines.ts'
import type { UsageCounter } from './kernel/usage.ts'
import type { NodeRows } from './node.ts'
import { isPlausibleNode, UNCHECKED_BYTES } from './plausible.ts'
import { SESSION_BYTES, type SessionTable, sessionTable } from './sessions.ts'
import type { Trailer } from './trailer.ts'

/** Znodes in the kernel's memory, valid until the next part is requested. */
export interface NodeBatch extends NodeRows {
  readonly kind: 'nodes'
  readonly count: number
  /** Add this to an index in `bytes` to get the file offset. */
  readonly base: number
  readonly acls: AclTable
  /** Formats the rows of this table as text. Undefined if SIMD is unavailable. */
  readonly lines: NodeLines | undefined
  /** Counts rows of this table. */
  readonly usage: UsageCounter
}

export type SnapshotPart =
  | { readonly kind: 'header'; readonly header: SnapshotHeader }
  | { readonly kind: 'sessions'; readonly sessions: SessionTable }
  | { readonly kind: 'acls'; readonly acls: AclTable }
  | NodeBatch

export type Section = 'header' | 'sessions' | 'acls' | 'nodes'

/** The error that stopped the scan. `offset` is the file offset of the unreadable item. */
export interface ReadProblem {
  readonly kind: 'truncated' | 'magic' | 'length' | 'null-path'
  readonly section: Section
  readonly offset: number
  /** The invalid length or magic number. */
  readonly value?: number
}

export interface AclLocation {
  readonly offset: number
  readonly ref: bigint
}

export interface SnapshotEnd {
  /** Size of the whole input. */
  readonly bytes: number
  readonly header: SnapshotHeader | null
  /** The numbers of items that were read. */
  readonly sessions: number
  readonly acls: number
  readonly nodes: number
  /** The first null ACL, and the first with a null scheme or id. Either prevents a server from starting. */
  readonly nullAcl: AclLocation | null
  readonly nullAclText: AclLocation | null
  /** The first ACL with a string that is too long for servers. */
  readonly longAcl: AclLocation | null
  readonly problem: ReadProblem | null
  /** Null if the end marker of the znodes was not reached. */
  readonly trailer: (Trailer & { readonly offset: number }) | null
  /** Up to 64 KiB after the znodes, the Adler-32 of all preceding bytes, and whether more follows. */
  readonly after: { readonly bytes: Uint8Array; readonly adler: number; readonly more: boolean } | null
  readonly summary: NodeSummary
  /** The last five bytes of the input, which a server checks before it reads a plain file. */
  readonly lastBytes: Uint8Array
}

export interface SnapshotScanOptions {
  /** The longest string that a server accepts, in bytes; see `payloadLimit`. */
  readonly limit: number
  /** Compute the tree digest. */
  readonly digest: boolean
  readonly chunkBytes?: number | undefined
  /** Random access to a plain file. With it, a damaged length costs no memory. */
  readonly readAt?: ReadAt | undefined
}

/** Strings up to this length can be valid regardless of the server's limit. */
const MAX_BYTES = 64 << 20
const MAX_EPOCH = 0x7fffffff
/** A higher count of sessions or ACLs is treated as damage. */
const MAX_ENTRIES = 1 << 22

/** Errors of `read` propagate. */
export async function* scanSnapshot(
  kernel: SnapshotKernel,
  read: ReadBytes,
  options: SnapshotScanOptions,
): AsyncGenerator<SnapshotPart, SnapshotEnd> {
  const input = new SnapshotInput(kernel, read, options.chunkBytes ?? CHUNK_BYTES, options.readAt)
  const maxStringBytes = Math.max(options.limit, MAX_BYTES)
  kernel.begin()
  let header: SnapshotHeader | null = null
  let sessions = 0
  let acls: AclTable = aclTable([])
  let nullAcl: AclLocation | null = null
  let nullAclText: AclLocation | null = null
  let longAcl: AclLocation | null = null
  let nodes = 0
  const end = async (problem: ReadProblem | null): Promise<SnapshotEnd> => {
    const front = { header, sessions, acls: acls.count, nullAcl, nullAclText, longAcl }
    return { ...front, nodes, problem, ...(await input.finish(problem === null)), summary: kernel.summary() }
  }
  const truncated = (section: Section): ReadProblem => ({ kind: 'truncated', section, offset: input.offset })

  if (!(await input.need(SNAPSHOT_HEADER_BYTES))) return end(truncated('header'))
  const start = readLogHeader(input.take(SNAPSHOT_HEADER_BYTES))
  if (start.magic !== SNAPSHOT_MAGIC) return end({ kind: 'magic', section: 'header', offset: 0, value: start.magic })
  header = start
  yield { kind: 'header', header }

  if (!(await input.need(4))) return end(truncated('sessions'))
  const count = input.int()
  if (count > MAX_ENTRIES) return end({ kind: 'length', section: 'sessions', offset: input.offset - 4, value: count })
  const { bytes: stored, short } = await input.readBytes(count * SESSION_BYTES)
  const table = sessionTable(stored.subarray(0, stored.length - (stored.length % SESSION_BYTES)))
  sessions = table.count
  yield { kind: 'sessions', sessions: table }
  if (short) return end(truncated('sessions'))

  if (!(await input.need(4))) return end(truncated('acls'))
  const entries: (readonly [bigint, AclList])[] = []
  for (let left = input.int(); left > 0; left--) {
    const offset = input.offset
    const full = entries.length === MAX_ENTRIES
    const entry = full ? ({ kind: 'length', value: left } as const) : await input.aclEntry(maxStringBytes)
    if ('kind' in entry) {
      acls = aclTable(entries)
      yield { kind: 'acls', acls }
      return end({ ...entry, section: 'acls', offset })
    }
    const { ref, list } = entry
    const isTooLong = list?.some(({ scheme, id }) => Math.max(scheme?.length ?? 0, id?.length ?? 0) > options.limit)
    if (isTooLong) longAcl ??= { offset, ref }
    if (list === null) nullAcl ??= { offset, ref }
    else if (list.some(({ scheme, id }) => scheme === null || id === null)) nullAclText ??= { offset, ref }
    entries.push([ref, list])
  }
  acls = aclTable(entries)
  yield { kind: 'acls', acls }

  /** Whether the next znode is plausible although it exceeds the server's limit. */
  let large = false
  for (;;) {
    const maxLength = large ? maxStringBytes : Math.max(options.limit, UNCHECKED_BYTES)
    const count = kernel.frame(input.at, input.fill, input.before, { ...options, maxLength })
    const stop = kernel.stopKind()
    nodes += count
    if (count > 0) {
      yield input.batch(count, acls)
      large = false
    }
    input.walked(kernel.stopAt(), count)
    if (stop === NODE_STOP.tableFull) continue
    if (stop === NODE_STOP.needMore) {
      if (await input.more()) continue
      return end(truncated('nodes'))
    }
    if (stop === NODE_STOP.end) {
      input.take(5)
      return end(null)
    }
    if (!large && stop !== NODE_STOP.nullPath) {
      const lastAcl = entries.reduce((last, [ref]) => Math.max(last, Number(ref)), 0)
      large = await isPlausibleNode(input, { maxLength: maxStringBytes, maxEpoch: MAX_EPOCH, lastAcl })
      if (large) continue
    }
    if (stop === NODE_STOP.nullPath) return end(await input.nullPath(options.limit))
    return end({ kind: 'length', section: 'nodes', offset: input.offset, value: input.badLength(stop) })
  }
}
