/*
 * backup create: identifies the member, stores the snapshots and then the transactions that the repository lacks, and
 * publishes them in a manifest. The new objects are read back, and the newest state is replayed against its digests.
 */

import { Catalog } from '../../backup/catalog.ts'
import { Compressor } from '../../backup/compressor.ts'
import { checkObject } from '../../backup/download.ts'
import type { LogEntry, SnapshotEntry } from '../../backup/format.ts'
import type { History } from '../../backup/history.ts'
import { damagedFindings, gapsOf } from '../../backup/history-findings.ts'
import { multipleTimelineFindings } from '../../backup/live-timelines.ts'
import { writeIndex } from '../../backup/manifest-index.ts'
import { replayState, replaysOf } from '../../backup/replay-marks.ts'
import { type Repository, withRepository } from '../../backup/repository.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import { countTransactions, spanOf } from '../../backup/spans.ts'
import { timestampedName } from '../../backup/unique-names.ts'
import type { LiveContext } from '../../ensemble/session.ts'
import { createKernel } from '../../formats/kernel/create.ts'
import type { Check } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { mapConcurrent } from '../../support/pool.ts'
import type { TaskContext } from '../../support/progress.ts'
import { lostObjects, replaceTimelineDocument, retireLostObjects } from './lost-objects.ts'
import { confirmCurrent, recordReplay } from './recorded-replay.ts'
import { SourceReplay, type VerificationResult } from './replay-source.ts'
import { SourceChanged } from './ship/permit.ts'
import { Shipper } from './ship/shipper.ts'
import { openSource, type SourceOptions } from './source/open.ts'
import type { Listing, Source } from './source/source.ts'
import { sourceFindings } from './source-findings.ts'
import { summaryOf, type TimelineSummary } from './summary.ts'

export interface CreateOptions extends SourceOptions, LiveContext, TaskContext {
  readonly repository: RepositoryOptions
  readonly timeline: number | undefined
  /** Fails if the repository does not exist. */
  readonly noCreate?: boolean | undefined
  readonly onCreated?: (repository: Repository) => void
}

export interface Added {
  readonly snapshots: Count
  readonly logs: Count
  readonly txns: Count
  /** @description The stored size. */
  readonly bytes: Count
}

export interface CreateResult extends Pick<TimelineSummary, 'timeline' | 'ranges' | 'gaps'> {
  readonly repository: string
  /**
   * @description Whether this backup created the repository.
   * @optional
   */
  readonly created: boolean
  readonly source: string
  readonly added: Added
  readonly verified: readonly Check[]
  readonly findings: readonly Finding[]
}

/** A concurrent backup may still withdraw one of the newest manifests, so they are not indexed. */
const UNSETTLED_MANIFESTS = 16
const PARALLEL_CHECKS = 2

/** Throws `usage`, `input.*`, `refused.*`, `server.*` and `stopped.*`. Earlier backups are never changed. */
export async function createBackup(options: CreateOptions): Promise<CreateResult> {
  const settings = await backupSettings(options.repository)
  const startedMs = Date.now()
  const source = await openSource(options, options)
  try {
    const listing = await source.list()
    if (listing.logs.length + listing.snapshots.length === 0) {
      throw new ZkopsError('input.no-snapshots', `${source.label} contains no snapshots or transaction logs`, {
        hint: "Pass a server's data directory or zoo.cfg.",
      })
    }
    const access = { signal: options.signal, write: true, create: !options.noCreate }
    return await withRepository(settings, access, async (repository) => {
      if (repository.isNew) options.onCreated?.(repository)
      const catalog = new Catalog(repository)
      // If the source changes during an attempt, the next attempt starts from a new listing.
      for (let currentListing = listing; ; currentListing = await source.list()) {
        const replay = new SourceReplay(source, options)
        const attempt = { ...options, startedMs, replay }
        const result = await attemptBackup(await catalog.refresh(), source, currentListing, attempt).finally(() =>
          replay.close(),
        )
        if (result !== undefined) return result
      }
    })
  } finally {
    await source.close()
  }
}

interface Attempt extends CreateOptions {
  readonly startedMs: number
  readonly replay: SourceReplay
}

/**
 * Stores the new files, retires lost objects, verifies the result and records the status. Returns undefined if the
 * source has changed and has to be identified again.
 */
async function attemptBackup(
  catalog: Catalog,
  source: Source,
  firstListing: Listing,
  options: Attempt,
): Promise<CreateResult | undefined> {
  const { repository } = catalog
  const newObjects: (LogEntry | SnapshotEntry)[] = []
  const lostEntries = await lostObjects(catalog)
  const shipper = await Shipper.attach(catalog, source, firstListing, {
    ...options,
    kind: 'create',
    kernel: createKernel(),
    compressor: new Compressor({ parallel: true }),
    lost: new Set(lostEntries.map(({ key }) => key)),
    onStore: (zxid, listing) => options.replay.advance(zxid, listing),
    onCommit: (objects) => newObjects.push(...objects),
  })
  const timeline = shipper.timeline.id
  const oldGaps = gapsOf(catalog.history(timeline))
  const shipment = await shipFiles(shipper, source, firstListing, options)
  if (shipment === undefined) return undefined
  const { listing, findings } = shipment

  await replaceTimelineDocument(catalog, shipper.timeline)
  findings.push(...(await retireLostObjects(catalog, timeline, lostEntries)), ...damagedFindings(catalog, 'warning'))
  const history = catalog.history(timeline)
  if (history.headZxid === undefined) {
    throw new ZkopsError('input.no-snapshots', `${source.label} contains no intact snapshot or transaction`, {
      hint: 'To find the cause, run "zkops data doctor" on the data directory.',
    })
  }

  const verification = await verifyStored(catalog, { timeline, history, listing, newObjects }, options)
  // A failed replay has already reported the digest mismatch, so the duplicate finding is dropped.
  const hasReplayFailed = verification?.mark?.failed === true
  const historyFindings = sourceFindings(catalog, timeline, source.label, listing, oldGaps).filter(
    ({ code }) => code !== 'backup.digest' || !hasReplayFailed,
  )
  findings.push(...(verification?.findings ?? []), ...historyFindings, ...multipleTimelineFindings(catalog))
  // The backup is recorded as current unless there is an error other than a digest mismatch.
  if (!hasError(findings.filter(({ code }) => code !== 'backup.digest'))) {
    const status = { confirmedMs: options.startedMs, source: source.label, serverSeen: await source.isRunning() }
    const servedMs = source.isServing ? options.startedMs : undefined
    await confirmCurrent(catalog, timeline, { name: timestampedName(), ...status, servedMs })
  }
  await writeIndex(catalog, 'create', UNSETTLED_MANIFESTS)

  const { ranges, gaps } = await summaryOf(catalog, timeline, history, options.signal)
  const readBack = {
    check: 'objects',
    ok: true,
    detail: `${plural(newObjects.length, 'new object')} read back with the same SHA-256`,
  }
  const verified = verification === undefined ? [] : [readBack, verification.check]
  return {
    repository: repository.store.location,
    created: repository.isNew,
    source: source.label,
    timeline,
    added: summarizeAdded(newObjects),
    ranges,
    gaps,
    verified,
    findings,
  }
}

interface StoredBackup {
  readonly timeline: number
  readonly history: History
  readonly listing: Listing
  readonly newObjects: readonly (LogEntry | SnapshotEntry)[]
}

/** Reads the new objects back, and replays the newest state. Undefined if an earlier backup has replayed that state. */
async function verifyStored(
  catalog: Catalog,
  { timeline, history, listing, newObjects }: StoredBackup,
  options: Attempt,
): Promise<VerificationResult | undefined> {
  const isReplayed =
    newObjects.length === 0 && replayState(history, replaysOf(catalog, timeline)).replayedZxid === history.headZxid
  const [, verification] = await Promise.all([
    mapConcurrent(newObjects, PARALLEL_CHECKS, (object) => checkObject(catalog.repository, object, options.signal)),
    isReplayed ? undefined : options.replay.verify(listing, history),
  ])
  if (verification?.mark !== undefined) await recordReplay(catalog, 'create', { timeline, ...verification.mark })
  return verification
}

/** Stores and publishes the new files. Returns undefined if the source has to be identified again. */
async function shipFiles(
  shipper: Shipper,
  source: Source,
  firstListing: Listing,
  options: TaskContext,
): Promise<{ listing: Listing; findings: Finding[] } | undefined> {
  const findings = [...shipper.findings]
  try {
    // The logs are listed and read last, so that they reach the end of every fuzzy snapshot.
    for (const file of shipper.newSnapshots(firstListing)) {
      const outcome = await shipper.storeSnapshot(file)
      if (outcome === undefined) continue
      const isDamageFinding = 'code' in outcome
      if (isDamageFinding) findings.push(outcome)
      else shipper.addSnapshot(outcome)
    }

    const listing = await source.list()
    findings.push(...listing.findings, ...(await shipper.logs.ship(listing)).findings)
    if (!(await shipper.permit.holds())) return undefined
    await shipper.commit(listing)
    return { listing, findings }
  } catch (error) {
    if (!(error instanceof SourceChanged)) throw error
    return undefined
  } finally {
    await shipper.logs.close()
    options.progress.finish()
  }
}

function summarizeAdded(objects: readonly (LogEntry | SnapshotEntry)[]): Added {
  // Only log entries have a `last` record.
  const logs = objects.filter((object) => 'last' in object)
  return {
    snapshots: objects.length - logs.length,
    logs: logs.length,
    txns: countTransactions(logs.map(spanOf)),
    bytes: objects.reduce((sum, { size }) => sum + size, 0),
  }
}
