/* Decides where each epoch continued from, which separates committed history from discarded proposals. */
import { counterOf, epochOf } from '../formats/zxid.ts'
import { ascending, maxOf, minOf } from '../support/bigint.ts'
import type { EpochLink, LogEntry, Position, SnapshotEntry } from './format.ts'
import { isAbandoned } from './legacy/abandoned-link.ts'

/** The assumed number of voters, unless a configuration states it or more members have been seen. */
const DEFAULT_VOTERS = 3

/** No committed transaction is above `after` and below `start`, the zxid with counter 0 of an epoch. */
export interface Link {
  readonly after: bigint
  readonly start: bigint
  readonly firm: boolean
}

export interface TimelineContent {
  readonly snapshots: readonly SnapshotEntry[]
  readonly logs: readonly LogEntry[]
  readonly links: readonly EpochLink[]
  readonly positions: readonly Position[]
  /** The points before this zxid are expired, even if a kept log contains them. */
  readonly floorZxid: bigint
}

/** Returns at most one link per epoch, in ascending order. */
export function resolveLinks(content: TimelineContent): readonly Link[] {
  const { snapshots, logs, links } = content
  const claims = links
    .filter((link) => !isAbandoned(link, logs))
    .map(linkOf)
    .filter((link) => !snapshots.some((snapshot) => contradicts(snapshot, link)))
  const firm = claims.filter((link) => link.firm)
  // Only a link read from a member's logs may discard confirmed transactions.
  const confirmed = confirmationsOf(content)
  const keepsConfirmed = (link: Link): boolean => !confirmed.some((zxid) => discardsZxid(link, zxid))
  const inferred = snapshots.flatMap((snapshot) => linkFromUnchangedTree(snapshot, logs) ?? []).filter(keepsConfirmed)
  const tentative = claims.filter((link) => !link.firm && keepsConfirmed(link))
  const resolved = new Map<bigint, Link>()
  for (const start of [...new Set([...claims, ...inferred].map((link) => link.start))].sort(ascending)) {
    const bases = (candidates: readonly Link[]): bigint[] =>
      candidates
        .filter((link) => link.start === start)
        // If the preceding epoch has no transactions, its own base is used.
        .map(({ after }) => (resolved.get(after)?.firm ? resolved.get(after)!.after : after))
    const confirmedBases = bases(firm).length > 0 ? bases(firm) : bases(inferred)
    const assumed = bases(tentative)
    if (confirmedBases.length > 0) resolved.set(start, { after: confirmedBases.reduce(minOf), start, firm: true })
    else if (assumed.length > 0) resolved.set(start, { after: assumed.reduce(maxOf), start, firm: false })
  }
  return [...resolved.values()]
}

/** The zxids known to be committed, regardless of later links. Earlier zxids of the same epochs are committed too. */
export function confirmationsOf({ snapshots, logs, links, positions }: TimelineContent): bigint[] {
  const zxids = [
    ...snapshots.flatMap(({ endZxid, applied }) => [endZxid, ...applied.map(({ zxid }) => zxid)]),
    ...logs.filter(({ committed }) => committed).map(({ last }) => last.zxid),
    ...links.map(({ afterZxid }) => afterZxid),
    ...loggedByMajority(positions),
  ]
  return [...new Set(zxids)]
}

/** Copies of a member's data have the same myid, and count as one member. */
export const memberOf = ({ id, source }: Pick<Position, 'id' | 'source'>): number | string => id ?? source

/** The zxids that at least half of the voters have logged in their epoch. Such a set intersects every quorum. */
export function loggedByMajority(positions: readonly Position[]): bigint[] {
  return positions.flatMap(({ zxid }) => {
    const peers = positions.filter((other) => epochOf(other.zxid) === epochOf(zxid))
    const known = peers.flatMap(({ voters }) => voters ?? [])
    const voters = Math.max(...(known.length > 0 ? known : [DEFAULT_VOTERS, new Set(peers.map(memberOf)).size]))
    const loggedBy = new Set(peers.filter((other) => other.zxid >= zxid).map(memberOf)).size
    return 2 * loggedBy >= voters ? [zxid] : []
  })
}

/** Returns a key that is equal for equivalent links of one timeline. */
export function linkKey({ epoch, afterZxid, firm }: Omit<EpochLink, 'timeline'>): string {
  return `${epoch} ${afterZxid} ${firm}`
}

/** Whether the link discards this transaction. */
export function discardsZxid({ after, start }: Link, zxid: bigint): boolean {
  return after < zxid && zxid < start && counterOf(zxid) > 0n
}

export function linkOf({ epoch, afterZxid, firm }: Omit<EpochLink, 'timeline'>): Link {
  return { after: afterZxid, start: BigInt(epoch) << 32n, firm }
}

/** Whether a snapshot of the later epoch contains a transaction that the link would discard. */
function contradicts(snapshot: SnapshotEntry, link: Link): boolean {
  return snapshot.zxid >= link.start && snapshot.applied.some(({ zxid }) => discardsZxid(link, zxid))
}

/**
 * A snapshot named after the start of an epoch does not identify its last transaction. If its tree equals the tree
 * after the last logged transaction, no transaction is missing in between.
 */
function linkFromUnchangedTree(snapshot: SnapshotEntry, logs: readonly LogEntry[]): Link | undefined {
  const { zxid: start, endZxid, tree, applied } = snapshot
  if (counterOf(start) !== 0n || epochOf(start) === 0n || endZxid !== start) return undefined
  let last: LogEntry['last'] | undefined
  for (const log of logs) if (log.last.zxid < start && log.last.zxid > (last?.zxid ?? 0n)) last = log.last
  if (last === undefined) return applied.length === 0 ? { after: 0n, start, firm: true } : undefined
  const isSame = last.tree === undefined ? last.zxid === applied.at(-1)?.zxid : last.tree === tree
  return isSame ? { after: last.zxid, start, firm: true } : undefined
}

/** The content of the timeline without the link's epoch and all later epochs. */
export function beforeLink(content: TimelineContent, { start }: Pick<Link, 'start'>): TimelineContent {
  return {
    ...content,
    snapshots: content.snapshots.filter(({ zxid }) => zxid < start),
    logs: content.logs.filter(({ first }) => first.zxid < start),
    links: content.links.filter(({ epoch }) => epoch < epochOf(start)),
    positions: content.positions.filter(({ zxid }) => zxid < start),
  }
}

/** Whether the timeline has no transactions, so that a source cannot be compared with it. */
export function isBlank({ logs, snapshots }: TimelineContent): boolean {
  return logs.length === 0 && snapshots.every(({ marks }) => marks.length === 0)
}
