/*
 * The committed history of one timeline, computed from metadata alone.
 *
 * A stored proposal is discarded if a later leader continued from an earlier zxid. It is undecided if a later epoch
 * exists and its outcome is unknown. Neither kind is part of the history. Proposals of the newest epoch are included,
 * because a new leader would commit them, but they are unconfirmed until a majority has logged them, or a snapshot or
 * a later epoch contains them.
 */
import { counterOf, epochOf, isInitialZxid } from '../formats/zxid.ts'
import { ascending, maxOf, minOf } from '../support/bigint.ts'
import { Cover } from './cover.ts'
import { logOrder } from './entry-order.ts'
import type { LogEntry, SnapshotEntry } from './format.ts'
import { confirmationsOf, discardsZxid, type Link, resolveLinks, type TimelineContent } from './links.ts'

/** Both ends are inclusive. */
export interface Span {
  readonly fromZxid: bigint
  readonly toZxid: bigint
}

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
  readonly links: readonly Link[]
  /** In zxid order, without overlap. */
  readonly pieces: readonly Piece[]
  /** The snapshots that contain no discarded proposal, in zxid order. */
  readonly snapshots: readonly SnapshotEntry[]
  readonly discarded: readonly Span[]
  readonly undecided: readonly Span[]
  readonly bases: readonly Base[]
  readonly ranges: readonly Span[]
  /** The last stored zxid of the history, whether or not it is restorable. Undefined if nothing is stored. */
  readonly headZxid: bigint | undefined
  readonly #confirmed = new Map<bigint, bigint>()
  /** For each piece, the last zxid that is reachable from it without a gap. */
  readonly #runEnds: bigint[]

  constructor(content: TimelineContent, { without = new Set(), undecided = false }: HistoryOptions = {}) {
    this.links = resolveLinks(content)
    const snapshots = content.snapshots
      .filter(({ zxid, endZxid }) => !this.isDiscarded(zxid) && !this.isDiscarded(endZxid))
      .sort((a, b) => ascending(a.zxid, b.zxid) || (a.revision ?? 0) - (b.revision ?? 0))
    const proofs = [...this.links.map(({ after }) => after), ...confirmationsOf({ ...content, snapshots })]
    for (const zxid of proofs) this.#confirmed.set(epochOf(zxid), maxOf(zxid, this.confirmedIn(zxid)))
    const logged = content.logs.reduce((highest, { last }) => maxOf(highest, last.zxid), 0n)
    const newestEpoch = epochOf([...this.links.map(({ start }) => start), ...proofs].reduce(maxOf, logged))

    const proposals = this.#classifyProposals(content.logs, newestEpoch, { without, undecided })
    this.discarded = proposals.discarded
    this.undecided = proposals.undecided
    this.pieces = proposals.pieces
    this.snapshots = snapshots.filter(({ key }) => !without.has(key))
    this.#runEnds = this.#findRunEnds()
    this.bases = this.#bases(content)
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
    const dropped: Span[] = []
    const open: Span[] = []
    const kept = new Cover()
    for (const index of logOrder(logs)) {
      const log = logs[index]!
      const fromZxid = log.first.zxid
      const last = log.last.zxid
      const lastKeptZxid = maxOf(this.#lastKept(last), fromZxid - 1n)
      const isSettled = undecided || epochOf(last) === newestEpoch
      const toZxid = isSettled ? lastKeptZxid : maxOf(minOf(lastKeptZxid, this.confirmedIn(last)), fromZxid - 1n)
      if (lastKeptZxid < last) dropped.push({ fromZxid: lastKeptZxid + 1n, toZxid: last })
      if (toZxid < lastKeptZxid) open.push({ fromZxid: toZxid + 1n, toZxid: lastKeptZxid })
      if (toZxid >= fromZxid && !(without.size > 0 && without.has(log.key))) kept.add(log, fromZxid, toZxid)
    }
    return { discarded: union(dropped), undecided: union(open), pieces: kept.end() }
  }

  /** The zxid itself, unless a later leader continued from an earlier one. */
  #lastKept(zxid: bigint): bigint {
    let kept = zxid
    for (const link of this.links) {
      if (discardsZxid(link, zxid)) kept = minOf(kept, link.after)
    }
    return kept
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
    return this.#confirmed.get(epochOf(zxid)) ?? epochOf(zxid) << 32n
  }

  /** The last point up to `zxid` that is known to be committed. */
  lastConfirmed(zxid: bigint): bigint {
    const confirmed = minOf(zxid, this.confirmedIn(zxid))
    if (confirmed === zxid) return zxid
    return this.links.find(({ start, firm }) => firm && start === confirmed)?.after ?? confirmed
  }

  /** Whether no transaction is missing between `zxid` and `next`. */
  follows(zxid: bigint, next: bigint): boolean {
    if (next <= zxid + 1n) return true
    const start = epochOf(next) << 32n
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
    return times.reduce((a, b) => Math.max(a, b), 0) || null
  }

  /** The first piece that ends after `zxid`. */
  #indexAfter(zxid: bigint): number {
    let low = 0
    let high = this.pieces.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.pieces[middle]!.toZxid > zxid) high = middle
      else low = middle + 1
    }
    return low
  }

  /** Whether any state precedes the first log. The first epoch may continue the data of a standalone server. */
  #hasPast(firstZxid: bigint): boolean {
    const isEarlier = (zxid: bigint): boolean => 0n < zxid && zxid < firstZxid
    // An empty snapshot counts only if the logs continue it, because it may have been stored long after them.
    const isStart = ({ zxid, endZxid }: SnapshotEntry): boolean =>
      zxid < firstZxid && (endZxid > 0n || this.follows(0n, firstZxid))
    return (
      this.snapshots.some((snapshot) => isStart(snapshot) || snapshot.marks.some(({ zxid }) => isEarlier(zxid))) ||
      this.links.some(({ after }) => isEarlier(after))
    )
  }

  #bases({ floorZxid, links }: TimelineContent): Base[] {
    const first = this.pieces[0]?.fromZxid
    const bases: Base[] = []
    // A snapshot at the start of an epoch connects to a later epoch only if a member made that transition.
    const isDeadEnd = ({ zxid, seal }: SnapshotEntry): boolean =>
      seal !== undefined &&
      zxid > 0n &&
      counterOf(zxid) === 0n &&
      this.pieces[this.#indexAfter(zxid)]?.fromZxid !== zxid + 1n &&
      !links.some(({ afterZxid, firm }) => firm && afterZxid === zxid)
    const isolatedSnapshots = this.snapshots.filter((snapshot) => snapshot.detached || isDeadEnd(snapshot))
    for (const snapshot of this.snapshots.filter((candidate) => !isolatedSnapshots.includes(candidate))) {
      const { zxid, endZxid, exact } = snapshot
      // A fuzzy snapshot must be replayed up to its end zxid, unless its digest verifies that it is complete.
      const hasLogs = this.reachFrom(zxid) >= endZxid
      if (!hasLogs && !exact) continue
      const afterZxid = hasLogs ? zxid : endZxid
      bases.push({ snapshot, afterZxid, fromZxid: endZxid, toZxid: this.reachFrom(afterZxid) })
    }

    const hasInitialLog = first !== undefined && isInitialZxid(first) && floorZxid < first
    if (hasInitialLog && !this.#hasPast(first)) {
      const earlier = bases.filter(({ fromZxid }) => fromZxid < first).length
      bases.splice(earlier, 0, { snapshot: null, afterZxid: 0n, fromZxid: first, toZxid: this.#runEnds[0]! })
    }
    const points = isolatedSnapshots
      .filter(({ exact, endZxid }) => exact && !contains(bases, endZxid))
      .map((snapshot) => ({
        snapshot,
        afterZxid: snapshot.endZxid,
        fromZxid: snapshot.endZxid,
        toZxid: snapshot.endZxid,
      }))
    return [...bases, ...points].sort((a, b) =>
      ascending(a.snapshot?.zxid ?? a.fromZxid, b.snapshot?.zxid ?? b.fromZxid),
    )
  }
}

const histories = { plain: new WeakMap<TimelineContent, History>(), undecided: new WeakMap<TimelineContent, History>() }

/** Like the constructor, but reuses an earlier result, because the history of a long archive is large. */
export function historyOf(content: TimelineContent, options: HistoryOptions = {}): History {
  if (options.without?.size) return new History(content, options)
  const cache = options.undecided ? histories.undecided : histories.plain
  if (!cache.has(content)) cache.set(content, new History(content, options))
  return cache.get(content)!
}

export const spanOf = ({ first, last }: LogEntry): Span => ({ fromZxid: first.zxid, toZxid: last.zxid })

export const contains = (spans: readonly Span[], zxid: bigint): boolean =>
  spans.some(({ fromZxid, toZxid }) => fromZxid <= zxid && zxid <= toZxid)

/** The parts of `wanted` that are in none of the sorted spans. */
export function subtractSpans(wanted: Span, present: readonly Span[]): Span[] {
  const parts: Span[] = []
  let { fromZxid } = wanted
  for (const span of present) {
    if (span.toZxid < fromZxid || span.fromZxid > wanted.toZxid) continue
    if (span.fromZxid > fromZxid) parts.push({ fromZxid, toZxid: span.fromZxid - 1n })
    fromZxid = span.toZxid + 1n
  }
  return fromZxid > wanted.toZxid ? parts : [...parts, { fromZxid, toZxid: wanted.toZxid }]
}

/** Joins spans that overlap or touch. */
export function union(
  spans: readonly Span[],
  touches = (zxid: bigint, next: bigint): boolean => next <= zxid + 1n,
): Span[] {
  const joined: Span[] = []
  for (const { fromZxid, toZxid } of spans.toSorted((a, b) => ascending(a.fromZxid, b.fromZxid))) {
    const last = joined.at(-1)
    if (last === undefined || !touches(last.toZxid, fromZxid)) joined.push({ fromZxid, toZxid })
    else joined[joined.length - 1] = { fromZxid: last.fromZxid, toZxid: maxOf(last.toZxid, toZxid) }
  }
  return joined
}

export const countTransactions = (spans: readonly Span[]): number =>
  spans.reduce((sum, { fromZxid, toZxid }) => sum + Number(toZxid - fromZxid) + 1, 0)
