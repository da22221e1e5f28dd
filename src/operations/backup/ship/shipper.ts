/* Stores the files of one source on one timeline, and publishes them in manifests. */

import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Catalog } from '../../../backup/catalog.ts'
import type { Compressor } from '../../../backup/compressor.ts'
import { backupFinding } from '../../../backup/findings.ts'
import type {
  EpochLink,
  LogEntry,
  Manifest,
  SnapshotEntry,
  Succession,
  TimelineDocument,
  TimelineState,
} from '../../../backup/format.ts'
import { linkKey } from '../../../backup/links.ts'
import { ORPHAN_GRACE_MS } from '../../../backup/retention.ts'
import { requirePresent } from '../../../backup/root-document.ts'
import { type Span, spanOf, subtractSpans, union } from '../../../backup/spans.ts'
import { Upload, type UploadTarget } from '../../../backup/upload.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Listing, Source, SourceFile } from '../source/source.ts'
import { type Identified, type IdentifyOptions, identify } from './identify.ts'
import { LogShipper, type LogTarget, type StoreListener } from './logs.ts'
import { Permit, SourceChanged } from './permit.ts'
import { contentHashOf, examine } from './snapshot.ts'
import { startFindings } from './start-findings.ts'

export interface ShipperOptions extends IdentifyOptions {
  readonly kind: 'create' | 'archive'
  readonly compressor: Compressor
  readonly onStore?: StoreListener
  /** Called with the objects of each manifest once it is durable. */
  readonly onCommit: (objects: readonly (LogEntry | SnapshotEntry)[]) => void
}

/** The interval at which stored logs are published while more are being stored. */
const PUBLISH_AFTER_MS = { create: 600_000, archive: 2000 } as const
/** The random backoff range, so that two writers that have both withdrawn a manifest retry at different times. */
const BACKOFF_MS = [20, 300] as const
/** Leaves a margin before an expiry may delete unpublished objects as orphans. */
const MAX_PENDING_MS = ORPHAN_GRACE_MS / 2

interface SnapshotAdmission {
  /** Left for a later manifest. */
  readonly waitingSnapshots: SnapshotEntry[]
  /** Published for the first time. */
  readonly addedSnapshots: SnapshotEntry[]
  /** Published again, because a log of their branch has now been read. */
  readonly newlyAttached: SnapshotEntry[]
}

export class Shipper {
  readonly timeline: TimelineDocument
  readonly logs: LogShipper
  readonly permit: Permit
  /** Reports a new timeline, if the source starts one. */
  readonly findings: readonly Finding[]
  readonly #catalog: Catalog
  readonly #source: Source
  readonly #options: ShipperOptions
  readonly #target: UploadTarget
  /** The intact snapshots of the timeline, and those that are waiting for their manifest. */
  #snapshots: SnapshotEntry[]
  /**
   * The detached snapshots that also exist on the source. A snapshot is detached while no stored log is known to be on
   * its branch. It is published again, as attached, once such a log has been read.
   */
  readonly #detached = new Set<SnapshotEntry>()
  readonly #links: Set<string>
  #successions: readonly Succession[]
  #pending = { snapshots: [] as SnapshotEntry[], logs: [] as LogEntry[], links: [] as EpochLink[] }
  #pendingSinceMs: number | undefined

  /** Throws as `identify` does. */
  static async attach(catalog: Catalog, source: Source, listing: Listing, options: ShipperOptions): Promise<Shipper> {
    return new Shipper(catalog, source, listing, await identify(catalog, source, listing, options), options)
  }

  private constructor(
    catalog: Catalog,
    source: Source,
    listing: Listing,
    identified: Identified,
    options: ShipperOptions,
  ) {
    const { timeline, isNew, outline } = identified
    const { snapshots, logs, links, floorZxid } = catalog.content(timeline.id)
    const isIntact = ({ key }: LogEntry | SnapshotEntry): boolean => !options.lost?.has(key)
    this.timeline = timeline
    this.permit = new Permit(catalog, source, listing, identified, options)
    this.findings = isNew ? startFindings(source, identified) : []
    this.#catalog = catalog
    this.#source = source
    this.#options = options
    this.#target = { repository: catalog.repository, timeline: timeline.id, compressor: options.compressor }
    this.#snapshots = snapshots.filter(isIntact)
    this.#links = new Set(links.map(linkKey))
    this.#successions = identified.successions
    // Expired records count as stored, so that they are not uploaded again.
    const expiredSpan = { fromZxid: 0n, toZxid: floorZxid - 1n }
    const storedSpans = union([expiredSpan, ...logs.filter(isIntact).map(spanOf)])
    this.logs = new LogShipper(source, options, this.#logTarget(outline?.fromZxid ?? 0n, storedSpans))
  }

  /** Selects the records that the permit admits and that are not in `storedSpans`, and queues them for a manifest. */
  #logTarget(startZxid: bigint, storedSpans: readonly Span[]): LogTarget {
    const options = this.#options
    return {
      fromZxid: startZxid,
      limit: () => this.permit.limitZxid,
      wanted: (fromZxid, toZxid) => this.permit.wanted(fromZxid, toZxid),
      onRecords: (records, files) => {
        if (!this.permit.admit(records, files)) return []
        if (records.link !== undefined) this.#addLink(records.link)
        return subtractSpans(records, storedSpans)
      },
      store: {
        ...this.#target,
        onStore: options.onStore,
        addIdleLink: (claim) => {
          if (this.permit.allows(claim.afterZxid)) this.#addLink(claim)
        },
        addLog: async (entry) => {
          this.#pending.logs.push(entry)
          this.#pendingSinceMs ??= Date.now()
          if (Date.now() - this.#pendingSinceMs >= PUBLISH_AFTER_MS[options.kind]) await this.commit()
        },
      },
    }
  }

  #addLink(claim: Omit<EpochLink, 'timeline'>): void {
    const key = linkKey(claim)
    if (!this.#links.has(key)) this.#pending.links.push({ timeline: this.timeline.id, ...claim })
    this.#links.add(key)
  }

  /**
   * The snapshots whose content may be new, newest first. A snapshot can be rewritten under its name until the member
   * writes the next one.
   */
  newSnapshots({ snapshots }: Listing): SourceFile[] {
    const { floorZxid } = this.#catalog.content(this.timeline.id)
    const isStored = ({ zxid }: SourceFile): boolean => this.#snapshots.some((snapshot) => snapshot.zxid === zxid)
    const isDetached = ({ zxid }: SourceFile): boolean =>
      this.#snapshots.some((snapshot) => snapshot.zxid === zxid && snapshot.detached)
    const newestStoredFile = snapshots.findLast(isStored)
    return snapshots
      .filter((file) => file.zxid >= floorZxid && this.permit.allows(file.zxid))
      .filter((file) => !isStored(file) || file === newestStoredFile || isDetached(file))
      .reverse()
  }

  /** Stores a snapshot without publishing it. Returns a finding if it is damaged, and nothing if it is not needed. */
  async storeSnapshot(file: SourceFile, cancel?: AbortSignal): Promise<SnapshotEntry | Finding | undefined> {
    const contentHash = await contentHashOf(this.#source, file)
    const sameZxidSnapshots = this.#snapshots.filter(({ zxid }) => zxid === file.zxid)
    const storedSnapshot = sameZxidSnapshots.findLast((snapshot) => snapshot.seal === contentHash)
    if (contentHash === undefined || storedSnapshot !== undefined) {
      if (storedSnapshot?.detached) this.#detached.add(storedSnapshot)
      return undefined
    }

    let upload: Upload | undefined
    try {
      const examination = await examine(this.#source, file, this.#options, (bytes) => {
        cancel?.throwIfAborted()
        upload ??= new Upload(this.#target, 'snapshot', file.zxid)
        return upload.write(bytes)
      })
      if (examination === 'purged') return undefined
      if ('problem' in examination) {
        return backupFinding('backup.skipped-file', 'warning', `${file.name} was not backed up: ${examination.problem}`)
      }
      // Different snapshots with the same zxid are numbered from 0, and revision 0 is omitted from the entry.
      const revision = Math.max(0, ...sameZxidSnapshots.map((snapshot) => (snapshot.revision ?? 0) + 1))
      const entry = {
        ...(await upload!.end()),
        ...examination.facts,
        seal: contentHash,
        ...(revision > 0 && { revision }),
      }
      this.#snapshots.push(entry)
      return entry
    } finally {
      await upload?.abort()
    }
  }

  /** Includes a stored snapshot in a manifest once the logs have been read up to it. */
  addSnapshot(entry: SnapshotEntry): void {
    this.#pending.snapshots.push(entry)
    this.#pendingSinceMs ??= Date.now()
  }

  /** Writes a manifest if anything is new. `isAtEnd` is true once all listed logs were read. Throws `SourceChanged`. */
  async commit(listing?: Listing, isAtEnd = listing !== undefined): Promise<void> {
    const { logs, links } = this.#pending
    const { waitingSnapshots, addedSnapshots, newlyAttached } = this.#admitSnapshots(isAtEnd)
    const positions = listing !== undefined && isAtEnd ? this.permit.newPositions(listing) : []
    const states = this.#raisedEpochStates(listing)
    const hasData = logs.length + addedSnapshots.length > 0
    const successions = this.#dueSuccessions(hasData)
    const updates = [logs, links, addedSnapshots, newlyAttached, positions, states, successions]
    if (updates.every(({ length }) => length === 0)) return

    await this.#requirePublishable()
    const snapshots = [...addedSnapshots, ...newlyAttached.map((snapshot) => ({ ...snapshot, detached: false }))]
    const manifest = { snapshots, logs, links, states, positions, ...(successions.length > 0 && { successions }) }
    await this.#publish(manifest)

    this.#trackDetached(addedSnapshots, newlyAttached)
    if (successions.length > 0) this.#successions = []
    this.#pending = { snapshots: waitingSnapshots, logs: [], links: [] }
    if (waitingSnapshots.length === 0) this.#pendingSinceMs = undefined
    if (hasData) this.#options.onCommit([...addedSnapshots, ...logs])
  }

  /** A snapshot waits for the logs that lead to it. If there are none by the end, it is published as detached. */
  #admitSnapshots(isAtEnd: boolean): SnapshotAdmission {
    const waitingSnapshots: SnapshotEntry[] = []
    const addedSnapshots: SnapshotEntry[] = []
    for (const snapshot of this.#pending.snapshots) {
      if (isAtEnd || this.permit.isAttached(snapshot.zxid)) addedSnapshots.push(this.permit.admitSnapshot(snapshot))
      else waitingSnapshots.push(snapshot)
    }
    const newlyAttached = [...this.#detached].filter(({ zxid }) => this.permit.isAttached(zxid))
    return { waitingSnapshots, addedSnapshots, newlyAttached }
  }

  /** The state that records the member's epoch, if that is higher than the timeline's. */
  #raisedEpochStates(listing: Listing | undefined): TimelineState[] {
    const timeline = this.timeline.id
    const recordedEpoch = this.#catalog.state(timeline).acceptedEpoch
    const acceptedEpoch = Math.max(listing?.acceptedEpoch ?? 0, listing?.currentEpoch ?? 0)
    return acceptedEpoch > recordedEpoch ? [{ timeline, acceptedEpoch, floorZxid: 0n, closed: false }] : []
  }

  /** A timeline supersedes another only once it has data of its own. */
  #dueSuccessions(addsData: boolean): readonly Succession[] {
    const hasData = addsData || this.#catalog.hasData(this.timeline.id)
    return hasData ? this.#successions : []
  }

  async #requirePublishable(): Promise<void> {
    const catalog = this.#catalog
    if (this.#pendingSinceMs !== undefined && Date.now() - this.#pendingSinceMs > MAX_PENDING_MS) {
      throw new ZkopsError('stopped', 'the backup was suspended for so long that its objects may have been deleted', {
        hint: 'Run the command again.',
      })
    }
    await requirePresent(catalog.repository)
  }

  /** Withdraws the manifest and throws `SourceChanged` if it conflicts with that of another writer. */
  async #publish(manifest: Partial<Manifest>): Promise<void> {
    const catalog = this.#catalog
    const { permit } = this
    const key = await catalog.commit(this.#options.kind, manifest, this.#source.label)
    // If two writers publish at the same time, at least one sees the other here.
    if (!(await permit.holds(key))) {
      await catalog.commit('index', { replaces: [key] }, this.#source.label)
      await sleep(randomInt(...BACKOFF_MS))
      throw new SourceChanged()
    }
  }

  #trackDetached(addedSnapshots: readonly SnapshotEntry[], newlyAttached: readonly SnapshotEntry[]): void {
    for (const snapshot of newlyAttached) this.#detached.delete(snapshot)
    this.#snapshots = this.#snapshots.map((snapshot) =>
      newlyAttached.includes(snapshot) ? { ...snapshot, detached: false } : snapshot,
    )
    for (const snapshot of addedSnapshots) if (snapshot.detached) this.#detached.add(snapshot)
  }
}
