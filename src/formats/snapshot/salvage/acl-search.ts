/*
 * Reads entries of an ACL table that may be damaged. An entry has no checksum, so it is accepted only if its reference,
 * schemes and ids are plausible. Offsets refer to the file, and the input does not advance.
 */

import { FormatError } from '../../errors.ts'
import { type JuteReader, juteReader } from '../../jute/reader.ts'
import { PERM } from '../../txnlog/perms.ts'
import { copyAcls, readAcls } from '../../txnlog/txn/acl.ts'
import type { AclList } from '../../txnlog/types.ts'
import type { SnapshotInput } from '../input.ts'
import { MAX_FRONT_BYTES } from './offsets.ts'

/** The initial read size for an ACL. */
const INITIAL_ACL_BYTES = 1 << 12
const MAX_ACL_REF = 1n << 40n
const MAX_SCHEME_BYTES = 255
const MAX_ENTRIES_PER_ACL = 1000
const MAX_ID_BYTES = 1 << 16
/** A read that is too short for an ACL is repeated with this factor more bytes, until it exceeds the limit. */
const ACL_READ_GROWTH = 8
const ACL_RETRY_LIMIT_BYTES = 4 << 20

export type Lists = readonly (readonly [ref: bigint, list: AclList])[]

/** Reads consecutive ACLs, which must end exactly at `end`. */
export async function consecutiveAcls(input: SnapshotInput, from: number, end: number): Promise<Lists | undefined> {
  const lists: (readonly [bigint, AclList])[] = []
  for (let at = from; at !== end;) {
    const entry = await aclEntryAt(input, at, end)
    if (entry === undefined) return undefined
    lists.push([entry.ref, entry.list])
    at = entry.end
  }
  return lists
}

/** Searches a damaged table for the ACLs that can still be read. `first` is the offset of the first one. */
export async function readableAcls(
  input: SnapshotInput,
  from: number,
  end: number,
): Promise<{ lists: Map<bigint, AclList>; first: number | undefined }> {
  const lists = new Map<bigint, AclList>()
  let first: number | undefined
  for (let at = from; at < end;) {
    const entry = await aclEntryAt(input, at, end)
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

/** The entry at `offset` and the offset after it. Undefined if it is implausible or extends beyond `end`. */
export async function aclEntryAt(
  input: SnapshotInput,
  offset: number,
  end?: number,
): Promise<{ ref: bigint; list: NonNullable<AclList>; end: number } | undefined> {
  for (let count = INITIAL_ACL_BYTES; offset - input.offset < MAX_FRONT_BYTES; count *= ACL_READ_GROWTH) {
    const wantedBytes = Math.min(count, (end ?? Number.POSITIVE_INFINITY) - offset)
    const { bytes, at, count: available } = await input.peekUpTo(offset - input.offset, wantedBytes)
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
