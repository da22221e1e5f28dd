/*
 * Recovers the header, sessions and ACLs of a damaged snapshot. They have no checksum of their own, but they must end
 * at the root, which is the first znode:
 *
 * 1. They are read as stored. If they end at a root, they are intact.
 * 2. Otherwise the root is located, and the counts are repaired from the ACLs that end directly before it.
 * 3. Otherwise the individually readable ACLs are kept, as are the sessions if their count leads to an ACL.
 */

import { INT_BYTES } from '../../jute/sizes.ts'
import { HEADER_VERSION, readLogHeader } from '../../txnlog/header.ts'
import type { AclList } from '../../txnlog/types.ts'
import { SNAPSHOT_DB_ID, SNAPSHOT_HEADER_BYTES, SNAPSHOT_MAGIC } from '../header.ts'
import type { SnapshotInput } from '../input.ts'
import { MAX_TABLE_ENTRIES } from '../plausible.ts'
import { SESSION_BYTES } from '../sessions.ts'
import { aclEntryAt, consecutiveAcls, type Lists, readableAcls } from './acl-search.ts'
import { bufferUpTo, intAt, memoryIndex } from './offsets.ts'
import { findRoot, isRoot, pathAt } from './root-search.ts'

/** How a section was read: as stored, with a repaired count, in part, or not at all. */
export type PartState = 'whole' | 'mended' | 'partial' | 'lost'

export interface Front {
  readonly header: 'whole' | 'mended'
  readonly sessions: PartState
  /** SESSION_BYTES per session. */
  readonly sessionBytes: Uint8Array
  readonly acls: PartState
  readonly lists: Lists
}

const SESSIONS_AT = SNAPSHOT_HEADER_BYTES + INT_BYTES

type PartStates = Pick<Front, 'sessions' | 'acls'>

interface Parts {
  /** The number of sessions. */
  readonly sessions: number
  readonly lists: Lists
  /** Where the nodes begin. */
  readonly end: number
}

interface Recovery {
  readonly parts: Parts
  readonly states: PartStates
}

const INTACT: PartStates = { sessions: 'whole', acls: 'whole' }

const NOTHING_RECOVERED: Recovery = {
  parts: { sessions: 0, lists: [], end: SNAPSHOT_HEADER_BYTES },
  states: { sessions: 'lost', acls: 'lost' },
}

/** Leaves the input at the presumed start of the znodes. `trusted` means that every byte is verified. */
export async function readFront(input: SnapshotInput, maxLength: number, trusted: boolean): Promise<Front> {
  const header = await checkHeader(input)
  const { parts, states } = await recoverSections(input, maxLength, trusted)

  await bufferUpTo(input, parts.end)
  const sessionsAt = memoryIndex(input, SESSIONS_AT)
  const sessionBytes = input.kernel.bytes().slice(sessionsAt, sessionsAt + parts.sessions * SESSION_BYTES)
  input.at = Math.min(memoryIndex(input, parts.end), input.fill)
  return { header, sessions: states.sessions, sessionBytes, acls: states.acls, lists: parts.lists }
}

async function recoverSections(input: SnapshotInput, maxLength: number, trusted: boolean): Promise<Recovery> {
  const storedParts = await readAsStored(input)
  const leadsToRoot = storedParts !== undefined && (trusted || (await isRoot(input, storedParts.end, maxLength)))
  if (leadsToRoot) return { parts: storedParts, states: INTACT }

  const rootOffset = await findRoot(input, SESSIONS_AT)
  if (rootOffset !== undefined) return recoverBeforeRoot(input, rootOffset)
  if (storedParts === undefined) return NOTHING_RECOVERED

  // The root may be the only damaged part.
  return { parts: await alignWithFirstNode(input, storedParts, maxLength), states: INTACT }
}

async function checkHeader(input: SnapshotInput): Promise<Front['header']> {
  if (!(await input.need(SNAPSHOT_HEADER_BYTES))) return 'mended'
  const { magic, version, dbId } = readLogHeader(input.kernel.bytes().subarray(input.at))
  return magic === SNAPSHOT_MAGIC && version === HEADER_VERSION && dbId === SNAPSHOT_DB_ID ? 'whole' : 'mended'
}

async function readAsStored(input: SnapshotInput): Promise<Parts | undefined> {
  const sessions = await plausibleCountAt(input, SNAPSHOT_HEADER_BYTES)
  if (sessions === undefined) return undefined
  const count = await plausibleCountAt(input, firstAclOffset(sessions) - INT_BYTES)
  if (count === undefined) return undefined

  const lists: (readonly [bigint, AclList])[] = []
  let end = firstAclOffset(sessions)
  for (let i = 0; i < count; i++) {
    const entry = await aclEntryAt(input, end)
    if (entry === undefined) return undefined
    lists.push([entry.ref, entry.list])
    end = entry.end
  }
  return { sessions, lists, end }
}

/** Zeros that were read as the end of the ACLs may be the start of the first remaining znode. */
async function alignWithFirstNode(input: SnapshotInput, parts: Parts, maxLength: number): Promise<Parts> {
  for (let end = parts.end; end > parts.end - INT_BYTES; end--) {
    const length = await intAt(input, end)
    if (length === undefined || length < 2 || length > maxLength) continue
    if ((await pathAt(input, end, length)) !== undefined) return { ...parts, end }
  }
  return parts
}

/** Recovers the sections that precede the root, which starts at `end`. The least damage is assumed first. */
async function recoverBeforeRoot(input: SnapshotInput, end: number): Promise<Recovery> {
  await bufferUpTo(input, end)
  const storedSessions = await plausibleCountAt(input, SNAPSHOT_HEADER_BYTES)

  const withAclsRecounted = await recountAcls(input, storedSessions, end)
  if (withAclsRecounted !== undefined) {
    return { parts: withAclsRecounted, states: { sessions: 'whole', acls: 'mended' } }
  }

  const withSessionsRecounted = await recountSessions(input, end)
  if (withSessionsRecounted !== undefined) {
    return { parts: withSessionsRecounted, states: { sessions: 'mended', acls: 'whole' } }
  }

  return keepReadableAcls(input, storedSessions, end)
}

/** If only the ACL count is damaged, the ACLs after it end exactly at the root. */
async function recountAcls(
  input: SnapshotInput,
  sessions: number | undefined,
  end: number,
): Promise<Parts | undefined> {
  if (sessions === undefined || firstAclOffset(sessions) > end) return undefined
  const lists = await consecutiveAcls(input, firstAclOffset(sessions), end)
  return lists === undefined ? undefined : { sessions, lists, end }
}

/** Finds the number of sessions after which a complete ACL table ends at `end`. */
async function recountSessions(input: SnapshotInput, end: number): Promise<Parts | undefined> {
  for (let at = SESSIONS_AT, sessions = 0; at <= end - INT_BYTES; at += SESSION_BYTES, sessions++) {
    const count = (await intAt(input, at))!
    if (!isPlausibleCount(count)) continue
    const lists = await consecutiveAcls(input, at + INT_BYTES, end)
    if (lists?.length === count) return { sessions, lists, end }
  }
  return undefined
}

/** The ACLs themselves are damaged. The sessions are kept if they end before the first readable ACL. */
async function keepReadableAcls(
  input: SnapshotInput,
  storedSessions: number | undefined,
  end: number,
): Promise<Recovery> {
  const { lists, first } = await readableAcls(input, SESSIONS_AT, end)
  const sessionsFit = storedSessions !== undefined && firstAclOffset(storedSessions) <= (first ?? end)
  const sessions = sessionsFit ? storedSessions : 0
  const states: PartStates = {
    sessions: sessions === storedSessions ? 'whole' : 'lost',
    acls: lists.size === 0 ? 'lost' : 'partial',
  }
  return { parts: { sessions, lists: [...lists], end }, states }
}

/** The ACLs follow the sessions and their own count. */
function firstAclOffset(sessions: number): number {
  return SESSIONS_AT + sessions * SESSION_BYTES + INT_BYTES
}

async function plausibleCountAt(input: SnapshotInput, offset: number): Promise<number | undefined> {
  const count = await intAt(input, offset)
  return count !== undefined && isPlausibleCount(count) ? count : undefined
}

function isPlausibleCount(count: number): boolean {
  return count >= 0 && count <= MAX_TABLE_ENTRIES
}
