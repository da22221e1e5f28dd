/* Decides whether a source continues a timeline, starts a new one, or belongs to another ensemble. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Catalog, timelineKey } from '../../../backup/catalog.ts'
import { encodeDocument, type Succession, type TimelineDocument } from '../../../backup/format.ts'
import { findMixedBranches } from '../../../backup/legacy/branches.ts'
import { isBlank } from '../../../backup/links.ts'
import { liveTimelines } from '../../../backup/live-timelines.ts'
import type { RestoreMarker } from '../../../backup/restore-marker.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { hex64, maxOf } from '../../../support/bigint.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import type { Listing, Source } from '../source/source.ts'
import type { ReadContext } from './logs.ts'
import { firstUnstored, type Outline, readOutline } from './outline.ts'
import { prove, type Subject } from './proof.ts'
import { type Candidate, successionsOf } from './successions.ts'

/** Restores raise the epoch by twice this amount, far more than elections do. */
const EPOCH_JUMP = 0x8000

/** How long to wait for a member that lags inside a stored log. Its history is verified at the end of that log. */
const CATCH_UP = { ms: 500, rounds: 10 } as const

export interface IdentifyOptions extends ReadContext {
  /** The timeline that the user specified, for data that has nothing in common with the repository. */
  readonly timeline?: number | undefined
  /** Stored objects that are missing, and whose content should be stored again. */
  readonly lost?: ReadonlySet<string>
}

export interface Identified {
  readonly timeline: TimelineDocument
  readonly isNew: boolean
  /** Undefined for the first backup, because there is nothing to compare it with. */
  readonly outline: Outline | undefined
  /** The timelines that the source has left, or that supersede its own. */
  readonly successions: readonly Succession[]
}

/** The source has no transaction yet, so it cannot be identified. A wiped member is in this state until it has synced. */
export class EmptySourceError extends ZkopsError {}

/** Creates the timeline if it is new. Throws `refused.foreign-data`, and `usage` for an unknown timeline. */
export async function identify(
  catalog: Catalog,
  source: Source,
  listing: Listing,
  options: IdentifyOptions,
): Promise<Identified> {
  const heads: (bigint | undefined)[] = []
  for (let files = listing; ; files = await source.list()) {
    const found = await matchTimeline(catalog, source, files, options)
    if (!found.isNew) return found
    const head = found.outline?.subjects.at(-1)?.chain.toZxid
    const isLagging = found.successions.some(({ timeline }) => timeline === found.timeline.id)
    if (isLagging && heads.at(-1) !== head && heads.length < CATCH_UP.rounds) {
      heads.push(head)
      await sleep(CATCH_UP.ms)
      continue
    }
    // Members that start a timeline together share it. The check after each manifest separates them if they differ.
    const last = catalog.timelines.at(-1)
    const wanted = found.timeline
    const isUnused =
      last !== undefined && !catalog.state(last.id).closed && catalog.history(last.id).headZxid === undefined
    if (isUnused && (['parent', 'restore', 'reason'] as const).every((field) => last[field] === wanted[field])) {
      const remapId = (id: number): number => (id === wanted.id ? last.id : id)
      return {
        ...found,
        timeline: last,
        successions: found.successions.map((succession) => ({
          ...succession,
          timeline: remapId(succession.timeline),
          by: remapId(succession.by),
        })),
      }
    }
    const isOurs = await catalog.repository.store.putIfAbsent(timelineKey(wanted.id), encodeDocument(wanted))
    await catalog.refresh()
    if (isOurs) return found
  }
}

/**
 * Logs are read later than they are listed, so their last records may follow a snapshot sync that the listing lacks.
 * A source is therefore checked a second time before it is refused as foreign, if it has a new snapshot.
 */
async function matchTimeline(
  catalog: Catalog,
  source: Source,
  listing: Listing,
  options: IdentifyOptions,
): Promise<Identified> {
  try {
    return await new TimelineMatcher(catalog, source, listing).identify(options)
  } catch (error) {
    if (!isCode(error, 'refused.foreign-data')) throw error
    const current = await source.list()
    if (current.snapshots.at(-1)?.name === listing.snapshots.at(-1)?.name) throw error
    return new TimelineMatcher(catalog, source, current).identify(options)
  }
}

class TimelineMatcher {
  readonly #catalog: Catalog
  readonly #source: Source
  readonly #listing: Listing
  readonly #marker: RestoreMarker | undefined
  readonly #live: readonly number[]

  constructor(catalog: Catalog, source: Source, listing: Listing) {
    const { id } = catalog.repository
    this.#catalog = catalog
    this.#source = source
    this.#listing = listing
    this.#marker = (listing.marker?.repository ?? id) === id ? listing.marker : undefined
    this.#live = liveTimelines(catalog)
  }

  async identify(options: IdentifyOptions): Promise<Identified> {
    const catalog = this.#catalog
    const specified = options.timeline
    if (
      specified !== undefined &&
      (specified > Math.max(1, catalog.timelines.length) || catalog.state(specified).closed)
    ) {
      throw new ZkopsError('usage', `${catalog.repository.store.location} has no timeline ${specified}`)
    }
    const used = catalog.timelines.filter(({ id }) => catalog.history(id).headZxid !== undefined)
    if (used.length === 0) {
      const first = { ...this.#document(), parent: null, forkZxid: null, minEpoch: null, reason: 'first' } as const
      return {
        timeline: catalog.timelines.find(({ id }) => !catalog.state(id).closed) ?? first,
        isNew: catalog.timelines.every(({ id }) => catalog.state(id).closed),
        outline: undefined,
        successions: [],
      }
    }

    const usual = await this.#matchNewestLogs(used, options)
    return usual ?? this.#matchAllFiles(used, options)
  }

  /** In the usual case, the newest logs prove that the source continues the only live timeline. */
  async #matchNewestLogs(used: readonly TimelineDocument[], options: IdentifyOptions): Promise<Identified | undefined> {
    const catalog = this.#catalog
    const only = used.find(({ id }) => id === (options.timeline ?? this.#live[0]))
    if (only === undefined || this.#live.length !== 1 || options.lost?.size) return undefined

    const content = catalog.content(only.id)
    const outline = await readOutline(
      this.#source,
      this.#listing,
      [content],
      options,
      firstUnstored(content, this.#listing),
    )
    const proofs = outline.subjects.map((subject) => this.#candidate(only, subject))
    const isProven = ({ verdict, agreed, isEligible }: Candidate): boolean =>
      verdict === 'continues' && agreed > 0n && isEligible
    if (proofs.length > 0 && proofs.every(isProven)) return { timeline: only, isNew: false, outline, successions: [] }
    return undefined
  }

  async #matchAllFiles(used: readonly TimelineDocument[], options: IdentifyOptions): Promise<Identified> {
    const catalog = this.#catalog
    const specified = options.timeline
    const outline = await readOutline(
      this.#source,
      this.#listing,
      used.map(({ id }) => catalog.content(id)),
      options,
    )
    const subject = outline.subjects.at(-1)
    if (subject === undefined) throw this.#unrelated([], true)

    const candidates = used.map((timeline) =>
      this.#candidate(timeline, specified === undefined ? subject : { ...subject, position: undefined }),
    )
    const chosen = specified === undefined ? this.#continued(candidates) : this.#specified(candidates, specified)
    const timeline = chosen?.timeline ?? this.#branch(candidates, subject)
    const rollbacks = candidates.flatMap(
      ({ timeline: { id } }) => findMixedBranches(catalog, id, subject.chain.marks) ?? [],
    )
    if (rollbacks.length > 0) await catalog.commit('create', { rollbacks })
    return {
      timeline,
      isNew: chosen === undefined,
      outline,
      successions: successionsOf(catalog, timeline, chosen === undefined, candidates, subject),
    }
  }

  /** A restore or an edit starts a separate history. This applies to the source as well as to the timeline. */
  #candidate(timeline: TimelineDocument, subject: Subject): Candidate {
    const { id, restore, minEpoch, startZxid = 0n } = timeline
    const marker = this.#marker
    const content = this.#catalog.content(id)
    const proof = prove(subject, content)
    const isAfterMarker = this.#isAfterMarker(timeline, proof.agreed)
    const isEmpty = isBlank(content) && marker === undefined
    // An edit keeps the stats, so it is detected only by a later record or by the absence of earlier ones.
    const firstZxid = subject.chain.runs[0]?.fromZxid ?? subject.chain.toZxid + 1n
    const isAfterStart = restore === marker?.id || minEpoch !== null || maxOf(firstZxid, proof.agreed) > startZxid
    const lowestEpoch = minEpoch ?? this.#catalog.highestEpoch(id) - EPOCH_JUMP
    const isInEpochs = this.#epoch() >= lowestEpoch && (isEmpty || !this.#hasJumped(timeline))
    return { ...proof, timeline, isEligible: isAfterMarker && isAfterStart && isInEpochs }
  }

  /** Whether the timeline includes the restore or edit that the source's marker records, if it has one. */
  #isAfterMarker({ id, restore }: TimelineDocument, agreed: bigint): boolean {
    const marker = this.#marker
    if (marker === undefined || restore === marker.id) return true
    const sharesLaterRecord =
      agreed > marker.zxid && this.#catalog.content(id).logs.some(({ last }) => last.zxid > marker.zxid)
    const beganLater = restore === null && id > (marker.lastTimeline ?? id)
    return sharesLaterRecord || beganLater
  }

  /** Prefers the timeline with the latest common record, then the live one. Extending others needs a common record. */
  #continued(candidates: readonly Candidate[]): Candidate | undefined {
    const isRelated = ({ common, timeline }: Candidate): boolean =>
      common > 0n || isBlank(this.#catalog.content(timeline.id)) || timeline.restore === this.#marker?.id
    const isLive = ({ timeline }: Candidate): number => Number(this.#live.includes(timeline.id))
    const isCopy = (candidate: Candidate): number =>
      Number(candidate.timeline.reason === 'unproven' && !isLive(candidate))
    const mayExtend = (candidate: Candidate): boolean =>
      candidate.agreed > 0n ||
      !candidate.isNew ||
      this.#live.includes(candidate.timeline.id) ||
      candidate.timeline.restore === this.#marker?.id
    return candidates
      .filter((candidate) => candidate.verdict === 'continues' && candidate.isEligible && isRelated(candidate))
      .filter(mayExtend)
      .sort((a, b) => isCopy(b) - isCopy(a) || Number(a.agreed - b.agreed) || isLive(a) - isLive(b))
      .at(-1)
  }

  #specified(candidates: readonly Candidate[], id: number): Candidate | undefined {
    const specified = candidates.find(({ timeline }) => timeline.id === id)
    if (specified?.conflict === undefined) return specified?.verdict === 'continues' ? specified : undefined
    throw this.#refusal(`transaction ${hex64(specified.conflict)} differs from that of timeline ${id}`)
  }

  /** Returns the new timeline that the source starts. Throws if the source is unrelated to all existing timelines. */
  #branch(candidates: readonly Candidate[], { chain }: Subject): TimelineDocument {
    const marker = this.#marker
    const isRestore = marker !== undefined && !candidates.some(({ timeline }) => timeline.restore === marker.id)
    if (isRestore && marker.timeline !== undefined) {
      return {
        ...this.#document(),
        parent: marker.timeline,
        forkZxid: marker.zxid,
        minEpoch: marker.acceptedEpoch ?? null,
        reason: 'restore',
      }
    }

    const rank = ({ verdict, isEligible }: Candidate): number => Number(verdict === 'unproven' && isEligible)
    const related = candidates
      .filter(({ common }) => common > 0n)
      .sort((a, b) => Number(a.common - b.common) || rank(a) - rank(b))
      .at(-1)
    if (related === undefined) throw this.#unrelated(candidates, chain.toZxid === 0n)

    const { timeline, common, verdict, isEligible } = related
    const hasJumped = this.#hasJumped(timeline)
    const forkReason = verdict === 'unproven' && isEligible ? 'unproven' : 'diverged'
    const reason = isRestore || hasJumped ? 'restore' : forkReason
    const minEpoch = hasJumped ? this.#epoch() - EPOCH_JUMP / 2 : null
    // An epoch link gives the exact fork point.
    const forkZxid = chain.links.find(({ afterZxid }) => afterZxid + 1n === related.conflict)?.afterZxid ?? common
    return { ...this.#document(), parent: timeline.id, forkZxid, minEpoch, reason }
  }

  #document(): Pick<TimelineDocument, 'id' | 'createdMs' | 'restore' | 'startZxid'> {
    const start = this.#marker ? { restore: this.#marker.id, startZxid: this.#marker.zxid } : { restore: null }
    return { id: this.#catalog.timelines.length + 1, createdMs: Date.now(), ...start }
  }

  /** The highest epoch that the source has seen. */
  #epoch(): number {
    const { logs, snapshots, acceptedEpoch, currentEpoch } = this.#listing
    const last = [...logs, ...snapshots].map(({ zxid }) => zxid).reduce(maxOf, 0n)
    return Math.max(acceptedEpoch ?? 0, currentEpoch ?? 0, Number(epochOf(last)))
  }

  #hasJumped({ id, minEpoch }: TimelineDocument): boolean {
    return this.#epoch() >= Math.max(this.#catalog.highestEpoch(id), minEpoch ?? 0) + EPOCH_JUMP
  }

  #unrelated(candidates: readonly Candidate[], isEmpty: boolean): ZkopsError {
    const conflict = candidates.findLast((candidate) => candidate.conflict !== undefined)?.conflict
    if (conflict !== undefined) return this.#refusal(`its transaction ${hex64(conflict)} differs from the stored one`)
    const { repository, timelines } = this.#catalog
    const why = isEmpty ? 'it has no transactions' : 'they have no transaction or znode in common'
    const message = `cannot tell whether ${this.#source.label} belongs to the ensemble in ${repository.store.location}: ${why}`
    const Refusal = isEmpty ? EmptySourceError : ZkopsError
    return new Refusal('refused.foreign-data', message, {
      hint: `Use a separate repository for each ensemble. If this is the same ensemble, pass --timeline ${this.#live.at(-1) ?? timelines.length}.`,
    })
  }

  #refusal(why: string): ZkopsError {
    const message = `${this.#source.label} belongs to a different ensemble than ${this.#catalog.repository.store.location}: ${why}`
    return new ZkopsError('refused.foreign-data', message, { hint: 'Use a separate repository for each ensemble.' })
  }
}
