/* Periodically replays the member's newest snapshot and logs while the archiver runs. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ReplayMark } from '../../backup/format.ts'
import type { History } from '../../backup/history.ts'
import { noProgress } from '../../support/progress.ts'
import { SourceReplay, type VerificationResult } from './replay-source.ts'
import type { Listing, Source } from './source/source.ts'

/** The pause after a replay is this multiple of its duration, which bounds its share of a core. */
const PAUSE_FACTOR = 20
const MAX_PAUSE_MS = 300_000

export class ArchiveReplay {
  /** The most recent replay result. */
  mark: ReplayMark | undefined
  readonly #source: Source
  readonly #stop = new AbortController()
  #running: Promise<void> | undefined
  #pendingResult: (VerificationResult & { readonly timeline: number }) | undefined
  #failure: { readonly error: unknown } | undefined
  /** Identifies the history and the snapshot of the last completed replay. */
  #replayedState = ''
  #dueMs = 0

  constructor(source: Source) {
    this.#source = source
  }

  /** Starts a replay if the history has changed and one is due, or if `isUrgent`. Returns a result that is ready within `waitMs`. */
  async advance(
    timeline: number,
    history: History,
    listing: Listing,
    waitMs: number,
    isUrgent: boolean,
  ): Promise<VerificationResult | undefined> {
    const state = `${timeline} ${history.headZxid} ${history.snapshots.length} ${listing.snapshots.at(-1)?.name}`
    const isDue = isUrgent || Date.now() >= this.#dueMs
    if (this.#running === undefined && state !== this.#replayedState && isDue) {
      this.#start(timeline, history, listing, state)
    }
    if (this.#running !== undefined) await Promise.race([this.#running, sleep(waitMs, undefined, { ref: false })])

    const result = this.#pendingResult
    const failure = this.#failure
    this.#pendingResult = undefined
    this.#failure = undefined
    if (failure !== undefined) throw failure.error
    if (result?.mark !== undefined) this.mark = { timeline: result.timeline, ...result.mark }
    return result
  }

  #start(timeline: number, history: History, listing: Listing, state: string): void {
    const startedMs = Date.now()
    this.#running = new SourceReplay(this.#source, { signal: this.#stop.signal, progress: noProgress })
      .verify(listing, history, true)
      .then((verification) => {
        this.#pendingResult = { ...verification, timeline }
        if (verification.mark !== undefined) this.#replayedState = state
      })
      .catch((error) => {
        this.#failure = { error }
      })
      .finally(() => {
        this.#dueMs = Date.now() + Math.min(MAX_PAUSE_MS, PAUSE_FACTOR * (Date.now() - startedMs))
        this.#running = undefined
      })
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }
}
