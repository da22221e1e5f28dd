/*
 * The committed history of one timeline, computed from metadata alone.
 *
 * A stored proposal is discarded if a later leader continued from an earlier zxid. It is undecided if a later epoch
 * exists and its outcome is unknown. Neither kind is part of the history. Proposals of the newest epoch are included,
 * because a new leader would commit them, but they are unconfirmed until a majority has logged them, or a snapshot or
 * a later epoch contains them.
 */

import { counterOf, epochOf, isInitialZxid, startOfEpoch } from '../formats/zxid.ts'
import { ascending, maxOf, minOf } from '../support/bigint.ts'
import { Cover } from './cover.ts'
import { countWhile, logOrder } from './entry-order.ts'
import type { LogEntry, SnapshotEntry } from './format.ts'
import { confirmationsOf, discardsZxid, type Link, resolveLinks, type TimelineContent } from './links.ts'
import { contains, type Span, union } from './spans.ts'

/** The part of a stored log that is used. Its fields may be getters, which the spread syntax does not copy. */
export interface Piece extends Span {
  readonly log: LogEntry
}

/** The points that one snapshot and the logs after it can restore. */
export interface Base extends Span {
  /** Null for the empty tree before the first transaction. */
  readonly snapshot: SnapshotEntry | null
  /** The replay starts after this zxid. */
  readonly afterZxid: bigint
}

export interface HistoryOptions {
  /** The keys of objects that cannot be read. Their metadata is still used as evidence. */
  readonly without?: ReadonlySet<string>
  /** Treats undecided proposals as history. */
  readonly undecided?: boolean
}

export class History {
  /** For each epoch, the zxid from which its leader continued. */
  readonly links: readonly Link[]
  /** In zxid order, without overlap. */
  readonly pieces: readonly Piece[]
  /** The snapshots that contain no discarded proposal, in zxid order. */
  readonly snapshots: readonly SnapshotEntry[]
  readonly discarded: readonly Span[]
  readonly undecided: readonly Span[]
  readonly bases: readonly Base[]
  /** The restorable zxids: the union of all bases. */
  readonly ranges: readonly Span[]
  /** The last stored zxid of the history, whether or not it is restorable. Undefined if nothing is stored. */
  readonly headZxid: bigint | undefined
  readonly #confirmedByEpoch = new Map<bigint, bigint>()
  /** For each piece, the last zxid that is reachable from it without a gap. */
  readonly #runEnds: bigint[]

  constructor(content: TimelineContent, { without = new Set(), undecided = false }: HistoryOptions = {}) {
    this.links = resolveLinks(content)
    const snapshots = content.snapshots
      .filter(({ zxid, endZxid }) => !this.isDiscarded(zxid) && !this.isDiscarded(endZxid))
      .sort((a, b) => ascending(a.zxid, b.zxid) || (a.revision ?? 0) - (b.revision ?? 0))
    // A zxid from which a leader continued is committed too. The highest committed zxid of each epoch is recorded.
    const committedZxids = [...this.links.map(({ after }) => after), ...confirmationsOf({ ...content, snapshots })]
    for (const zxid of committedZxids) this.#confirmedByEpoch.set(epochOf(zxid), maxOf(zxid, this.confirmedIn(zxid)))
    const lastLoggedZxid = content.logs.reduce((highest, { last }) => maxOf(highest, last.zxid), 0n)
    const epochStarts = this.links.map(({ start }) => start)
    const newestEpoch = epochOf([...epochStarts, ...committedZxids].reduce(maxOf, lastLoggedZxid))

    const proposals = this.#classifyProposals(content.logs, newestEpoch, { without, undecided })
    this.discarded = proposals.discarded
    this.undecided = proposals.undecided
    this.pieces = proposals.pieces
    this.snapshots = snapshots.filter(({ key }) => !without.has(key))
    this.#runEnds = this.#findRunEnds()
    this.bases = this.#findBases(content)
    this.ranges = union(this.bases, (zxid, next) => this.follows(zxid, next))
    const ends = [...this.pieces.slice(-1).map(({ toZxid }) => toZxid), ...this.snapshots.map(({ endZxid }) => endZxid)]
    this.headZxid = ends.length === 0 ? undefined : ends.reduce(maxOf)
  }

  /** Splits each log into the part that belongs to the history, an undecided part and a discarded part. */
  #classifyProposals(
    logs: readonly LogEntry[],
    newestEpoch: bigint,
    { without, undecided }: Required<HistoryOptions>,
  ): Pick<History, 'discarded' | 'undecided' | 'pieces'> {
    const discardedSpans: Span[] = []
    const undecidedSpans: Span[] = []
    const cover = new Cover()
    for (const index of logOrder(logs)) {
      const log = logs[index]!
      const fromZxid = log.first.zxid
      const last = log.last.zxid
      // The history is `fromZxid` to `toZxid`, the undecided part follows up to `lastKeptZxid`, and the rest is
      // discarded. A part that ends at `fromZxid - 1` is empty.
      const lastKeptZxid = maxOf(this.#lastKept(last), fromZxid - 1n)
      const isSettled = undecided || epochOf(last) === newestEpoch
      const toZxid = isSettled ? lastKeptZxid : maxOf(minOf(lastKeptZxid, this.confirmedIn(last)), fromZxid - 1n)
      if (lastKeptZxid < last) discardedSpans.push({ fromZxid: lastKeptZxid + 1n, toZxid: last })
      if (toZxid < lastKeptZxid) undecidedSpans.push({ fromZxid: toZxid + 1n, toZxid: lastKeptZxid })
      // The size is tested first, because a packed entry builds its key on every access.
      const isUnreadable = without.size > 0 && without.has(log.key)
      if (toZxid >= fromZxid && !isUnreadable) cover.add(log, fromZxid, toZxid)
    }
    return { discarded: union(discardedSpans), undecided: union(undecidedSpans), pieces: cover.end() }
  }

  /** The zxid itself, unless a later leader continued from an earlier one. */
  #lastKept(zxid: bigint): bigint {
    let keptZxid = zxid
    for (const link of this.links) {
      if (discardsZxid(link, zxid)) keptZxid = minOf(keptZxid, link.after)
    }
    return keptZxid
  }

  #findRunEnds(): bigint[] {
    const runEnds = new Array<bigint>(this.pieces.length)
    for (let i = this.pieces.length - 1; i >= 0; i--) {
      const { toZxid } = this.pieces[i]!
      const next = this.pieces[i + 1]
      runEnds[i] = next !== undefined && this.follows(toZxid, next.fromZxid) ? runEnds[i + 1]! : toZxid
    }
    return runEnds
  }

  isDiscarded(zxid: bigint): boolean {
    return this.links.some((link) => discardsZxid(link, zxid))
  }

  /** The last transaction known to be committed in the epoch of `zxid`, or the start of that epoch. */
  confirmedIn(zxid: bigint): bigint {
    return this.#confirmedByEpoch.get(epochOf(zxid)) ?? startOfEpoch(epochOf(zxid))
  }

  /** The last point up to `zxid` that is known to be committed. */
  lastConfirmed(zxid: bigint): bigint {
    const confirmedZxid = minOf(zxid, this.confirmedIn(zxid))
    if (confirmedZxid === zxid) return zxid
    // If nothing in the epoch is confirmed, the result is the zxid from which the epoch is known to have continued.
    return this.links.find(({ start, firm }) => firm && start === confirmedZxid)?.after ?? confirmedZxid
  }

  /** Whether no transaction is missing between `zxid` and `next`. */
  follows(zxid: bigint, next: bigint): boolean {
    if (next <= zxid + 1n) return true
    // Otherwise, `next` must begin an epoch, and a firm link must span the distance between the two.
    const start = startOfEpoch(epochOf(next))
    return counterOf(next) <= 1n && this.links.some((link) => link.firm && link.start >= start && link.after <= zxid)
  }

  /** The last zxid that the logs reach from `zxid` without a gap. */
  reachFrom(zxid: bigint): bigint {
    const index = this.#indexAfter(zxid)
    const piece = this.pieces[index]
    return piece !== undefined && this.follows(zxid, piece.fromZxid) ? this.#runEnds[index]! : zxid
  }

  /** The stored transactions after `afterZxid`, up to and including `toZxid`. */
  between(afterZxid: bigint, toZxid: bigint): Piece[] {
    const pieces: Piece[] = []
    for (let i = this.#indexAfter(afterZxid); i < this.pieces.length && afterZxid < toZxid; i++) {
      const piece = this.pieces[i]!
      if (piece.fromZxid > toZxid) break
      if (afterZxid < piece.fromZxid && piece.toZxid <= toZxid) {
        pieces.push(piece)
      } else {
        pieces.push({
          log: piece.log,
          fromZxid: maxOf(piece.fromZxid, afterZxid + 1n),
          toZxid: minOf(piece.toZxid, toZxid),
        })
      }
    }
    return pieces
  }

  /** The newest base that can restore `zxid`. */
  baseOf(zxid: bigint): Base | undefined {
    if (this.isDiscarded(zxid)) return undefined
    return this.bases.findLast(({ fromZxid, toZxid }) => fromZxid <= zxid && zxid <= toZxid)
  }

  /** The time of a transaction according to the metadata. Inside a log, this is the closest earlier known time. */
  timeOf(zxid: bigint): number | null {
    const times = this.snapshots.filter(({ endZxid }) => endZxid <= zxid).map(({ timeMs }) => timeMs)
    const index = this.#indexAfter(zxid)
    for (const { log } of this.pieces.slice(Math.max(0, index - 1), index + 1)) {
      for (const mark of [log.first, log.last]) if (mark.zxid <= zxid) times.push(mark.timeMs)
    }
    const latestMs = times.reduce((a, b) => Math.max(a, b), 0)
    // The time is 0 if none is known or the tree is empty.
    return latestMs === 0 ? null : latestMs
  }

  /** The first piece that ends after `zxid`. */
  #indexAfter(zxid: bigint): number {
    return countWhile(this.pieces.length, (index) => this.pieces[index]!.toZxid <= zxid)
  }

  /** Whether any state precedes the first log. The first epoch may continue the data of a standalone server. */
  #hasPast(firstZxid: bigint): boolean {
    const isEarlier = (zxid: bigint): boolean => 0n < zxid && zxid < firstZxid
    // An empty snapshot counts only if the logs continue it, because it may have been stored long after them.
    const precedesLogs = ({ zxid, endZxid }: SnapshotEntry): boolean =>
      zxid < firstZxid && (endZxid > 0n || this.follows(0n, firstZxid))
    return (
      this.snapshots.some((snapshot) => precedesLogs(snapshot) || snapshot.marks.some(({ zxid }) => isEarlier(zxid))) ||
      this.links.some(({ after }) => isEarlier(after))
    )
  }

  /**
   * Lists the starting points of a restore in zxid order: snapshots with their logs, the empty tree, and snapshots that
   * no log continues, which can restore only their own zxid.
   */
  #findBases(content: TimelineContent): Base[] {
    const bases: Base[] = []
    const isolatedSnapshots: SnapshotEntry[] = []
    for (const snapshot of this.snapshots) {
      if (snapshot.detached || this.#isDeadEnd(snapshot, content)) {
        isolatedSnapshots.push(snapshot)
        continue
      }
      const base = this.#snapshotBase(snapshot)
      if (base !== undefined) bases.push(base)
    }

    const emptyTreeBase = this.#emptyTreeBase(content)
    if (emptyTreeBase !== undefined) {
      // The sort below is stable, so this position decides the order of bases that start at the same zxid.
      const position = bases.filter(({ fromZxid }) => fromZxid < emptyTreeBase.fromZxid).length
      bases.splice(position, 0, emptyTreeBase)
    }

    const singlePoints = isolatedSnapshots
      .filter(({ exact, endZxid }) => exact && !contains(bases, endZxid))
      .map(singlePointBase)
    const startOf = (base: Base): bigint => base.snapshot?.zxid ?? base.fromZxid
    return [...bases, ...singlePoints].sort((a, b) => ascending(startOf(a), startOf(b)))
  }

  /**
   * Whether the snapshot is at the start of an epoch, and neither a log nor a firm link continues from there. No member
   * is then known to have moved from that state to a later epoch.
   */
  #isDeadEnd({ zxid, seal }: SnapshotEntry, { links }: TimelineContent): boolean {
    const isFromEarlierRelease = seal === undefined
    const startsEpoch = zxid > 0n && counterOf(zxid) === 0n
    if (isFromEarlierRelease || !startsEpoch) return false

    const isContinuedByLog = this.pieces[this.#indexAfter(zxid)]?.fromZxid === zxid + 1n
    return !isContinuedByLog && !links.some(({ afterZxid, firm }) => firm && afterZxid === zxid)
  }

  /** A fuzzy snapshot must be replayed up to its end zxid, unless its digest verifies that it is complete. */
  #snapshotBase(snapshot: SnapshotEntry): Base | undefined {
    const { zxid, endZxid, exact } = snapshot
    const hasLogs = this.reachFrom(zxid) >= endZxid
    if (!hasLogs && !exact) return undefined
    const afterZxid = hasLogs ? zxid : endZxid
    return { snapshot, afterZxid, fromZxid: endZxid, toZxid: this.reachFrom(afterZxid) }
  }

  /** Logs that begin with the very first transaction need no snapshot. */
  #emptyTreeBase({ floorZxid }: TimelineContent): Base | undefined {
    const fromZxid = this.pieces[0]?.fromZxid
    const hasInitialLog = fromZxid !== undefined && isInitialZxid(fromZxid) && floorZxid < fromZxid
    if (!hasInitialLog || this.#hasPast(fromZxid)) return undefined
    return { snapshot: null, afterZxid: 0n, fromZxid, toZxid: this.#runEnds[0]! }
  }
}

function singlePointBase(snapshot: SnapshotEntry): Base {
  const { endZxid } = snapshot
  return { snapshot, afterZxid: endZxid, fromZxid: endZxid, toZxid: endZxid }
}

const historyCaches = {
  plain: new WeakMap<TimelineContent, History>(),
  undecided: new WeakMap<TimelineContent, History>(),
}

/** Like the constructor, but reuses an earlier result, because the history of a long archive is large. */
export function historyOf(content: TimelineContent, options: HistoryOptions = {}): History {
  if (options.without?.size) return new History(content, options)
  const cache = options.undecided ? historyCaches.undecided : historyCaches.plain
  return cache.getOrInsertComputed(content, () => new History(content, options))
}
