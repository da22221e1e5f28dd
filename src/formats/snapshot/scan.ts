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

import { INT_BYTES } from '../jute/sizes.ts'
import { CHUNK_BYTES, type ReadBytes } from '../kernel/kernel.ts'
import { readLogHeader } from '../txnlog/header.ts'
import type { AclList } from '../txnlog/types.ts'
import { type AclTable, aclTable } from './acls.ts'
import { SNAPSHOT_HEADER_BYTES, SNAPSHOT_MAGIC, type SnapshotHeader } from './header.ts'
import { type ReadAt, SnapshotInput } from './input.ts'
import { NODE_STOP, type NodeStop, type NodeSummary, type SnapshotKernel } from './kernel/kernel.ts'
import type { NodeLines } from './kernel/lines.ts'
import type { UsageCounter } from './kernel/usage.ts'
import { END_PATH_BYTES, type NodeRows } from './node.ts'
import { isPlausibleNode, MAX_EPOCH, MAX_STRING_BYTES, MAX_TABLE_ENTRIES, UNCHECKED_BYTES } from './plausible.ts'
import { SESSION_BYTES, type SessionTable, sessionTable } from './sessions.ts'
import type { Trailer } from './trailer.ts'
import { invalidLength, nullPathProblem, readAclEntry } from './unframed.ts'

/** Znodes in the kernel's memory, valid until the next part is requested. */
export interface NodeBatch extends NodeRows {
  readonly kind: 'nodes'
  readonly count: number
  /** Add this to an index in `bytes` to get the file offset. */
  readonly base: number
  readonly acls: AclTable
  /** Formats the rows of this table as text. */
  readonly lines: NodeLines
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

/** The fields of SnapshotEnd that are collected during the scan. */
type Content = Pick<SnapshotEnd, 'header' | 'sessions' | 'acls' | 'nullAcl' | 'nullAclText' | 'longAcl' | 'nodes'>

/** Yields the parts of one section, and returns the problem that ends the scan, if any. */
type SectionScan = AsyncGenerator<SnapshotPart, ReadProblem | null>

/** Errors of `read` propagate. */
export async function* scanSnapshot(
  kernel: SnapshotKernel,
  read: ReadBytes,
  options: SnapshotScanOptions,
): AsyncGenerator<SnapshotPart, SnapshotEnd> {
  const input = new SnapshotInput(kernel, read, options.chunkBytes ?? CHUNK_BYTES, options.readAt)
  kernel.begin()
  const reader = new SectionReader(input, options)

  // Each section is read only if the earlier ones had no problem.
  let problem = yield* reader.header()
  problem ??= yield* reader.sessions()
  problem ??= yield* reader.acls()
  problem ??= yield* reader.nodes()

  const rest = await input.finish(problem === null)
  return { ...reader.content, problem, ...rest, summary: kernel.summary() }
}

class SectionReader {
  readonly content: { -readonly [K in keyof Content]: Content[K] } = {
    header: null,
    sessions: 0,
    acls: 0,
    nullAcl: null,
    nullAclText: null,
    longAcl: null,
    nodes: 0,
  }
  private readonly input: SnapshotInput
  private readonly options: SnapshotScanOptions
  private readonly maxStringBytes: number
  private readonly aclEntries: (readonly [bigint, AclList])[] = []
  private aclTable = aclTable([])

  constructor(input: SnapshotInput, options: SnapshotScanOptions) {
    this.input = input
    this.options = options
    this.maxStringBytes = Math.max(options.limit, MAX_STRING_BYTES)
  }

  async *header(): SectionScan {
    if (!(await this.input.need(SNAPSHOT_HEADER_BYTES))) return this.truncated('header')
    // A snapshot header has the same layout as a log header.
    const header = readLogHeader(this.input.take(SNAPSHOT_HEADER_BYTES))
    if (header.magic !== SNAPSHOT_MAGIC) return { kind: 'magic', section: 'header', offset: 0, value: header.magic }
    this.content.header = header
    yield { kind: 'header', header }
    return null
  }

  async *sessions(): SectionScan {
    const { input } = this
    if (!(await input.need(INT_BYTES))) return this.truncated('sessions')
    const { offset } = input
    const count = input.int()
    if (count > MAX_TABLE_ENTRIES) return { kind: 'length', section: 'sessions', offset, value: count }

    const { bytes, short: isTruncated } = await input.readBytes(count * SESSION_BYTES)
    // A truncated table still yields its complete sessions.
    const sessions = sessionTable(bytes.subarray(0, bytes.length - (bytes.length % SESSION_BYTES)))
    this.content.sessions = sessions.count
    yield { kind: 'sessions', sessions }
    return isTruncated ? this.truncated('sessions') : null
  }

  async *acls(): SectionScan {
    if (!(await this.input.need(INT_BYTES))) return this.truncated('acls')
    const problem = await this.readAclEntries(this.input.int())
    this.aclTable = aclTable(this.aclEntries)
    this.content.acls = this.aclTable.count
    yield { kind: 'acls', acls: this.aclTable }
    return problem
  }

  async *nodes(): SectionScan {
    const { input, options } = this
    const { kernel } = input
    /** Whether the next znode is plausible although it exceeds the server's limit. */
    let allowsLargeNode = false
    for (;;) {
      const maxLength = allowsLargeNode ? this.maxStringBytes : Math.max(options.limit, UNCHECKED_BYTES)
      const count = kernel.frame(input.at, input.fill, input.before, { ...options, maxLength })
      const stop = kernel.stopKind()
      this.content.nodes += count
      if (count > 0) {
        yield input.batch(count, this.aclTable)
        allowsLargeNode = false
      }
      input.walked(kernel.stopAt(), count)

      if (stop === NODE_STOP.tableFull) continue
      if (stop === NODE_STOP.needMore && (await input.more())) continue
      // If only the size of a plausible znode has stopped the kernel, that znode is tried once more with the higher
      // limit.
      if (allowsLargeNode || !(await this.isAtLargeNode(stop))) return this.endOfNodes(stop)
      allowsLargeNode = true
    }
  }

  private async readAclEntries(count: number): Promise<ReadProblem | null> {
    for (let left = count; left > 0; left--) {
      const { offset } = this.input
      if (this.aclEntries.length === MAX_TABLE_ENTRIES) return { kind: 'length', value: left, section: 'acls', offset }
      const entry = await readAclEntry(this.input, this.maxStringBytes)
      const isProblem = 'kind' in entry
      if (isProblem) return { ...entry, section: 'acls', offset }
      this.addAcl(entry.ref, entry.list, offset)
    }
    return null
  }

  private addAcl(ref: bigint, list: AclList, offset: number): void {
    const { content, options } = this
    const exceedsLimit = (text: Uint8Array | null): boolean => text !== null && text.length > options.limit
    const isTooLong = list?.some(({ scheme, id }) => exceedsLimit(scheme) || exceedsLimit(id))
    if (isTooLong) content.longAcl ??= { offset, ref }
    if (list === null) content.nullAcl ??= { offset, ref }
    else if (list.some(({ scheme, id }) => scheme === null || id === null)) content.nullAclText ??= { offset, ref }
    this.aclEntries.push([ref, list])
  }

  /** Whether the kernel stopped at a plausible znode only because of its size. */
  private async isAtLargeNode(stop: NodeStop): Promise<boolean> {
    if (stop !== NODE_STOP.badPathLength && stop !== NODE_STOP.badDataLength) return false
    const highestAclRef = this.aclEntries.reduce((last, [ref]) => Math.max(last, Number(ref)), 0)
    return isPlausibleNode(this.input, { maxLength: this.maxStringBytes, maxEpoch: MAX_EPOCH, lastAcl: highestAclRef })
  }

  /** Consumes the end marker and returns null, or returns the problem at which the kernel has stopped. */
  private async endOfNodes(stop: NodeStop): Promise<ReadProblem | null> {
    const { input } = this
    switch (stop) {
      case NODE_STOP.end:
        input.take(END_PATH_BYTES)
        return null
      case NODE_STOP.needMore:
        return this.truncated('nodes')
      case NODE_STOP.nullPath:
        return nullPathProblem(input, this.options.limit)
      default:
        return { kind: 'length', section: 'nodes', offset: input.offset, value: invalidLength(input, stop) }
    }
  }

  private truncated(section: Section): ReadProblem {
    return { kind: 'truncated', section, offset: this.input.offset }
  }
}
