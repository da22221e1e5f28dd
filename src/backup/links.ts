/* Decides where each epoch continued from, which separates committed history from discarded proposals. */

import { counterOf, epochOf, startOfEpoch } from '../formats/zxid.ts'
import { ascending, maxOf, minOf } from '../support/bigint.ts'
import type { EpochLink, LogEntry, Position, SnapshotEntry } from './format.ts'
import { isAbandoned } from './legacy/abandoned-link.ts'
import { loggedByMajority } from './majority.ts'

/** No committed transaction is above `after` and below `start`, the zxid with counter 0 of an epoch. */
export interface Link {
  readonly after: bigint
  readonly start: bigint
  /** False if the only evidence is a member that has joined the epoch but logged nothing in it. */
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

/**
 * Returns at most one link per epoch, in ascending order. The stored links are claims that can disagree about an
 * epoch's base, the zxid from which it continued. Firm claims take precedence, then links inferred from snapshots, and
 * then tentative claims.
 */
export function resolveLinks(content: TimelineContent): readonly Link[] {
  const evidence = collectEvidence(content)
  const linksByStart = new Map<bigint, Link>()
  // The order matters, because an epoch can take over the base of an earlier one.
  for (const start of evidence.epochStarts) {
    const link = resolveEpoch(start, evidence, linksByStart)
    if (link !== undefined) linksByStart.set(start, link)
  }
  return [...linksByStart.values()]
}

interface LinkEvidence {
  /** In ascending order. */
  readonly epochStarts: readonly bigint[]
  readonly firmClaims: readonly Link[]
  readonly inferredLinks: readonly Link[]
  readonly tentativeClaims: readonly Link[]
}

function collectEvidence(content: TimelineContent): LinkEvidence {
  const { snapshots, logs, links } = content
  const claims = links
    .filter((link) => !isAbandoned(link, logs))
    .map(linkOf)
    .filter((link) => !snapshots.some((snapshot) => contradicts(snapshot, link)))
  const firmClaims = claims.filter((link) => link.firm)
  // Only a firm link, read from a member's logs, may discard confirmed transactions. Others that would are dropped.
  const confirmedZxids = confirmationsOf(content)
  const keepsConfirmed = (link: Link): boolean => !confirmedZxids.some((zxid) => discardsZxid(link, zxid))
  const inferredLinks = snapshots
    .map((snapshot) => inferLinkFromUnchangedTree(snapshot, logs))
    .filter((link) => link !== undefined)
    .filter(keepsConfirmed)
  const tentativeClaims = claims.filter((link) => !link.firm && keepsConfirmed(link))

  const starts = new Set([...claims, ...inferredLinks].map((link) => link.start))
  return { epochStarts: [...starts].sort(ascending), firmClaims, inferredLinks, tentativeClaims }
}

function resolveEpoch(
  start: bigint,
  evidence: LinkEvidence,
  earlierLinks: ReadonlyMap<bigint, Link>,
): Link | undefined {
  const basesIn = (links: readonly Link[]): bigint[] =>
    links.filter((link) => link.start === start).map((link) => resolveBase(link, earlierLinks))

  const firmBases = basesIn(evidence.firmClaims)
  if (firmBases.length > 0) return { after: firmBases.reduce(minOf), start, firm: true }
  const inferredBases = basesIn(evidence.inferredLinks)
  if (inferredBases.length > 0) return { after: inferredBases.reduce(minOf), start, firm: true }
  const tentativeBases = basesIn(evidence.tentativeClaims)
  if (tentativeBases.length > 0) return { after: tentativeBases.reduce(maxOf), start, firm: false }
  return undefined
}

/** A link can point to the start of an epoch without transactions, and then takes over that epoch's base. */
function resolveBase({ after }: Link, earlierLinks: ReadonlyMap<bigint, Link>): bigint {
  const precedingLink = earlierLinks.get(after)
  return precedingLink?.firm ? precedingLink.after : after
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

/** Returns a key that is equal for equivalent links of one timeline. */
export function linkKey({ epoch, afterZxid, firm }: Omit<EpochLink, 'timeline'>): string {
  return `${epoch} ${afterZxid} ${firm}`
}

/** Whether the link discards this transaction. */
export function discardsZxid({ after, start }: Link, zxid: bigint): boolean {
  return after < zxid && zxid < start && counterOf(zxid) > 0n
}

export function linkOf({ epoch, afterZxid, firm }: Omit<EpochLink, 'timeline'>): Link {
  return { after: afterZxid, start: startOfEpoch(BigInt(epoch)), firm }
}

/** Whether a snapshot of the later epoch contains a transaction that the link would discard. */
function contradicts(snapshot: SnapshotEntry, link: Link): boolean {
  return snapshot.zxid >= link.start && snapshot.applied.some(({ zxid }) => discardsZxid(link, zxid))
}

/**
 * A snapshot named after the start of an epoch does not identify its last transaction. If its tree equals the tree
 * after the last logged transaction, no transaction is missing in between.
 */
function inferLinkFromUnchangedTree(snapshot: SnapshotEntry, logs: readonly LogEntry[]): Link | undefined {
  const { zxid: start, endZxid, tree, applied } = snapshot
  if (counterOf(start) !== 0n || epochOf(start) === 0n || endZxid !== start) return undefined
  let lastLogged: LogEntry['last'] | undefined
  for (const log of logs) if (log.last.zxid < start && log.last.zxid > (lastLogged?.zxid ?? 0n)) lastLogged = log.last
  if (lastLogged === undefined) return applied.length === 0 ? { after: 0n, start, firm: true } : undefined
  // If the log has no tree digest, the snapshot's newest zxid is compared instead.
  const isTreeUnchanged =
    lastLogged.tree === undefined ? lastLogged.zxid === applied.at(-1)?.zxid : lastLogged.tree === tree
  return isTreeUnchanged ? { after: lastLogged.zxid, start, firm: true } : undefined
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
