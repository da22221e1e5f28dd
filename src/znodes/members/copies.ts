/*
 * Decides whether the members' copies of one znode differ, although clients may be writing to it.
 *
 * The znode is read three times on every member, with a barrier between the rounds. If a member shows the same state in
 * the first and third round, no transaction changed that state in between, so every healthy member shows it in the
 * second. This is decided for each part of a znode that transactions change separately. A part that changed on every
 * member was overwritten by the same transactions, and is not a difference.
 *
 * At a barrier, every member must reach the highest zxid of any reply, because `sync` is not a quorum operation.
 */

import { aclSummary, isMasked, sameAcl } from '../../change/znodes/acl.ts'
import { type FoundZnode, isFound, type LiveZnode, SYSTEM_PATH, sameData } from '../../change/znodes/model.ts'
import { nodeKind } from '../../formats/snapshot/node.ts'
import { PERM } from '../../formats/txnlog/perms.ts'
import { sha256 } from '../../support/sha256.ts'
import type { ZnodeCopy, ZnodeVersion } from '../../tree/verdict/znodes.ts'

/** `existence` covers the creation: czxid, ctime and the ephemeral owner. */
export type ZnodePart = 'existence' | 'data' | 'acl' | 'children'

/** One read of a znode from each member, in member order. Undefined means that the member could not be read. */
export type Round = readonly (LiveZnode | undefined)[]

/** Encodes each part of a znode as text that is equal for equal states. */
type PartStates = Record<ZnodePart, (znode: FoundZnode) => string>

export interface ConfirmedDifference {
  readonly parts: readonly ZnodePart[]
  /** The copies of the second round, reduced to the parts that differ. */
  readonly copies: readonly ZnodeCopy[]
}

/** A quick check for the first round. A znode that fails it must be read again before it counts as different. */
export function looksEqual(round: Round): boolean {
  const first = round.find((znode) => znode !== undefined)
  return round.every((znode) => znode === first || znode === undefined || isEqual(first!, znode))
}

function isEqual(a: LiveZnode, b: LiveZnode): boolean {
  if (!isFound(a) || !isFound(b)) return a.state === b.state && a.fault === undefined && b.fault === undefined
  if (!sameStat(a.stat, b.stat)) return false
  if (a.data !== undefined && b.data !== undefined && !sameData(a.data, b.data)) return false
  return sameAcl(a.acl, b.acl)
}

function sameStat(a: FoundZnode['stat'], b: FoundZnode['stat']): boolean {
  return (
    a.czxid === b.czxid &&
    a.mzxid === b.mzxid &&
    a.pzxid === b.pzxid &&
    a.ctime === b.ctime &&
    a.mtime === b.mtime &&
    a.version === b.version &&
    a.cversion === b.cversion &&
    a.aversion === b.aversion &&
    a.ephemeralOwner === b.ephemeralOwner &&
    a.numChildren === b.numChildren &&
    a.dataLength === b.dataLength
  )
}

/** Whether a part of the znode is hidden from this session. */
export const isHidden = (znode: LiveZnode | undefined): boolean =>
  znode !== undefined && (znode.unreadable === true || (znode.acl !== undefined && isMasked(znode.acl)))

/** Every session may read such a znode, so a member that denies access has a different ACL. */
const isPublic = ({ acl }: FoundZnode): boolean =>
  acl.some(({ perms, scheme, id }) => scheme === 'world' && id === 'anyone' && (perms & PERM.read) !== 0)

const UNREADABLE_ZXID = -1n

/** A placeholder for an unreadable copy. It differs from every readable copy, and may contain any write. */
const unreadableCopy = (content: string): ZnodeVersion => ({
  czxid: UNREADABLE_ZXID,
  mzxid: UNREADABLE_ZXID,
  pzxid: UNREADABLE_ZXID,
  aversion: -1,
  content,
})

export const isUnreadableCopy = (copy: ZnodeCopy): boolean => copy?.czxid === UNREADABLE_ZXID

/** The members that failed to serve the znode in all three rounds. */
export const faultyMembers = (rounds: readonly Round[]): readonly number[] =>
  [...rounds[0]!.keys()].filter((i) => rounds.every((round) => round[i]?.fault !== undefined))

/** Returns null unless a difference is confirmed. `comparePzxid` is false if a restart can lose the pzxid. */
export function confirmDifference(
  path: string,
  rounds: readonly [Round, Round, Round],
  comparePzxid: boolean,
): ConfirmedDifference | null {
  const second = rounds[1]
  const foundCopies = rounds.flat().filter((znode) => znode !== undefined && isFound(znode))
  const stateOf = partStates(path, foundCopies, comparePzxid)
  const faultyIndexes = faultyMembers(rounds)
  // A fault is an internal error of the server. If it persists on some members only, it counts as an ACL difference.
  const isServedElsewhere =
    faultyIndexes.length > 0 && second.some((znode) => znode !== undefined && znode.fault === undefined)
  const parts = (['existence', 'data', 'acl', 'children'] as const).filter(
    (part) => partDiffers(part, rounds, stateOf) || (part === 'acl' && isServedElsewhere),
  )
  if (parts.length === 0) return null

  const readableCopies = second.filter((znode) => znode !== undefined && isFound(znode))
  // Unless the znode is public, a member may deny access because it sees this client under another identity or address.
  const isDenialProof = parts.includes('acl') && readableCopies.every(isPublic)
  // A copy is null if the member lacks the znode, and undefined if nothing is known about it.
  const copies = second.map((znode, i): ZnodeCopy => {
    if (faultyIndexes.includes(i)) return unreadableCopy('fault')
    if (znode === undefined || znode.fault !== undefined) return undefined
    if (isFound(znode)) return reducedCopy(znode, parts, stateOf, comparePzxid)
    if (znode.state === 'missing') return null
    return isDenialProof ? unreadableCopy('denied') : undefined
  })
  return { parts, copies }
}

/** Whether one member kept a state from the first round to the third, and the second round shows another. */
function partDiffers(
  part: ZnodePart,
  [first, second, third]: readonly [Round, Round, Round],
  stateOf: PartStates,
): boolean {
  return first.some((before, i) => {
    const after = third[i]
    if (before === undefined || !isFound(before)) return false
    if (after === undefined || !isFound(after)) return false
    const state = stateOf[part](before)
    const isStable = before.stat.czxid === after.stat.czxid && state === stateOf[part](after)
    if (!isStable) return false

    return second.some((other) => {
      if (other === undefined || other.fault !== undefined) return false
      if (isFound(other)) return stateOf[part](other) !== state
      if (other.state === 'missing') return part === 'existence'
      // The other member has denied access.
      return part === 'acl' && isPublic(before)
    })
  })
}

/** The fields that belong to none of `parts` get the same value in every copy. */
function reducedCopy(
  znode: FoundZnode,
  parts: readonly ZnodePart[],
  stateOf: PartStates,
  comparePzxid: boolean,
): ZnodeVersion {
  const { czxid, mzxid, pzxid, ctime, aversion, cversion, ephemeralOwner } = znode.stat
  // Without the pzxid, cversion shows which member has the later child change.
  const lastChildChange = comparePzxid ? pzxid : BigInt(cversion)
  return {
    czxid,
    ctime,
    ephemeral: nodeKind(ephemeralOwner) === 'ephemeral',
    mzxid: parts.includes('data') ? mzxid : 0n,
    value: parts.includes('data') ? stateOf.data(znode) : '',
    pzxid: parts.includes('children') ? lastChildChange : 0n,
    aversion: parts.includes('acl') ? aversion : 0,
    acl: parts.includes('acl') ? stateOf.acl(znode) : '',
    content: parts.map((part) => stateOf[part](znode)).join('\n'),
  }
}

/** The text of a field that is not compared. */
const EXCLUDED = 'false'

/** A part that is hidden in any of the reads is excluded from all of them. */
function partStates(path: string, reads: readonly FoundZnode[], comparePzxid: boolean): PartStates {
  const hasValues = reads.every(({ data }) => data !== undefined)
  const hasHashes = !reads.some(({ acl }) => isMasked(acl))
  // If a server masks a hash as x, the hashes of all copies are written that way.
  const entries = ({ acl }: FoundZnode): readonly string[] =>
    acl.map((entry) => (hasHashes ? JSON.stringify(entry) : aclSummary([entry]).replace(':(hash):', ':x:')))
  const valueHash = (data: FoundZnode['data']): string => {
    if (!hasValues) return EXCLUDED
    return data ? sha256(data) : 'null'
  }
  const pzxidText = (pzxid: bigint): string => (comparePzxid ? String(pzxid) : EXCLUDED)
  return {
    existence: ({ stat }) => `${stat.czxid} ${stat.ctime} ${stat.ephemeralOwner}`,
    data: ({ stat, data }) => `${stat.mzxid} ${stat.mtime} ${stat.version} ${stat.dataLength} ${valueHash(data)}`,
    acl: (znode) => `${znode.stat.aversion} ${[...new Set(entries(znode))].sort()}`,
    // The children of the system znode depend on the release.
    children: ({ stat }) =>
      path === SYSTEM_PATH ? '' : `${stat.cversion} ${stat.numChildren} ${pzxidText(stat.pzxid)}`,
  }
}
