/*
 * backup create: identifies the member, stores the snapshots and then the transactions that the repository lacks, and
 * publishes them in a manifest. The new objects are read back, and the newest state is replayed against its digests.
 */
import { Catalog, timelineKey } from '../../backup/catalog.ts'
import { Compressor } from '../../backup/compressor.ts'
import { checkObject } from '../../backup/download.ts'
import { backupFinding } from '../../backup/findings.ts'
import { encodeDocument, type LogEntry, type SnapshotEntry, type TimelineDocument } from '../../backup/format.ts'
import { damagedFindings, gapsOf } from '../../backup/history-findings.ts'
import { multipleTimelineFindings } from '../../backup/live-timelines.ts'
import { writeIndex } from '../../backup/manifest-index.ts'
import { replayState, replaysOf } from '../../backup/replay-marks.ts'
import { type Repository, timestampedName, withRepository } from '../../backup/repository.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import { countTransactions, spanOf } from '../../backup/spans.ts'
import { listAll } from '../../backup/store/object-store.ts'
import type { LiveContext } from '../../ensemble/session.ts'
import { createKernel } from '../../formats/kernel/create.ts'
import type { Check } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { mapConcurrent } from '../../support/pool.ts'
import type { TaskContext } from '../../support/progress.ts'
import { confirmCurrent, recordReplay } from './recorded-replay.ts'
import { SourceReplay } from './replay-source.ts'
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
      for (let files = listing; ; files = await source.list()) {
        const replay = new SourceReplay(source, options)
        const attempt = { ...options, startedMs, replay }
        const result = await backUp(await catalog.refresh(), source, files, attempt).finally(() => replay.close())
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

/** Returns undefined if the source has to be identified again. */
async function backUp(
  catalog: Catalog,
  source: Source,
  first: Listing,
  options: Attempt,
): Promise<CreateResult | undefined> {
  const { repository } = catalog
  const added: (LogEntry | SnapshotEntry)[] = []
  const lost = await lostObjects(catalog)
  const shipper = await Shipper.attach(catalog, source, first, {
    ...options,
    kind: 'create',
    kernel: createKernel(),
    compressor: new Compressor({ parallel: true }),
    lost: new Set(lost.map(({ key }) => key)),
    onStore: (zxid, listing) => options.replay.advance(zxid, listing),
    onCommit: (objects) => added.push(...objects),
  })
  const timeline = shipper.timeline.id
  const oldGaps = gapsOf(catalog.history(timeline))
  const shipped = await shipFiles(shipper, source, first, options)
  if (shipped === undefined) return undefined
  const { listing, findings } = shipped

  await replaceTimelineDocument(catalog, shipper.timeline)
  findings.push(...(await retire(catalog, timeline, lost)), ...damagedFindings(catalog, 'warning'))
  const history = catalog.history(timeline)
  if (history.headZxid === undefined) {
    throw new ZkopsError('input.no-snapshots', `${source.label} contains no intact snapshot or transaction`, {
      hint: 'To find the cause, run "zkops data doctor" on the data directory.',
    })
  }

  const isReplayed =
    added.length === 0 && replayState(history, replaysOf(catalog, timeline)).replayedZxid === history.headZxid
  const [, replay] = await Promise.all([
    mapConcurrent(added, PARALLEL_CHECKS, (object) => checkObject(repository, object, options.signal)),
    isReplayed ? undefined : options.replay.verify(listing, history),
  ])
  if (replay?.mark !== undefined) await recordReplay(catalog, 'create', { timeline, ...replay.mark })
  const isFailed = replay?.mark?.failed === true
  const stored = sourceFindings(catalog, timeline, source.label, listing, oldGaps).filter(
    ({ code }) => code !== 'backup.digest' || !isFailed,
  )
  findings.push(...(replay?.findings ?? []), ...stored, ...multipleTimelineFindings(catalog))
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
    detail: `${plural(added.length, 'new object')} read back with the same SHA-256`,
  }
  const verified = replay === undefined ? [] : [readBack, replay.check]
  return {
    repository: repository.store.location,
    created: repository.isNew,
    source: source.label,
    timeline,
    added: summarizeAdded(added),
    ranges,
    gaps,
    verified,
    findings,
  }
}

/** Stores and publishes the new files. Returns undefined if the source has to be identified again. */
async function shipFiles(
  shipper: Shipper,
  source: Source,
  first: Listing,
  options: TaskContext,
): Promise<{ listing: Listing; findings: Finding[] } | undefined> {
  const findings = [...shipper.findings]
  try {
    // The logs are listed and read last, so that they reach the end of every fuzzy snapshot.
    for (const file of shipper.newSnapshots(first)) {
      const stored = await shipper.storeSnapshot(file)
      if (stored !== undefined && 'code' in stored) findings.push(stored)
      else if (stored !== undefined) shipper.addSnapshot(stored)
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
  const logs = objects.filter((object) => 'last' in object)
  return {
    snapshots: objects.length - logs.length,
    logs: logs.length,
    txns: countTransactions(logs.map(spanOf)),
    bytes: objects.reduce((sum, { size }) => sum + size, 0),
  }
}

/** The objects that a manifest lists, but that are missing or have the wrong size. */
async function lostObjects(catalog: Catalog): Promise<(LogEntry | SnapshotEntry)[]> {
  const sizes = new Map((await listAll(catalog.repository.store, 'timelines/')).map(({ key, size }) => [key, size]))
  const isLost = ({ key, size }: LogEntry | SnapshotEntry): boolean => sizes.get(key) !== size
  const objects = catalog.objects()
  if (!objects.some(isLost)) return []
  // An expiry may have deleted them since the manifests were read.
  const before = new Set(objects.map(({ key }) => key))
  return (await catalog.refresh()).objects().filter((object) => before.has(object.key) && isLost(object))
}

/** Replaces a deleted timeline document with one that has no parent, so that the repository passes verification. */
async function replaceTimelineDocument(catalog: Catalog, timeline: TimelineDocument): Promise<void> {
  const key = timelineKey(timeline.id)
  if (catalog.damaged.has(key) && (await catalog.repository.store.putIfAbsent(key, encodeDocument(timeline)))) {
    catalog.damaged.delete(key)
  }
}

/** Retires the lost objects whose content has been stored again, and reports the others. */
async function retire(
  catalog: Catalog,
  timeline: number,
  lost: readonly (LogEntry | SnapshotEntry)[],
): Promise<Finding[]> {
  if (lost.length === 0) return []
  const rest = catalog.history(timeline, { undecided: true, without: new Set(lost.map(({ key }) => key)) })
  const isReplaced = (object: LogEntry | SnapshotEntry): boolean => {
    if (object.timeline !== timeline) return false
    if ('last' in object) return rest.reachFrom(object.first.zxid - 1n) >= object.last.zxid
    return rest.snapshots.some(({ zxid }) => zxid === object.zxid)
  }

  const retired = lost.filter(isReplaced).map(({ key }) => key)
  if (retired.length > 0) await catalog.commit('create', { retired })
  const remedy = 'Back up another member, and run "zkops backup verify" to see which points are restorable.'
  return lost.flatMap((object) => {
    const message = `${catalog.repository.name(object.key)} is missing or truncated, and this member cannot replace it`
    return isReplaced(object) ? [] : backupFinding('backup.damaged-object', 'error', message, { remedy })
  })
}
