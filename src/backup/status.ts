/* Tracks when a repository was last current. Each writer records this in a small document, so monitoring is cheap. */
import type { InventoryBackup } from '../config/inventory/inventory.ts'
import { ignoreCodes, ZkopsError } from '../support/errors.ts'
import { mapConcurrent } from '../support/pool.ts'
import { encodeDocument, readDocument, type TimelineDocument } from './format.ts'
import { type Repository, withRepository } from './repository.ts'
import { listAll } from './store/object-store.ts'

/** A timeline with transactions that the ensemble lost in a rollback. */
export interface AbandonedTimeline {
  readonly timeline: number
  readonly afterZxid: bigint
  readonly toZxid: bigint
  /** The timeline is live, and the ensemble may have lost only these transactions. */
  readonly undecided?: true
}

export interface BackupStatus {
  readonly timeline: number
  /** The newest point that a replay has reached. */
  readonly zxid: bigint
  /** The time of that transaction; null for a tree that has never changed. */
  readonly timeMs: number | null
  /** When the repository was last up to date with the member's logs, by the writer's clock. */
  readonly confirmedMs: number
  /** The member that was backed up. */
  readonly source: string
  /** Whether a running server was detected on the data directory. False if its process is hidden, as in a sidecar. */
  readonly serverSeen: boolean
  /** The time at which a serving member is known to have had exactly this data. */
  readonly servedMs?: number | undefined
  /** The timelines that the ensemble may be on. Absent in statuses of earlier releases. */
  readonly live?: readonly number[] | undefined
  /** The rollbacks that are not acknowledged. Absent in statuses of earlier releases. */
  readonly abandoned?: readonly AbandonedTimeline[] | undefined
  /** The transaction at which the replay of the newest data fails. */
  readonly failedZxid?: bigint | undefined
}

/** The maximum number of statuses to read. An ensemble has fewer archivers than this. */
const MAX_STATUSES = 16

export async function writeStatus({ store }: Repository, name: string, status: BackupStatus): Promise<void> {
  await store.put(`status/${name}.json`, encodeDocument(status))
}

/** The most recent statuses with their keys, newest first. Damaged ones are skipped. */
export async function readStatuses(
  repository: Repository,
  limit = MAX_STATUSES,
): Promise<(BackupStatus & { readonly key: string })[]> {
  const entries = (await listAll(repository.store, 'status/')).sort((a, b) => b.modifiedMs - a.modifiedMs)
  const statuses = await mapConcurrent(entries.slice(0, limit), MAX_STATUSES, async ({ key }) => {
    const status = await readDocument<BackupStatus>(repository.store, key).catch(ignoreCodes('input.damaged-object'))
    return status === undefined ? [] : [{ ...status, key }]
  })
  return statuses.flat().sort((a, b) => b.confirmedMs - a.confirmedMs)
}

/**
 * The newest backed-up state of the live timeline, or undefined if nothing is restorable yet. An idle
 * ensemble with a running archiver has an old `timeMs` and a recent `confirmedMs`. No data is read, and no identity is
 * needed. Throws `input.no-repository`, `input.damaged-object` and the errors of the store.
 */
export async function backupStatus(settings: InventoryBackup, signal?: AbortSignal): Promise<BackupStatus | undefined> {
  return withRepository(settings, { signal }, async (repository) => {
    const statuses = await readStatuses(repository)
    if (statuses.length === 0) return undefined
    await requireOldestFile(repository)
    const status = currentStatus(statuses, repository.createdMs)
    const abandoned = statuses[0]!.abandoned ?? (await abandonedInManifests(repository, status.timeline))
    return abandoned.length === 0 ? status : { ...status, abandoned }
  })
}

/** A cleanup by file age deletes repository.json first, and keeps the statuses, which then describe deleted data. */
async function requireOldestFile(repository: Repository): Promise<void> {
  if ((await readDocument(repository.store, 'repository.json')) !== undefined) return
  const message = `${repository.name('repository.json')} is missing, so a cleanup may have deleted backups too`
  throw new ZkopsError('input.damaged-object', message, { hint: 'Run "zkops backup verify".' })
}

/** For statuses of earlier releases. The manifests are slow to read, so that is done only after a rollback. */
async function abandonedInManifests(repository: Repository, timeline: number): Promise<readonly AbandonedTimeline[]> {
  if (timeline === 1) return []
  const { Catalog, timelineKey } = await import('./catalog.ts')
  const document = await readDocument<TimelineDocument>(repository.store, timelineKey(timeline)).catch(
    ignoreCodes('input.damaged-object'),
  )
  if (document?.reason === 'restore') return []
  const { abandonedTimelines } = await import('./abandoned-timelines.ts')
  return abandonedTimelines(await new Catalog(repository, true).refresh())
}

/** `statuses` has the newest one first, and is not empty. */
function currentStatus(statuses: readonly BackupStatus[], createdMs: number): BackupStatus {
  // A member that missed a rollback keeps writing statuses for the abandoned timeline.
  const { live, timeline: lastWrittenTimeline } = statuses[0]!
  const currentTimeline = statuses.find(({ timeline }) => live?.includes(timeline))?.timeline ?? lastWrittenTimeline
  // The status of a lagging member does not show that the repository is current.
  const currentStatuses = statuses.filter((status) => status.timeline === currentTimeline)
  const furthestStatus = currentStatuses.reduce((a, b) => (b.zxid > a.zxid ? b : a))
  const { timeline, zxid, timeMs, confirmedMs, source, serverSeen, servedMs } = furthestStatus
  const { failedZxid } = currentStatuses[0]!

  let result: BackupStatus = { timeline, zxid, timeMs, confirmedMs, source, serverSeen }
  if (live !== undefined && live.length > 1) result = { ...result, live }
  if (failedZxid !== undefined) result = { ...result, failedZxid }
  if (servedMs !== undefined) return { ...result, servedMs }
  // The empty tree has no timestamp, and counts as backed up since the repository was created.
  return timeMs === null ? { ...result, servedMs: createdMs } : result
}
