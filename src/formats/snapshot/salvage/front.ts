/*
 * Recovers the header, sessions and ACLs of a damaged snapshot. They have no checksum of their own, but they must end
 * at the root, which is the first znode:
 *
 * 1. They are read as stored. If they end at a root, they are intact.
 * 2. Otherwise the root is located, and the counts are repaired from the ACLs that end directly before it.
 * 3. Otherwise the individually readable ACLs are kept, as are the sessions if their count leads to an ACL.
 */
import { FormatError } from '../../errors.ts'
import { type JuteReader, juteReader } from '../../jute/reader.ts'
import { INT_BYTES } from '../../jute/sizes.ts'
import { HEADER_VERSION, readLogHeader } from '../../txnlog/header.ts'
import { PERM } from '../../txnlog/perms.ts'
import { copyAcls, readAcls } from '../../txnlog/txn/acl.ts'
import type { AclList } from '../../txnlog/types.ts'
import { SNAPSHOT_DB_ID, SNAPSHOT_HEADER_BYTES, SNAPSHOT_MAGIC } from '../header.ts'
import type { PeekedBytes, SnapshotInput } from '../input.ts'
import { AFTER_DATA_BYTES, SLASH, STAT } from '../node.ts'
import { MAX_EPOCH, MAX_TABLE_ENTRIES, nodeEnd, peekNode, plausiblePath, plausibleStat } from '../plausible.ts'
import { SESSION_BYTES } from '../sessions.ts'

/** How a section was read: as stored, with a repaired count, in part, or not at all. */
export type PartState = 'whole' | 'mended' | 'partial' | 'lost'

export interface Front {
  readonly header: 'whole' | 'mended'
  readonly sessions: PartState
  /** SESSION_BYTES per session. */
  readonly sessionBytes: Uint8Array
  readonly acls: PartState
  readonly lists: readonly (readonly [ref: bigint, list: AclList])[]
}

/** The maximum size of the sections before the znodes. */
const MAX_FRONT_BYTES = 64 << 20
/** Limits the value of a candidate root and the next path, so that a false match cannot exhaust memory. */
const MAX_ROOT_BYTES = 4 << 20
/** The initial read size for an ACL. */
const INITIAL_ACL_BYTES = 1 << 12
/** The chunk size of the search for the root. */
const SEARCH_BYTES = 1 << 20
const MAX_ACL_REF = 1n << 40n
const MAX_SCHEME_BYTES = 255
const MAX_ENTRIES_PER_ACL = 1000
const MAX_ID_BYTES = 1 << 16
/** A read that is too short for an ACL is repeated with this factor more bytes, until it exceeds the limit. */
const ACL_READ_GROWTH = 8
const ACL_RETRY_LIMIT_BYTES = 4 << 20
const SESSIONS_AT = SNAPSHOT_HEADER_BYTES + INT_BYTES
/** The root's value follows the lengths of its path and its data. */
const ROOT_DATA_AT = 2 * INT_BYTES
/** The lower half of an empty root's ACL reference, which is never zero. */
const ROOT_ACL_LOW_AT = ROOT_DATA_AT + INT_BYTES
/** The size of an empty root: path length, data length, ACL reference and stat. */
const MIN_ROOT_BYTES = ROOT_DATA_AT + AFTER_DATA_BYTES

type Lists = Front['lists']
type PartStates = Pick<Front, 'sessions' | 'acls'>

const INTACT: PartStates = { sessions: 'whole', acls: 'whole' }

/** Leaves the input at the presumed start of the znodes. `trusted` means that every byte is verified. */
export async function readFront(input: SnapshotInput, maxLength: number, trusted: boolean): Promise<Front> {
  const front = new FrontReader(input, maxLength)
  const header = await front.header()
  const storedParts = await front.readAsStored()
  const leadsToRoot = storedParts !== undefined && (trusted || (await front.isRoot(storedParts.end)))
  if (leadsToRoot) return front.finish(header, storedParts, INTACT)
  const root = await front.findRoot()
  if (root === undefined) {
    // The root may be the only damaged part.
    if (storedParts !== undefined) return front.finish(header, await front.alignWithFirstNode(storedParts), INTACT)
    return front.finish(
      header,
      { sessions: 0, lists: [], end: SNAPSHOT_HEADER_BYTES },
      { sessions: 'lost', acls: 'lost' },
    )
  }
  return front.recoverBeforeRoot(root, header)
}

interface Parts {
  /** The number of sessions. */
  readonly sessions: number
  readonly lists: Lists
  /** Where the nodes begin. */
  readonly end: number
}

/** Uses file offsets. The input does not advance until `finish`. */
class FrontReader {
  private readonly input: SnapshotInput
  private readonly maxLength: number

  constructor(input: SnapshotInput, maxLength: number) {
    this.input = input
    this.maxLength = maxLength
  }

  async header(): Promise<Front['header']> {
    if (!(await this.input.need(SNAPSHOT_HEADER_BYTES))) return 'mended'
    const { magic, version, dbId } = readLogHeader(this.input.kernel.bytes().subarray(this.input.at))
    return magic === SNAPSHOT_MAGIC && version === HEADER_VERSION && dbId === SNAPSHOT_DB_ID ? 'whole' : 'mended'
  }

  async readAsStored(): Promise<Parts | undefined> {
    const sessions = await this.intAt(SNAPSHOT_HEADER_BYTES)
    if (sessions === undefined || !isPlausibleCount(sessions)) return undefined
    const at = SESSIONS_AT + sessions * SESSION_BYTES
    const count = await this.intAt(at)
    if (count === undefined || !isPlausibleCount(count)) return undefined
    const lists: (readonly [bigint, AclList])[] = []
    let end = at + INT_BYTES
    for (let i = 0; i < count; i++) {
      const entry = await this.aclEntryAt(end)
      if (entry === undefined) return undefined
      lists.push([entry.ref, entry.list])
      end = entry.end
    }
    return { sessions, lists, end }
  }

  /** Zeros that were read as the end of the ACLs may be the start of the first remaining znode. */
  async alignWithFirstNode(parts: Parts): Promise<Parts> {
    for (let end = parts.end; end > parts.end - INT_BYTES; end--) {
      const length = await this.intAt(end)
      if (length === undefined || length < 2 || length > this.maxLength) continue
      if ((await this.pathAt(end, length)) !== undefined) return { ...parts, end }
    }
    return parts
  }

  /** Whether a root starts here, followed directly by a znode or the end marker. */
  async isRoot(offset: number, maxLength = this.maxLength): Promise<boolean> {
    const root = await this.peek(offset, ROOT_DATA_AT)
    if (root === undefined || root.view.getUint32(root.at) !== 0) return false
    const end = nodeEnd(root.view, root.at, 0, maxLength)
    if (end === undefined) return false
    const rootEnd = offset + end - root.at
    const stat = await this.peek(rootEnd - AFTER_DATA_BYTES, AFTER_DATA_BYTES)
    if (stat === undefined || !this.isRootStat(stat.view, stat.at)) return false
    const next = await this.peek(rootEnd, INT_BYTES)
    const length = next?.view.getInt32(next.at)
    if (length === undefined || length < 1 || length > maxLength) return false
    // The root is followed by the end marker, which is the path "/", or by one of its children, such as "/app".
    if (length === 1) {
      const endMarker = await this.peek(rootEnd + INT_BYTES, 1)
      return endMarker?.bytes[endMarker.at] === SLASH
    }
    const path = await this.pathAt(rootEnd, length)
    return path !== undefined && path.lastIndexOf(SLASH) === 0
  }

  /** The path of the znode at `offset`, or undefined if it is implausible. */
  private async pathAt(offset: number, length: number): Promise<Uint8Array | undefined> {
    const node = await peekNode(this.input, offset - this.input.offset, length)
    const path = node?.bytes.subarray(node.at + INT_BYTES, node.at + INT_BYTES + length)
    return path !== undefined && plausiblePath(path, 0, length) ? path : undefined
  }

  /** The root is created without a transaction, so its czxid is 0. */
  private isRootStat(view: DataView, at: number): boolean {
    const bounds = { maxLength: this.maxLength, maxEpoch: MAX_EPOCH, lastAcl: 0 }
    return view.getBigInt64(at + STAT.czxid) === 0n && plausibleStat(view, at, bounds)
  }

  /** Finds the first root after the header. */
  async findRoot(): Promise<number | undefined> {
    for (let from = SESSIONS_AT; from < MAX_FRONT_BYTES; from += SEARCH_BYTES) {
      const piece = await this.input.peekUpTo(from - this.input.offset, SEARCH_BYTES + MIN_ROOT_BYTES)
      for (const at of this.rootCandidates(piece)) {
        const offset = from + at - piece.at
        if (await this.isRoot(offset, MAX_ROOT_BYTES)) return offset
      }
      if (piece.count < SEARCH_BYTES + MIN_ROOT_BYTES) return undefined
    }
    return undefined
  }

  /** Lists the positions in a chunk that pass a quick check for a root. */
  private rootCandidates({ view, at: from, count }: PeekedBytes): readonly number[] {
    const candidates: number[] = []
    const last = from + Math.min(SEARCH_BYTES - 1, count - MIN_ROOT_BYTES)
    for (let at = from; at <= last; at++) {
      if (view.getUint8(at + 3) !== 0) {
        // The four zeros of an empty path can start only after this byte.
        at += 3
        continue
      }
      if (view.getUint32(at) !== 0) continue
      const isZeroFilled = view.getUint32(at + INT_BYTES) === 0 && view.getUint32(at + ROOT_ACL_LOW_AT) === 0
      if (isZeroFilled) continue
      const end = nodeEnd(view, at, 0, MAX_ROOT_BYTES)
      if (end === undefined) continue
      const stat = end - AFTER_DATA_BYTES
      // A candidate that extends beyond the chunk is left to the full check.
      const isCutOff = end > from + count
      if (isCutOff || (this.isRootStat(view, stat) && !hasUnwrittenValue(view, at, stat))) candidates.push(at)
    }
    return candidates
  }

  /** Recovers the sections that precede the root, which starts at `end`. */
  async recoverBeforeRoot(end: number, header: Front['header']): Promise<Front> {
    await this.bufferUpTo(end)
    const storedCount = await this.intAt(SNAPSHOT_HEADER_BYTES)
    const hasPlausibleCount = storedCount !== undefined && isPlausibleCount(storedCount)
    const sessionsEnd = hasPlausibleCount ? SESSIONS_AT + storedCount * SESSION_BYTES : undefined

    // Only the ACL count may be damaged. The ACLs after it then end exactly at the root.
    if (sessionsEnd !== undefined && sessionsEnd <= end - INT_BYTES) {
      const lists = await this.consecutiveAcls(sessionsEnd + INT_BYTES, end)
      if (lists !== undefined) {
        return this.finish(header, { sessions: storedCount!, lists, end }, { sessions: 'whole', acls: 'mended' })
      }
    }

    // Only the session count may be damaged.
    const recounted = await this.recountSessions(end)
    if (recounted !== undefined) return this.finish(header, recounted, { sessions: 'mended', acls: 'whole' })

    // The ACLs themselves are damaged. The sessions are kept if they end before the first readable ACL.
    const { lists, first } = await this.readableAcls(end)
    const aclCountAt = (first ?? end) - INT_BYTES
    const sessions = sessionsEnd !== undefined && sessionsEnd <= aclCountAt ? storedCount! : 0
    const states: PartStates = {
      sessions: sessions === storedCount ? 'whole' : 'lost',
      acls: lists.size === 0 ? 'lost' : 'partial',
    }
    return this.finish(header, { sessions, lists: [...lists], end }, states)
  }

  /** Finds the number of sessions after which a complete ACL table ends at `end`. */
  private async recountSessions(end: number): Promise<Parts | undefined> {
    for (let at = SESSIONS_AT, sessions = 0; at <= end - INT_BYTES; at += SESSION_BYTES, sessions++) {
      const count = (await this.intAt(at))!
      if (!isPlausibleCount(count)) continue
      const lists = await this.consecutiveAcls(at + INT_BYTES, end)
      if (lists?.length === count) return { sessions, lists, end }
    }
    return undefined
  }

  /** Searches a damaged table for the ACLs that can still be read. `first` is the offset of the first one. */
  private async readableAcls(end: number): Promise<{ lists: Map<bigint, AclList>; first: number | undefined }> {
    const lists = new Map<bigint, AclList>()
    let first: number | undefined
    for (let at = SESSIONS_AT; at < end; ) {
      const entry = await this.aclEntryAt(at, end)
      if (entry === undefined || !entry.list.every(({ perms }) => perms > 0 && perms <= PERM.all)) {
        at++
      } else {
        first ??= at
        at = entry.end
        if (!lists.has(entry.ref)) lists.set(entry.ref, entry.list)
      }
    }
    return { lists, first }
  }

  /** Moves the input to the start of the znodes. */
  async finish(header: Front['header'], { sessions, lists, end }: Parts, states: PartStates): Promise<Front> {
    await this.bufferUpTo(end)
    const from = this.memoryIndex(SESSIONS_AT)
    const sessionBytes = this.input.kernel.bytes().slice(from, from + sessions * SESSION_BYTES)
    this.input.at = Math.min(this.memoryIndex(end), this.input.fill)
    return { header, sessions: states.sessions, sessionBytes, acls: states.acls, lists }
  }

  /** Reads consecutive ACLs, which must end exactly at `end`. */
  private async consecutiveAcls(from: number, end: number): Promise<Lists | undefined> {
    const lists: (readonly [bigint, AclList])[] = []
    for (let at = from; at !== end; ) {
      const entry = await this.aclEntryAt(at, end)
      if (entry === undefined) return undefined
      lists.push([entry.ref, entry.list])
      at = entry.end
    }
    return lists
  }

  private async aclEntryAt(
    offset: number,
    end?: number,
  ): Promise<{ ref: bigint; list: NonNullable<AclList>; end: number } | undefined> {
    for (let count = INITIAL_ACL_BYTES; offset - this.input.offset < MAX_FRONT_BYTES; count *= ACL_READ_GROWTH) {
      const wantedBytes = Math.min(count, (end ?? Number.POSITIVE_INFINITY) - offset)
      const { bytes, at, count: available } = await this.input.peekUpTo(offset - this.input.offset, wantedBytes)
      const reader = juteReader(bytes, at, at + Math.max(0, available))
      try {
        const entry = readPlausibleAcl(reader)
        return entry === undefined ? undefined : { ...entry, end: offset + reader.at - at }
      } catch (error) {
        if (!(error instanceof FormatError)) throw error
        // Retry with more bytes only if the input has more and the size is still plausible.
        if (error.problem !== 'short' || available < count || count > ACL_RETRY_LIMIT_BYTES) return undefined
      }
    }
    return undefined
  }

  private async intAt(offset: number): Promise<number | undefined> {
    const field = await this.peek(offset, INT_BYTES)
    return field?.view.getInt32(field.at)
  }

  private peek(offset: number, count: number): Promise<PeekedBytes | undefined> {
    return this.input.peek(offset - this.input.offset, count)
  }

  private bufferUpTo(offset: number): Promise<boolean> {
    const bytes = offset - this.input.offset
    return bytes > MAX_FRONT_BYTES ? Promise.resolve(false) : this.input.need(bytes)
  }

  private memoryIndex(offset: number): number {
    return offset - this.input.offset + this.input.at
  }
}

/**
 * The root has a value only if it was modified. A value with mzxid 0 is a false match: a number in the ACLs was read as
 * a length that ends at the root's stat.
 */
function hasUnwrittenValue(view: DataView, rootAt: number, statAt: number): boolean {
  return statAt > rootAt + ROOT_DATA_AT && view.getBigInt64(statAt + STAT.mzxid) === 0n
}

function isPlausibleCount(count: number): boolean {
  return count >= 0 && count <= MAX_TABLE_ENTRIES
}

/** Reads one entry of the ACL table. Throws FormatError. */
function readPlausibleAcl(reader: JuteReader): { ref: bigint; list: NonNullable<AclList> } | undefined {
  const ref = reader.long()
  if (ref < 1n || ref > MAX_ACL_REF) return undefined
  const list = readAcls(reader)
  if (list === null || list.length > MAX_ENTRIES_PER_ACL || !list.every(isPlausibleIdentity)) return undefined
  return { ref, list: copyAcls(list) }
}

/** A scheme is a short word in printable ASCII. */
function isPlausibleIdentity({ scheme, id }: NonNullable<AclList>[number]): boolean {
  if (scheme === null || scheme.length === 0) return false
  if (id === null || id.length > MAX_ID_BYTES) return false
  return scheme.length <= MAX_SCHEME_BYTES && scheme.every((byte) => byte > 0x20 && byte < 0x7f)
}
