/*
 * backup expire: raises the floor zxid of each timeline in a manifest, then deletes the objects below it. Readers and
 * archivers ignore everything below the floor, so an interrupted or concurrent expiry leaves no dangling reference.
 */

import { join } from 'node:path'
import { Catalog } from '../../backup/catalog.ts'
import type { Succession } from '../../backup/format.ts'
import { timelinesText } from '../../backup/live-timelines.ts'
import { withRepository } from '../../backup/repository.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import { countTransactions, spanOf, union } from '../../backup/spans.ts'
import { readStatuses } from '../../backup/status.ts'
import { listAll, type ObjectEntry } from '../../backup/store/object-store.ts'
import { isS3Url } from '../../backup/store/s3-location.ts'
import { outputRefusal } from '../../datadir/output-refusal.ts'
import { ascending, hex64, maxOf } from '../../support/bigint.ts'
import {
  type Change,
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
import { plural } from '../../support/plural.ts'
import type { TaskContext } from '../../support/progress.ts'
import { isoTime } from '../../support/time.ts'
import { applyExpiry } from './expire-apply.ts'
import { type Expiry, selectDeletions } from './expire-selection.ts'
import { newStates, retirement } from './expire-states.ts'

const KIND = 'backup expire'
const VERSIONS_NOTE = 'a versioned bucket frees the space only when a lifecycle rule deletes the noncurrent versions'

export interface ExpireOptions extends TaskContext {
  readonly repository: RepositoryOptions
  /** If undefined, nothing is deleted. */
  readonly keepForMs: number | undefined
  /** A timeline to retire because the ensemble is not using it. */
  readonly retireTimeline?: number | undefined
}

type Step = Pick<PlanStep, 'action' | 'target' | 'detail' | 'reversible'>

/** Plans the expiry, and passes it to `use`. Throws `usage`, `input.*` and the errors of the store. */
export async function withExpiry<T>(options: ExpireOptions, use: (change: Change) => Promise<T>): Promise<T> {
  return withRepository(await backupSettings(options.repository), options, async (repository) => {
    // List the objects before reading the manifests, so that no published object is mistaken for an orphan.
    const storedObjects = options.keepForMs === undefined ? [] : await listAll(repository.store, '')
    return use(await planExpiry(await new Catalog(repository).refresh(), storedObjects, options))
  })
}

async function planExpiry(
  catalog: Catalog,
  storedObjects: readonly ObjectEntry[],
  options: ExpireOptions,
): Promise<Change> {
  const { store } = catalog.repository
  const nowMs = Date.now()
  const cutoffMs = nowMs - (options.keepForMs ?? Number.POSITIVE_INFINITY)
  const base = { repository: store.location, keepForMs: options.keepForMs ?? null }
  const [, manifestDamage] = [...catalog.damaged].find(([key]) => key.startsWith('manifests/')) ?? []
  if (manifestDamage !== undefined) {
    const why = `${manifestDamage.message}, so the objects that it lists are unknown. Run "zkops backup verify"`
    return refusedChange(emptyPlan(KIND, base), refusal('damaged', why))
  }

  const statuses = await readStatuses(catalog.repository, Number.POSITIVE_INFINITY)
  const retiring = retirement(catalog, options.retireTimeline)
  const { states, findings } = await newStates(catalog, { statuses, cutoffMs, retiring }, options.signal)
  const policy = { nowMs, cutoffMs, states, statuses, retiring }
  const expiry = { ...policy, ...selectDeletions(catalog, storedObjects, policy) }
  const steps = planSteps(catalog, expiry)
  const plan = makePlan({
    kind: KIND,
    base: {
      ...base,
      // Timeline 0 only records the epochs that restores have used, so the plan omits it.
      timelines: states
        .filter(({ timeline }) => timeline > 0)
        .map(({ timeline, floorZxid, closed }) => ({ timeline, floorZxid, closed })),
    },
    steps,
    loses: lossOf(expiry),
    undo: undoText(steps, retiring),
  })

  const retentionNote =
    options.keepForMs === undefined
      ? 'every point stays restorable'
      : `every restorable point from ${isoTime(Math.max(0, cutoffMs))} on stays restorable, and so does the latest backup`
  // An expiry is the remedy for a full repository, so an empty file is assumed to check only the write permission.
  const changesLocalRepository = steps.length > 0 && !isS3Url(store.location)
  const probeFiles = changesLocalRepository ? [{ path: join(store.location, 'expiry'), bytes: 0 }] : []
  const refused = outputRefusal(probeFiles, Number.POSITIVE_INFINITY, true)
  if (refused !== null) return refusedPreview(plan, refused, findings)

  const notes = isS3Url(store.location) && expiry.data.length > 0 ? [retentionNote, VERSIONS_NOTE] : [retentionNote]
  return outputChange(withNotes(plan, notes), findings, () => applyExpiry(catalog, expiry, options))
}

function planSteps(catalog: Catalog, { states, retiring, expired, data, metadata }: Expiry): Step[] {
  const step = (action: string, target: string, detail: string) => ({ action, target, detail, reversible: false })
  const steps = states.flatMap(({ timeline, closed, floorZxid }) => {
    const entries = expired.filter((entry) => entry.timeline === timeline)
    // Only log entries have a `last` record.
    const logCount = entries.filter((entry) => 'last' in entry).length
    const counts = `${plural(entries.length - logCount, 'snapshot')} and ${plural(logCount, 'log')}`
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
  const leftoverCount = data.filter(({ key }) => !expiredKeys.has(key)).length
  if (leftoverCount > 0) {
    steps.push(step('delete', 'unused objects', `${plural(leftoverCount, 'object')} of interrupted runs`))
  }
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
  const hasDeletions = steps.some(({ action }) => action === 'delete')
  const text = hasDeletions ? 'Deleted objects cannot be recovered.' : 'No backup is deleted.'
  return retiring.length > 0 ? `A retired timeline is live again once a backup extends it. ${text}` : text
}
