/* Compares one listing of a source with the timelines of a repository, and selects the one on which it is stored. */

import type { Catalog } from '../../../backup/catalog.ts'
import type { TimelineDocument } from '../../../backup/format.ts'
import { findMixedBranches } from '../../../backup/legacy/branches.ts'
import { isBlank } from '../../../backup/links.ts'
import { liveTimelines } from '../../../backup/live-timelines.ts'
import type { RestoreMarker } from '../../../backup/restore-marker.ts'
import { hex64 } from '../../../support/bigint.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Listing, Source } from '../source/source.ts'
import type { Identified, IdentifyOptions } from './identify.ts'
import { firstUnstored, readOutline } from './outline.ts'
import { prove, type Subject } from './proof.ts'
import { RestoreEvidence } from './restore-evidence.ts'
import { type Candidate, successionsOf } from './successions.ts'

/** The source has no transaction yet, so it cannot be identified. A wiped member is in this state until it has synced. */
export class EmptySourceError extends ZkopsError {}

/** A server that was wiped looks like one of another ensemble. */
const FOREIGN_HINT =
  'If the server has lost its data, restore it as "zkops help restore" describes. Use a separate repository for another ensemble.'

export class TimelineMatcher {
  readonly #catalog: Catalog
  readonly #source: Source
  readonly #listing: Listing
  /** The record that a restore or an edit left in the source's data directory. */
  readonly #marker: RestoreMarker | undefined
  readonly #restores: RestoreEvidence
  readonly #liveIds: readonly number[]

  constructor(catalog: Catalog, source: Source, listing: Listing) {
    const { id } = catalog.repository
    this.#catalog = catalog
    this.#source = source
    this.#listing = listing
    const isFromOtherRepository = listing.marker?.repository != null && listing.marker.repository !== id
    this.#marker = isFromOtherRepository ? undefined : listing.marker
    this.#restores = new RestoreEvidence(catalog, listing, this.#marker)
    this.#liveIds = liveTimelines(catalog)
  }

  async identify(options: IdentifyOptions): Promise<Identified> {
    const catalog = this.#catalog
    const specifiedId = options.timeline
    // Timeline 1 may be specified before the first backup has created it.
    const highestId = Math.max(1, catalog.timelines.length)
    if (specifiedId !== undefined && (specifiedId > highestId || catalog.state(specifiedId).closed)) {
      throw new ZkopsError('usage', `${catalog.repository.store.location} has no timeline ${specifiedId}`)
    }
    const usedTimelines = catalog.timelines.filter(({ id }) => catalog.hasData(id))
    if (usedTimelines.length === 0) return this.#matchEmptyRepository()

    const quickMatch = await this.#matchNewestLogs(usedTimelines, options)
    return quickMatch ?? this.#matchAllFiles(usedTimelines, options)
  }

  /** With no data to compare, the source takes the first timeline that has not expired, or starts one. */
  #matchEmptyRepository(): Identified {
    const catalog = this.#catalog
    const firstTimeline = {
      ...this.#newTimelineFields(),
      parent: null,
      forkZxid: null,
      minEpoch: null,
      reason: 'first',
    } as const
    return {
      timeline: catalog.timelines.find(({ id }) => !catalog.state(id).closed) ?? firstTimeline,
      isNew: catalog.timelines.every(({ id }) => catalog.state(id).closed),
      outline: undefined,
      successions: [],
    }
  }

  /** In the usual case, the newest logs prove that the source continues the only live timeline. */
  async #matchNewestLogs(
    usedTimelines: readonly TimelineDocument[],
    options: IdentifyOptions,
  ): Promise<Identified | undefined> {
    const catalog = this.#catalog
    const onlyTimeline = usedTimelines.find(({ id }) => id === (options.timeline ?? this.#liveIds[0]))
    if (onlyTimeline === undefined || this.#liveIds.length !== 1 || options.lost?.size) return undefined

    const content = catalog.content(onlyTimeline.id)
    const outline = await readOutline(
      this.#source,
      this.#listing,
      [content],
      options,
      firstUnstored(content, this.#listing),
    )
    const proofs = outline.subjects.map((subject) => this.#candidate(onlyTimeline, subject))
    const isProven = ({ verdict, agreed, isEligible }: Candidate): boolean =>
      verdict === 'continues' && agreed > 0n && isEligible
    if (proofs.length > 0 && proofs.every(isProven)) {
      return { timeline: onlyTimeline, isNew: false, outline, successions: [] }
    }
    return undefined
  }

  async #matchAllFiles(usedTimelines: readonly TimelineDocument[], options: IdentifyOptions): Promise<Identified> {
    const catalog = this.#catalog
    const specifiedId = options.timeline
    const outline = await readOutline(
      this.#source,
      this.#listing,
      usedTimelines.map(({ id }) => catalog.content(id)),
      options,
    )
    const subject = outline.subjects.at(-1)
    if (subject === undefined) throw this.#unrelatedError([], { isEmpty: true })

    // With --timeline, only the files are compared, and not the position that the member has reached.
    const comparedSubject = specifiedId === undefined ? subject : { ...subject, position: undefined }
    const candidates = usedTimelines.map((timeline) => this.#candidate(timeline, comparedSubject))
    const continuation =
      specifiedId === undefined
        ? this.#continuedCandidate(candidates)
        : this.#specifiedCandidate(candidates, specifiedId)
    const timeline = continuation?.timeline ?? this.#branch(candidates, subject)
    // Earlier releases could store two branches on one timeline. Record the boundary if the source reveals it.
    const rollbacks = candidates.flatMap(
      ({ timeline: { id } }) => findMixedBranches(catalog, id, subject.chain.marks) ?? [],
    )
    if (rollbacks.length > 0) await catalog.commit('create', { rollbacks })
    return {
      timeline,
      isNew: continuation === undefined,
      outline,
      successions: successionsOf(catalog, timeline, continuation === undefined, candidates, subject),
    }
  }

  #candidate(timeline: TimelineDocument, subject: Subject): Candidate {
    const proof = prove(subject, this.#catalog.content(timeline.id))
    return { ...proof, timeline, isEligible: this.#restores.isEligible(timeline, subject, proof.agreed) }
  }

  /** Prefers the timeline with the latest common record, then the live one. Extending others needs a common record. */
  #continuedCandidate(candidates: readonly Candidate[]): Candidate | undefined {
    const isRelated = ({ common, timeline }: Candidate): boolean =>
      common > 0n || isBlank(this.#catalog.content(timeline.id)) || timeline.restore === this.#marker?.id
    const isLive = ({ timeline }: Candidate): boolean => this.#liveIds.includes(timeline.id)
    const isSupersededCopy = (candidate: Candidate): boolean =>
      candidate.timeline.reason === 'unproven' && !isLive(candidate)
    const bestLast = (a: Candidate, b: Candidate): number => {
      if (isSupersededCopy(a) !== isSupersededCopy(b)) return isSupersededCopy(a) ? -1 : 1
      if (a.agreed !== b.agreed) return Number(a.agreed - b.agreed)
      return Number(isLive(a)) - Number(isLive(b))
    }
    const mayExtend = (candidate: Candidate): boolean => {
      const hasCommonRecord = candidate.agreed > 0n
      const addsNothing = !candidate.isNew
      const isSameRestore = candidate.timeline.restore === this.#marker?.id
      return hasCommonRecord || addsNothing || isLive(candidate) || isSameRestore
    }
    return candidates
      .filter((candidate) => candidate.verdict === 'continues' && candidate.isEligible && isRelated(candidate))
      .filter(mayExtend)
      .sort(bestLast)
      .at(-1)
  }

  #specifiedCandidate(candidates: readonly Candidate[], id: number): Candidate | undefined {
    const candidate = candidates.find(({ timeline }) => timeline.id === id)
    if (candidate?.conflict !== undefined) {
      throw this.#refusal(`transaction ${hex64(candidate.conflict)} differs from that of timeline ${id}`)
    }
    return candidate?.verdict === 'continues' ? candidate : undefined
  }

  /** Returns the new timeline that the source starts. Throws if the source is unrelated to all existing timelines. */
  #branch(candidates: readonly Candidate[], { chain }: Subject): TimelineDocument {
    const marker = this.#marker
    const isRestore = marker !== undefined && !candidates.some(({ timeline }) => timeline.restore === marker.id)
    if (isRestore && marker.timeline !== undefined) {
      return {
        ...this.#newTimelineFields(),
        parent: marker.timeline,
        forkZxid: marker.zxid,
        minEpoch: marker.acceptedEpoch ?? null,
        reason: 'restore',
      }
    }

    // The parent shares the longest history with the source. In a tie, one that lacks only the proof is preferred.
    const rank = ({ verdict, isEligible }: Candidate): number => Number(verdict === 'unproven' && isEligible)
    const parentCandidate = candidates
      .filter(({ common }) => common > 0n)
      .sort((a, b) => Number(a.common - b.common) || rank(a) - rank(b))
      .at(-1)
    if (parentCandidate === undefined) throw this.#unrelatedError(candidates, { isEmpty: chain.toZxid === 0n })

    const { timeline, common, verdict, isEligible } = parentCandidate
    const hasJumped = this.#restores.hasJumped(timeline)
    const forkReason = verdict === 'unproven' && isEligible ? 'unproven' : 'diverged'
    const reason = isRestore || hasJumped ? 'restore' : forkReason
    const minEpoch = hasJumped ? this.#restores.estimatedMinEpoch() : null
    // An epoch link gives the exact fork point.
    const forkZxid =
      chain.links.find(({ afterZxid }) => afterZxid + 1n === parentCandidate.conflict)?.afterZxid ?? common
    return { ...this.#newTimelineFields(), parent: timeline.id, forkZxid, minEpoch, reason }
  }

  #newTimelineFields(): Pick<TimelineDocument, 'id' | 'createdMs' | 'restore' | 'startZxid'> {
    const start = this.#marker ? { restore: this.#marker.id, startZxid: this.#marker.zxid } : { restore: null }
    return { id: this.#catalog.timelines.length + 1, createdMs: Date.now(), ...start }
  }

  #unrelatedError(candidates: readonly Candidate[], { isEmpty }: { readonly isEmpty: boolean }): ZkopsError {
    const conflict = candidates.findLast((candidate) => candidate.conflict !== undefined)?.conflict
    if (conflict !== undefined) return this.#refusal(`its transaction ${hex64(conflict)} differs from the stored one`)
    const { repository, timelines } = this.#catalog
    const why = isEmpty ? 'it has no transactions' : 'they have no transaction or znode in common'
    const message = `cannot tell whether ${this.#source.label} belongs to the ensemble in ${repository.store.location}: ${why}`
    const ErrorClass = isEmpty ? EmptySourceError : ZkopsError
    return new ErrorClass('refused.foreign-data', message, {
      hint: `${FOREIGN_HINT} If the data does continue the backups, pass --timeline ${this.#liveIds.at(-1) ?? timelines.length}.`,
    })
  }

  #refusal(why: string): ZkopsError {
    const message = `${this.#source.label} belongs to a different ensemble than ${this.#catalog.repository.store.location}: ${why}`
    return new ZkopsError('refused.foreign-data', message, { hint: FOREIGN_HINT })
  }
}
