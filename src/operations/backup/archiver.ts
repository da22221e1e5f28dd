/* Runs one pass of `backup archive`, and keeps the position for the next pass. */
import type { Catalog } from '../../backup/catalog.ts'
import { Compressor } from '../../backup/compressor.ts'
import type { LogEntry, SnapshotEntry } from '../../backup/format.ts'
import { multipleTimelineFindings } from '../../backup/live-timelines.ts'
import { writeIndex } from '../../backup/manifest-index.ts'
import { requirePresent } from '../../backup/root-document.ts'
import { createKernel } from '../../formats/kernel/create.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import type { Count, PositiveInt } from '../../support/json-types.ts'
import { noProgress } from '../../support/progress.ts'
import { sha256 } from '../../support/sha256.ts'
import { ArchiveReplay } from './archive-replay.ts'
import { confirmCurrent, recordReplay } from './recorded-replay.ts'
import { SourceChanged } from './ship/permit.ts'
import { Shipper } from './ship/shipper.ts'
import { SnapshotQueue } from './ship/snapshot-queue.ts'
import type { Listing, Source } from './source/source.ts'
import { sourceFindings } from './source-findings.ts'

export interface ArchiverOptions {
  readonly timeline: number | undefined
  readonly intervalMs: number
  readonly onStored: (event: ArchiveEvent) => void
  readonly onFinding: (finding: Finding) => void
}

export interface ArchiveEvent {
  readonly time: Date
  readonly kind: 'log' | 'snapshot'
  readonly timeline: PositiveInt
  readonly fromZxid: bigint
  readonly toZxid: bigint
  readonly bytes: Count
  readonly key: string
}

export const LAST_PASS_MS = 20_000
/** The last pass waits this long for background work, which leaves time to store the logs. */
const LAST_SNAPSHOT_WAIT_MS = LAST_PASS_MS / 2
const LAST_REPLAY_WAIT_MS = LAST_PASS_MS / 4
/** Any other pass waits for background work for only a fraction of the interval. */
const WAITS_PER_INTERVAL = 5
const OBJECT_PATHS = /\S*\/(timelines|manifests|tmp)\/\S+/g
const REFRESH_MS = 600_000
/** An idle archiver writes a new status after this many intervals. */
const IDLE_INTERVALS = 3
export const REPEAT_FINDING_MS = 600_000

/** The state of archiving one member into one timeline. It is rebuilt if the member's data may have been replaced. */
interface Attachment {
  readonly shipper: Shipper
  readonly snapshots: SnapshotQueue
  /** The result of `identityOf` when the member was identified. */
  readonly identity: string
  readonly sinceMs: number
  readonly stop: AbortController
}

export class Archiver {
  readonly #catalog: Catalog
  readonly #source: Source
  readonly #options: ArchiverOptions
  readonly #signal: AbortSignal
  readonly #kernel = createKernel()
  readonly #compressor = new Compressor()
  readonly #replay: ArchiveReplay
  readonly #reported = new Map<string, number>()
  #attached: Attachment | undefined
  #confirmedMs = 0
  #timeline: number | undefined
  /** Whether anything was stored or replayed since the last status was written. */
  #hasNewData = false
  #hasEverSeenServer = false

  constructor(catalog: Catalog, source: Source, options: ArchiverOptions, signal: AbortSignal) {
    this.#catalog = catalog
    this.#source = source
    this.#options = options
    this.#signal = signal
    this.#replay = new ArchiveReplay(source)
  }

  /** Returns whether the repository has everything that the member has logged. */
  async pass(isLast: boolean): Promise<boolean> {
    await requirePresent(this.#catalog.repository)
    await this.#attached?.shipper.permit.refresh()
    for (;;) {
      const attachment = await this.#attach()
      try {
        const outcome = await this.#store(attachment, isLast)
        if (outcome !== 'member-changed') return outcome === 'complete'
      } catch (error) {
        if (!(error instanceof SourceChanged)) throw error
      }
      await this.detach()
    }
  }

  /** The last transaction that is known to be stored. */
  get storedZxid(): bigint | undefined {
    const timeline = this.#timeline ?? this.#catalog.timelines.at(-1)?.id
    return timeline === undefined ? undefined : this.#catalog.history(timeline).headZxid
  }

  /** A member that has changed has to be identified again. */
  async #store(attachment: Attachment, isLast: boolean): Promise<'complete' | 'incomplete' | 'member-changed'> {
    const { shipper, snapshots } = attachment
    const startedMs = Date.now()
    snapshots.start(await this.#source.list())
    // A small snapshot is published in the same pass. A large one continues in the background.
    const storedSnapshots = await snapshots.collect(isLast ? LAST_SNAPSHOT_WAIT_MS : this.#usualWaitMs)
    const listing = await this.#source.list()
    if (!isSameMemberData(attachment, listing)) return 'member-changed'

    const deadline = isLast ? Number.POSITIVE_INFINITY : performance.now() + this.#options.intervalMs
    const logs = await shipper.logs.ship(listing, deadline)
    for (const entry of storedSnapshots.entries) shipper.addSnapshot(entry)
    await shipper.commit(listing, logs.isAtEnd)
    const findings = [...listing.findings, ...storedSnapshots.findings, ...logs.findings]

    const { id } = shipper.timeline
    await this.#advanceReplay(id, listing, isLast)
    if (this.#hasNewData && snapshots.isIdle) {
      findings.push(...sourceFindings(this.#catalog, id, this.#source.label, listing))
    }
    findings.push(...multipleTimelineFindings(this.#catalog))
    for (const finding of findings) this.report(finding)

    const isComplete = logs.complete && !hasError(listing.findings)
    if (isComplete) await this.#confirm(shipper.timeline.id, startedMs)
    await writeIndex(this.#catalog, 'archive')
    return isComplete ? 'complete' : 'incomplete'
  }

  get #usualWaitMs(): number {
    return this.#options.intervalMs / WAITS_PER_INTERVAL
  }

  /** Lets the background replay verify more of the timeline, and records its result. */
  async #advanceReplay(timeline: number, listing: Listing, isLast: boolean): Promise<void> {
    const waitMs = isLast ? LAST_REPLAY_WAIT_MS : this.#usualWaitMs
    const replayResult = await this.#replay.advance(timeline, this.#catalog.history(timeline), listing, waitMs, isLast)
    if (replayResult?.mark !== undefined) {
      await recordReplay(this.#catalog, 'archive', this.#replay.mark!, { isFirstOnly: true })
      this.#hasNewData = true
    }
  }

  async close(): Promise<void> {
    await this.detach()
    await this.#replay.stop()
  }

  async detach(): Promise<void> {
    const attachment = this.#attached
    this.#attached = undefined
    attachment?.stop.abort()
    await attachment?.snapshots.settled()
    await attachment?.shipper.logs.close()
  }

  /** Reports a problem when it first appears. Errors are repeated periodically while they persist. */
  report(finding: Finding): void {
    // The names of objects differ between attempts.
    const name = finding.message.replace(OBJECT_PATHS, '')
    const reportedMs = this.#reported.get(name)
    if (reportedMs !== undefined) {
      const isRepeatDue = finding.severity === 'error' && Date.now() - reportedMs >= REPEAT_FINDING_MS
      if (!isRepeatDue) return
    }
    this.#reported.set(name, Date.now())
    this.#options.onFinding(finding)
  }

  async #attach(): Promise<Attachment> {
    const listing = await this.#source.list()
    if (this.#attached !== undefined && isReusable(this.#attached, listing)) return this.#attached

    const identity = identityOf(listing)
    await this.detach()
    const stop = new AbortController()
    const shipper = await Shipper.attach(await this.#catalog.refresh(), this.#source, listing, {
      kind: 'archive',
      kernel: this.#kernel,
      compressor: this.#compressor,
      timeline: this.#options.timeline,
      signal: this.#signal,
      progress: noProgress,
      onCommit: (objects) => {
        this.#hasNewData = true
        for (const object of objects) this.#options.onStored(eventOf(object))
      },
    })
    this.#timeline = shipper.timeline.id
    for (const finding of shipper.findings) this.report(finding)
    const snapshots = new SnapshotQueue(shipper, stop.signal)
    this.#attached = { shipper, snapshots, identity, sinceMs: Date.now(), stop }
    return this.#attached
  }

  /**
   * Writes the status that says that the repository was up to date at `confirmedMs`. Without new data, it is written
   * less often, and not at all once the server has stopped.
   */
  async #confirm(timeline: number, confirmedMs: number): Promise<void> {
    if (!this.#hasNewData && confirmedMs - this.#confirmedMs < IDLE_INTERVALS * this.#options.intervalMs) return
    const serverSeen = await this.#source.isRunning()
    // The files of a stopped server may be behind the ensemble.
    const hasStopped = this.#hasEverSeenServer && !serverSeen
    this.#hasEverSeenServer ||= serverSeen
    if (this.#hasNewData || !hasStopped) {
      const { label: source } = this.#source
      const name = `archive-${timeline}-${sha256(source).slice(0, 16)}`
      await confirmCurrent(this.#catalog, timeline, {
        name,
        confirmedMs,
        source,
        serverSeen,
        replay: this.#replay.mark,
      })
    }
    this.#confirmedMs = confirmedMs
    this.#hasNewData = false
  }
}

function isSameMemberData({ identity, shipper }: Attachment, listing: Listing): boolean {
  return identity === identityOf(listing) && shipper.logs.isValid()
}

/** Even a valid attachment is rebuilt periodically, but not while it is storing a snapshot. */
function isReusable(attachment: Attachment, listing: Listing): boolean {
  const { shipper, snapshots, sinceMs } = attachment
  const isRefreshDue = snapshots.isIdle && Date.now() - sinceMs > REFRESH_MS
  return isSameMemberData(attachment, listing) && !shipper.permit.isStale && !isRefreshDue
}

/** Changes whenever the data may have been replaced. Once a log is open, the log reader detects that instead. */
function identityOf({ currentEpoch, acceptedEpoch, marker, logs, snapshots }: Listing): string {
  return [currentEpoch, acceptedEpoch, marker?.id, logs.length > 0 ? 'logs' : snapshots.map(({ name }) => name)].join()
}

function eventOf(object: LogEntry | SnapshotEntry): ArchiveEvent {
  const { timeline, size: bytes, key } = object
  const event = { time: new Date(), timeline, bytes, key }
  if ('last' in object) return { ...event, kind: 'log', fromZxid: object.first.zxid, toZxid: object.last.zxid }
  return { ...event, kind: 'snapshot', fromZxid: object.zxid, toZxid: object.endZxid }
}
