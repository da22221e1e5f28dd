/*
 * backup create: identifies the member, stores the snapshots and then the transactions that the repository lacks, and
 * publishes them in a manifest. The new objects are read back, and the newest state is replayed against its digests.
 */

import { Catalog } from '../../backup/catalog.ts'
import { checkObject } from '../../backup/download.ts'
import { isLogEntry, type LogEntry, type SnapshotEntry } from '../../backup/format.ts'
import { multipleTimelineFindings } from '../../backup/live-timelines.ts'
import { writeIndex } from '../../backup/manifest-index.ts'
import { replayState, replaysOf } from '../../backup/replay-marks.ts'
import { type Repository, withRepository } from '../../backup/repository.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import { countTransactions, spanOf } from '../../backup/spans.ts'
import { timestampedName } from '../../backup/unique-names.ts'
import type { LiveContext } from '../../ensemble/session.ts'
import type { Check } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { mapConcurrent } from '../../support/pool.ts'
import type { TaskContext } from '../../support/progress.ts'
import { type StoredBackup, storeBackup } from './create-store.ts'
import { confirmCurrent, recordReplay } from './recorded-replay.ts'
import { SourceReplay, type VerificationResult } from './replay-source.ts'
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
  /** @description Whether this backup created the repository. */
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
  const settings = backupSettings(options.repository)
  const access = { signal: options.signal, write: true, create: !options.noCreate }
  return createBackupIn((work) => withRepository(settings, access, work), options)
}

/** Opens the repository only once the source is known to have data. */
export async function createBackupIn(
  openRepository: (work: (repository: Repository) => Promise<CreateResult>) => Promise<CreateResult>,
  options: CreateOptions,
): Promise<CreateResult> {
  const startedMs = Date.now()
  const source = await openSource(options, options)
  try {
    const listing = await source.list()
    if (listing.logs.length + listing.snapshots.length === 0) {
      throw new ZkopsError('input.no-snapshots', `${source.label} contains no snapshots or transaction logs`, {
        hint: "Pass a server's data directory or zoo.cfg.",
      })
    }
    return await openRepository(async (repository) => {
      if (repository.isNew) options.onCreated?.(repository)
      return backUpUntilStable(new Catalog(repository), source, listing, { ...options, startedMs })
    })
  } finally {
    await source.close()
  }
}

interface Attempt extends CreateOptions {
  readonly startedMs: number
  readonly replay: SourceReplay
}

/** If the source changes during an attempt, the next attempt starts from a new listing. */
async function backUpUntilStable(
  catalog: Catalog,
  source: Source,
  firstListing: Listing,
  options: Omit<Attempt, 'replay'>,
): Promise<CreateResult> {
  let listing = firstListing
  while (true) {
    const replay = new SourceReplay(source, options)
    const attempt = attemptBackup(await catalog.refresh(), source, listing, { ...options, replay })
    const result = await attempt.finally(() => replay.close())
    if (result !== 'source-changed') return result
    listing = await source.list()
  }
}

async function attemptBackup(
  catalog: Catalog,
  source: Source,
  firstListing: Listing,
  options: Attempt,
): Promise<CreateResult | 'source-changed'> {
  const { repository } = catalog
  const stored = await storeBackup(catalog, source, firstListing, options)
  if (stored === 'source-changed') return stored
  const { timeline, history, newObjects } = stored

  const verification = await verifyStored(catalog, stored, options)
  const findings = collectFindings(catalog, source, stored, verification)
  if (countsAsCurrent(findings)) await recordStatus(catalog, source, timeline, options.startedMs)
  await writeIndex(catalog, 'create', UNSETTLED_MANIFESTS)

  const newKeys = new Set(newObjects.map(({ key }) => key))
  const isOlder = ({ key }: LogEntry | SnapshotEntry): boolean => !newKeys.has(key)
  const { ranges, gaps } = await summaryOf(catalog, timeline, history, options.signal)
  const hasOlderObjects = history.pieces.some(({ log }) => isOlder(log)) || history.snapshots.some(isOlder)
  const verified =
    verification === undefined ? [] : [readBackCheck(newObjects.length, hasOlderObjects), verification.check]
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

function collectFindings(
  catalog: Catalog,
  source: Source,
  { timeline, listing, oldGaps, findings }: StoredBackup,
  verification: VerificationResult | undefined,
): Finding[] {
  // A failed replay has already reported the digest mismatch, so the duplicate finding is dropped.
  const hasReplayFailed = verification?.mark?.failed === true
  const allHistoryFindings = sourceFindings(catalog, timeline, source.label, listing, oldGaps)
  const historyFindings = hasReplayFailed ? withoutDigestMismatch(allHistoryFindings) : allHistoryFindings
  return [...findings, ...(verification?.findings ?? []), ...historyFindings, ...multipleTimelineFindings(catalog)]
}

function countsAsCurrent(findings: readonly Finding[]): boolean {
  return !hasError(withoutDigestMismatch(findings))
}

function withoutDigestMismatch(findings: readonly Finding[]): Finding[] {
  return findings.filter(({ code }) => code !== 'backup.digest')
}

/** Records that the timeline was up to date when the backup started. */
async function recordStatus(catalog: Catalog, source: Source, timeline: number, startedMs: number): Promise<void> {
  const status = { confirmedMs: startedMs, source: source.label, serverSeen: await source.isRunning() }
  const servedMs = source.isServing ? startedMs : undefined
  await confirmCurrent(catalog, timeline, { name: timestampedName(), ...status, servedMs })
}

/** The replay reads the member's files, so nothing in a backup reads what earlier ones have stored. */
function readBackCheck(objectCount: number, hasOlderObjects: boolean): Check {
  const limit = hasOlderObjects ? '; older objects were not checked, and "zkops backup verify" reads them' : ''
  const detail = `${plural(objectCount, 'new object')} read back with the same SHA-256${limit}`
  return { check: 'objects', ok: true, detail, isNotable: hasOlderObjects }
}

function summarizeAdded(objects: readonly (LogEntry | SnapshotEntry)[]): Added {
  const logs = objects.filter(isLogEntry)
  return {
    snapshots: objects.length - logs.length,
    logs: logs.length,
    txns: countTransactions(logs.map(spanOf)),
    bytes: objects.reduce((sum, { size }) => sum + size, 0),
  }
}
