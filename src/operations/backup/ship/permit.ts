/* Limits a writer to the data that its `Proof` covers, and detects source or repository changes that invalidate it. */

import type { Catalog } from '../../../backup/catalog.ts'
import type { Manifest, Position, SnapshotEntry } from '../../../backup/format.ts'
import { isBlank, linkKey } from '../../../backup/links.ts'
import { StoredMarks } from '../../../backup/marks.ts'
import { contains } from '../../../backup/spans.ts'
import { epochOf } from '../../../formats/zxid.ts'
import type { Listing, Source } from '../source/source.ts'
import { addRecords, type Chain, isOnChain, type Records, withSnapshots } from './chains.ts'
import { progressOf } from './conflicts.ts'
import type { Identified } from './identify.ts'
import type { ReadContext } from './logs.ts'
import { positionOf, readOutline } from './outline.ts'
import { belongsToTimeline, mayChangeTimeline, peersOnBranch } from './permit-scope.ts'
import { type Proof, prove } from './proof.ts'

/** Higher than every zxid. */
const NO_LIMIT = 1n << 64n

/** The source has to be identified again. */
export class SourceChanged extends Error {}

/**
 * A writer calls `admit` and `admitSnapshot` for what it reads, `newPositions` at the end of each pass over the source,
 * and `holds` after it has published a manifest. Writers take no lock, so `holds` is what detects a conflict.
 */
export class Permit {
  /** Set when another writer has published something that the proof did not take into account. */
  isStale = false
  readonly #catalog: Catalog
  readonly #source: Source
  readonly #context: ReadContext
  readonly #timeline: number
  /** The chains that were read so far. */
  readonly #chains: Chain[] = []
  /** The earlier chains of the source that do not belong to the timeline. */
  readonly #excludedChains: readonly Chain[]
  readonly #proof: Proof | undefined
  /** The other timelines that the source was compared with. */
  readonly #otherTimelines: readonly number[]
  /** True if the proof does not cover later records, which may either confirm or contradict the history. */
  readonly #isFinal: boolean
  /** Members on a new timeline's parent that have a record of the new branch. They count towards its majority. */
  readonly #peers: Position[]
  readonly #sharedEpochs: Set<bigint>
  readonly #seenManifests: Set<string>
  readonly #snapshotZxids: readonly bigint[]
  readonly #fromZxid: bigint
  /** The end of the source at the time of the proof. The first backup has no limit until its first manifest. */
  #headZxid: bigint
  #marks: StoredMarks
  #isFirstPassDone = false

  constructor(catalog: Catalog, source: Source, listing: Listing, identified: Identified, context: ReadContext) {
    const { timeline, outline } = identified
    const content = catalog.content(timeline.id)
    // One subject per chain of the source, oldest first. The first backup has no outline, and needs no proof.
    const subjects = outline?.subjects ?? []
    this.#catalog = catalog
    this.#source = source
    this.#context = context
    this.#timeline = timeline.id
    this.#excludedChains = subjects
      .slice(0, -1)
      .filter((subject) => !belongsToTimeline(subject, catalog, identified))
      .map(({ chain }) => chain)
    this.#otherTimelines = catalog.idsWithData().filter((id) => id !== timeline.id)
    this.#proof = outline === undefined ? undefined : prove(subjects.at(-1)!, content)
    this.#isFinal = mayChangeTimeline(catalog, source, identified) || (this.#proof?.isBehind ?? false)
    this.#peers = peersOnBranch(catalog, identified)
    this.#sharedEpochs = new Set(this.#proof?.terms)
    this.#seenManifests = new Set(catalog.manifests.keys())
    this.#snapshotZxids = listing.snapshots.map(({ zxid }) => zxid)
    this.#fromZxid = outline?.fromZxid ?? 0n
    this.#headZxid = subjects.at(-1)?.chain.toZxid ?? NO_LIMIT
    this.#marks = new StoredMarks(content)
  }

  /** With a final proof, the first pass stops at the last checked zxid, so that a growing source can be stored. */
  get limitZxid(): bigint | undefined {
    return this.#isFinal && !this.#isFirstPassDone ? this.#headZxid : undefined
  }

  /** Whether the zxid is in the part of the source that was examined, and not on an excluded chain. */
  allows(zxid: bigint): boolean {
    return (
      zxid >= this.#fromZxid && !this.#excludedChains.some((chain) => isOnChain(chain, zxid) || chain.toZxid === zxid)
    )
  }

  /** The zxids in this range for which the timeline has a mark that `admit` can compare with the source's record. */
  wanted(fromZxid: bigint, toZxid: bigint): bigint[] {
    return this.#marks.between(fromZxid, toZxid).map(({ zxid }) => zxid)
  }

  /** Whether the records may be stored. The proof extends to later records of the same run. Throws `SourceChanged`. */
  admit(records: Records, listing: Listing): boolean {
    const continuesRun = addRecords(this.#chains, records, listing)
    if (this.#excludedChains.some(({ runs }) => contains(runs, records.toZxid))) return false
    if (records.toZxid > this.#headZxid) {
      const differs = records.marks.some((mark) => this.#marks.compare(mark) === 'different')
      const isProvenRun = continuesRun || records.fromZxid <= this.#headZxid
      if (!isProvenRun || differs || this.#isFinal) throw new SourceChanged()
    }
    return true
  }

  /** Whether the records that were read lead to or from a snapshot with this zxid. */
  isAttached(zxid: bigint): boolean {
    return zxid === 0n || this.#chains.some((chain) => isOnChain(chain, zxid))
  }

  /** Throws `SourceChanged` for a snapshot from a leader sync that happened after the proof. */
  admitSnapshot(entry: SnapshotEntry): SnapshotEntry {
    if (this.isAttached(entry.zxid)) return entry
    if (!this.#snapshotZxids.includes(entry.zxid)) throw new SourceChanged()
    return { ...entry, detached: true }
  }

  /**
   * Ends a pass over the source, which lifts `limitZxid` and lowers the proven head to what was read. Returns the
   * positions to publish, or none if the repository already has the member's.
   */
  newPositions(listing: Listing): Position[] {
    this.#isFirstPassDone = true
    const snapshots = listing.snapshots.filter(({ zxid }) => this.#snapshotZxids.includes(zxid))
    const chain = withSnapshots(this.#chains, { ...listing, snapshots }, this.#fromZxid).at(-1)
    if (chain === undefined) return []
    if (this.#headZxid > chain.toZxid) this.#headZxid = chain.toZxid

    const position = positionOf(this.#source, listing, chain, this.#timeline)
    const storedPositions = this.#catalog.content(this.#timeline).positions
    if (storedPositions.some((stored) => coversPosition(stored, position))) return []

    const lagsWithNewRecords = this.#proof?.isBehind && this.#proof.isNew
    const ownPosition: Position = { ...position, behind: lagsWithNewRecords ? true : undefined }
    // The positions of the peers are published only once.
    return [...this.#peers.splice(0), ownPosition]
  }

  /** Reads other writers' new manifests. Sets `isStale` unless they only extend a shared epoch or a known timeline. */
  async refresh(): Promise<void> {
    const knownLinks = new Set(this.#catalog.content(this.#timeline).links.map(linkKey))
    const { manifests } = await this.#catalog.refresh(true)
    for (const [key, manifest] of manifests) {
      if (this.#seenManifests.has(key)) continue
      this.#seenManifests.add(key)
      const isExpiry = key.endsWith('.expire.json')
      if (!this.#isCoveredByProof(manifest, knownLinks) || isExpiry) this.isStale = true
    }
    this.#marks = new StoredMarks(this.#catalog.content(this.#timeline))
  }

  #isCoveredByProof({ logs, snapshots, links }: Manifest, knownLinks: ReadonlySet<string>): boolean {
    const isShared = (timeline: number, zxid: bigint): boolean =>
      timeline === this.#timeline ? this.#sharedEpochs.has(epochOf(zxid)) : this.#otherTimelines.includes(timeline)
    if (!logs.every(({ timeline, last }) => isShared(timeline, last.zxid))) return false
    if (!snapshots.every(({ timeline, zxid }) => isShared(timeline, zxid))) return false
    return links.every((link) => link.timeline !== this.#timeline || knownLinks.has(linkKey(link)))
  }

  /** Whether the proof is still valid given what other writers have published. `ownKey` is a manifest of this writer. */
  async holds(ownKey?: string): Promise<boolean> {
    if (ownKey !== undefined) this.#seenManifests.add(ownKey)
    await this.refresh()
    if (this.isStale) return await this.#proveAgain(ownKey)
    if (ownKey === undefined) return true

    // The timeline now has records of this source, so both had the same leader in that epoch.
    const lastLog = this.#catalog.manifests.get(ownKey)?.logs.at(-1)
    if (lastLog !== undefined && !lastLog.committed) this.#sharedEpochs.add(epochOf(lastLog.last.zxid))
    return true
  }

  /** Compares the source with the timeline without the manifest `ownKey`, which would only confirm its own source. */
  async #proveAgain(ownKey: string | undefined): Promise<boolean> {
    const listing = await this.#source.list()
    const content = this.#catalog.content(this.#timeline, ownKey)
    const subject = (await readOutline(this.#source, listing, [content], this.#context)).subjects.at(-1)
    if (subject === undefined) return false
    const proof = prove({ ...subject, position: undefined }, content)
    // Two first backups ran at once, and the other one stored data that has nothing in common with this source.
    const isUnrelated = this.#proof === undefined && proof.common === 0n && !isBlank(content)
    return proof.verdict === 'continues' && !isUnrelated && !this.#catalog.state(this.#timeline).closed
  }
}

/** Whether a stored position shows the same member at least as far ahead in the same epoch. */
function coversPosition(stored: Position, current: Position): boolean {
  if (stored.source !== current.source || epochOf(stored.zxid) !== epochOf(current.zxid)) return false
  return stored.zxid >= current.zxid && progressOf(stored) >= progressOf(current)
}
