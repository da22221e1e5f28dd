/*
 * backup expire: raises the floor zxid of each timeline in a manifest, then deletes the objects below it. Readers and
 * archivers ignore everything below the floor, so an interrupted or concurrent expiry leaves no dangling reference.
 */

import { join } from 'node:path'
import { Catalog } from '../../backup/catalog.ts'
import {
  DATA_KEY,
  type LogEntry,
  lastZxidOf,
  type Manifest,
  type SnapshotEntry,
  type Succession,
  type TimelineState,
} from '../../backup/format.ts'
import { liveTimelines, timelinesText } from '../../backup/live-timelines.ts'
import { timestampedName, withRepository } from '../../backup/repository.ts'
import { ORPHAN_GRACE_MS } from '../../backup/retention.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import { countTransactions, spanOf, union } from '../../backup/spans.ts'
import { type BackupStatus, readStatuses, writeStatus } from '../../backup/status.ts'
import { listAll, type ObjectEntry } from '../../backup/store/object-store.ts'
import { isS3Url } from '../../backup/store/s3-location.ts'
import { isDiskFull } from '../../datadir/disk-full.ts'
import { outputRefusal } from '../../datadir/output-refusal.ts'
import { ascending, hex64, maxOf } from '../../support/bigint.ts'
import {
  type Change,
  type Check,
  emptyPlan,
  LOSES_NOTHING,
  type Loss,
  makePlan,
  outputChange,
  type PlanStep,
  refusal,
  refusedChange,
  refusedPreview,
  withNotes,
} from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { LIMITS } from '../../support/plan-phrases.ts'
import { plural } from '../../support/plural.ts'
import { mapConcurrent } from '../../support/pool.ts'
import type { TaskContext } from '../../support/progress.ts'
import { isoTime } from '../../support/time.ts'
import { newStates, retirement } from './expire-states.ts'

const KIND = 'backup expire'
const PARALLEL_DELETES = 16
/** Enough for the members of recent epochs. A limit is needed because host names may change with every job. */
const MAX_POSITIONS = 256
const VERSIONS_NOTE = 'a versioned bucket frees the space only when a lifecycle rule deletes the noncurrent versions'

export interface ExpireOptions extends TaskContext {
  readonly repository: RepositoryOptions
  /** If undefined, nothing is deleted. */
  readonly keepForMs: number | undefined
  /** A timeline to retire because the ensemble is not using it. */
  readonly retireTimeline?: number | undefined
}

type Entry = LogEntry | SnapshotEntry
type Step = Pick<PlanStep, 'action' | 'target' | 'detail' | 'reversible'>

interface Policy {
  readonly nowMs: number
  readonly cutoffMs: number
  /** The state of each timeline after the expiry. */
  readonly states: readonly TimelineState[]
  readonly statuses: readonly (BackupStatus & { readonly key: string })[]
  readonly retiring: readonly Succession[]
}

interface Deletions {
  readonly expired: readonly Entry[]
  /** The stored objects that have expired, or that interrupted runs have left. */
  readonly data: readonly ObjectEntry[]
  /** The keys of superseded manifests and statuses. */
  readonly metadata: readonly string[]
}

type Expiry = Policy & Deletions

/** Plans the expiry, and passes it to `use`. Throws `usage`, `input.*` and the errors of the store. */
export async function withExpiry<T>(options: ExpireOptions, use: (change: Change) => Promise<T>): Promise<T> {
  return withRepository(await backupSettings(options.repository), options, async (repository) => {
    // List the objects before reading the manifests, so that no published object is mistaken for an orphan.
    const listed = options.keepForMs === undefined ? [] : await listAll(repository.store, '')
    return use(await planExpiry(await new Catalog(repository).refresh(), listed, options))
  })
}

async function planExpiry(catalog: Catalog, listed: readonly ObjectEntry[], options: ExpireOptions): Promise<Change> {
  const { store } = catalog.repository
  const nowMs = Date.now()
  const cutoffMs = nowMs - (options.keepForMs ?? Number.POSITIVE_INFINITY)
  const base = { repository: store.location, keepForMs: options.keepForMs ?? null }
  const damaged = [...catalog.damaged].find(([key]) => key.startsWith('manifests/'))?.[1]
  if (damaged !== undefined) {
    const why = `${damaged.message}, so the objects that it lists are unknown. Run "zkops backup verify"`
    return refusedChange(emptyPlan(KIND, base), refusal('damaged', why))
  }
  const statuses = await readStatuses(catalog.repository, Number.POSITIVE_INFINITY)
  const retiring = retirement(catalog, options.retireTimeline)
  const { states, findings } = await newStates(catalog, { statuses, cutoffMs, retiring }, options.signal)
  const policy = { nowMs, cutoffMs, states, statuses, retiring }
  const expiry = { ...policy, ...selectDeletions(catalog, listed, policy) }
  const steps = stepsOf(catalog, expiry)
  const plan = makePlan({
    kind: KIND,
    base: {
      ...base,
      timelines: states
        .filter(({ timeline }) => timeline > 0)
        .map(({ timeline, floorZxid, closed }) => ({ timeline, floorZxid, closed })),
    },
    steps,
    loses: lossOf(expiry),
    undo: undoText(steps, retiring),
  })

  const note =
    options.keepForMs === undefined
      ? 'every point stays restorable'
      : `every restorable point from ${isoTime(Math.max(0, cutoffMs))} on stays restorable, and so does the latest backup`
  // An expiry is the remedy for a full repository, so only the permission is checked.
  const isLocal = steps.length > 0 && !isS3Url(store.location)
  const files = isLocal ? [{ path: join(store.location, 'expiry'), bytes: 0 }] : []
  const refused = outputRefusal(files, Number.POSITIVE_INFINITY, true)
  if (refused !== null) return refusedPreview(plan, refused, findings)

  const notes = isS3Url(store.location) && expiry.data.length > 0 ? [note, VERSIONS_NOTE] : [note]
  return outputChange(withNotes(plan, notes), findings, () => applyExpiry(catalog, expiry, options))
}

function stateOf(states: readonly TimelineState[], id: number): TimelineState {
  return states.find(({ timeline }) => timeline === id)!
}

function selectDeletions(catalog: Catalog, listed: readonly ObjectEntry[], policy: Policy): Deletions {
  const { nowMs, cutoffMs, states, statuses } = policy
  const isExpired = (entry: Entry): boolean => {
    const { closed, floorZxid } = stateOf(states, entry.timeline)
    return closed || lastZxidOf(entry) < floorZxid
  }
  const objects = catalog.objects()
  const expired = objects.filter(isExpired)
  const kept = new Set(objects.filter((entry) => !isExpired(entry)).map(({ key }) => key))

  const entriesOf = (key: string): Entry[] => [
    ...catalog.manifests.get(key)!.snapshots,
    ...catalog.manifests.get(key)!.logs,
  ]
  const referenced = new Set([...catalog.manifests.keys()].flatMap(entriesOf).map(({ key }) => key))
  const data = listed.filter(({ key, modifiedMs }) => {
    if (!DATA_KEY.test(key) || kept.has(key)) return false
    return referenced.has(key) || modifiedMs < nowMs - ORPHAN_GRACE_MS
  })

  const isObsolete = (key: string): boolean =>
    catalog.manifests.has(key) && entriesOf(key).every((entry) => !kept.has(entry.key))
  const oldStatuses = statuses.filter(
    (status) =>
      status.confirmedMs < cutoffMs && status !== statuses.find(({ timeline }) => timeline === status.timeline),
  )
  const metadata = [
    ...listed.map(({ key }) => key).filter((key) => catalog.isReplaced(key)),
    ...(data.length + expired.length === 0 ? [] : listed.map(({ key }) => key).filter(isObsolete)),
    ...oldStatuses.map(({ key }) => key),
  ]
  return { expired, data, metadata }
}

function stepsOf(catalog: Catalog, { states, retiring, expired, data, metadata }: Expiry): Step[] {
  const step = (action: string, target: string, detail: string) => ({ action, target, detail, reversible: false })
  const steps = states.flatMap(({ timeline, closed, floorZxid }) => {
    const entries = expired.filter((entry) => entry.timeline === timeline)
    const logs = entries.filter((entry) => 'last' in entry).length
    const counts = `${plural(entries.length - logs, 'snapshot')} and ${plural(logs, 'log')}`
    const scope = closed
      ? 'the whole timeline ended before the window'
      : `the points from snapshot ${hex64(floorZxid)} on remain`
    return entries.length === 0 ? [] : [step('delete', `timeline ${timeline}`, `${counts}; ${scope}`)]
  })
  for (const { timeline } of retiring) {
    steps.unshift(
      step(
        'retire',
        `timeline ${timeline}`,
        `${timelinesText(catalog, [timeline])} no longer counts as "latest", and expires once it has been inactive for the window`,
      ),
    )
  }

  const expiredKeys = new Set(expired.map(({ key }) => key))
  const leftovers = data.filter(({ key }) => !expiredKeys.has(key)).length
  if (leftovers > 0) steps.push(step('delete', 'unused objects', `${plural(leftovers, 'object')} of interrupted runs`))
  if (metadata.length > 0) steps.push(step('delete', 'metadata', `${plural(metadata.length, 'superseded document')}`))
  return steps
}

function lossOf({ states, expired, data }: Expiry): Loss {
  const bytes = data.reduce((sum, { size }) => sum + size, 0)
  const expiredLogs = expired.filter((entry) => 'last' in entry)
  const spans = states
    .flatMap(({ timeline }) => union(expiredLogs.filter((log) => log.timeline === timeline).map(spanOf)))
    .sort((a, b) => ascending(a.fromZxid, b.fromZxid))
  if (spans.length === 0) return { ...LOSES_NOTHING, bytes }

  const lastZxid = spans.map(({ toZxid }) => toZxid).reduce(maxOf)
  return { ...LOSES_NOTHING, txns: countTransactions(spans), firstZxid: spans[0]!.fromZxid, lastZxid, bytes }
}

function undoText(steps: readonly Step[], retiring: readonly Succession[]): string {
  const deletes = steps.some(({ action }) => action === 'delete')
  const text = deletes ? 'Deleted objects cannot be recovered.' : 'No backup is deleted.'
  return retiring.length > 0 ? `A retired timeline is live again once a backup extends it. ${text}` : text
}

async function applyExpiry(catalog: Catalog, expiry: Expiry, options: TaskContext): Promise<Check[]> {
  const { store } = catalog.repository
  const { nowMs, statuses, retiring, data, metadata } = expiry
  const remove = (keys: readonly string[]) =>
    mapConcurrent(keys, PARALLEL_DELETES, (key) => {
      options.signal.throwIfAborted()
      return store.delete(key)
    })
  const manifest = expiryManifest(catalog, expiry)
  const publish = () => catalog.commit('expire', manifest)

  const keys = data.map(({ key }) => key)
  await store.discardIncomplete(nowMs - ORPHAN_GRACE_MS)
  await publish().catch(async (error) => {
    // On a full disk, space has to be freed first. The objects are missing until the manifest has been written.
    if (!isDiskFull(error)) throw error
    await remove(keys)
    await publish()
  })
  // Health checks read only the statuses.
  if (retiring.length > 0 && statuses[0] !== undefined) {
    const { key: _, confirmedMs, ...newest } = statuses[0]
    await writeStatus(catalog.repository, timestampedName(), {
      ...newest,
      confirmedMs: confirmedMs + 1,
      live: liveTimelines(catalog),
    })
  }
  try {
    await remove(keys)
    await remove(metadata.filter((key) => catalog.isReplaced(key)))
    await remove(metadata.filter((key) => !catalog.isReplaced(key)))
  } catch (error) {
    throw error instanceof ZkopsError && !options.signal.aborted ? partialExpiryError(error) : error
  }
  return [await checkKept(catalog)]
}

/** The new manifest takes over the metadata of the deleted ones. */
function expiryManifest(catalog: Catalog, { states, retiring }: Policy): Partial<Manifest> {
  const manifests = [...catalog.manifests.values()]
  const links = catalog.timelines.flatMap(({ id }) => catalog.content(id).links)
  const retired = [...new Set(manifests.flatMap((manifest) => manifest.retired))]
  const { positions, successions, replays } = catalog.facts
  const isClosed = (timeline: number): boolean => stateOf(states, timeline).closed
  return {
    states,
    links,
    retired,
    positions: positions
      .filter(({ timeline }) => !isClosed(timeline))
      .sort((a, b) => ascending(a.zxid, b.zxid))
      .slice(-MAX_POSITIONS),
    successions: [...successions, ...retiring],
    replays: replays.filter(
      ({ timeline, toZxid }) => !isClosed(timeline) && toZxid >= stateOf(states, timeline).floorZxid,
    ),
    rollbacks: [...new Map(catalog.rollbacks().map((rollback) => [JSON.stringify(rollback), rollback])).values()],
  }
}

function partialExpiryError(error: ZkopsError): ZkopsError {
  const message = `the old points have expired and are no longer restorable, but their space was not freed: ${error.message}`
  return new ZkopsError('stopped.output', message, {
    cause: error,
    hint: 'Allow the deletion (in S3: s3:DeleteObject, and no retention on the objects), then run the command again.',
  })
}

async function checkKept(catalog: Catalog): Promise<Check> {
  const planned = new Set(catalog.objects().map(({ key }) => key))
  const present = new Set((await listAll(catalog.repository.store, 'timelines/')).map(({ key }) => key))
  const objects = (await new Catalog(catalog.repository).refresh()).objects().filter(({ key }) => planned.has(key))
  const missing = objects.find(({ key }) => !present.has(key))
  const detail = missing
    ? `${missing.key} is missing; run "zkops backup verify"`
    : `the ${plural(objects.length, 'remaining object')} exist; their content was ${LIMITS.notChecked}`
  return { check: 'the window', ok: missing === undefined, detail }
}
