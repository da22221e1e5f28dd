/*
 * backup expire: raises the floor zxid of each timeline in a manifest, then deletes the objects below it. Readers and
 * archivers ignore everything below the floor, so an interrupted or concurrent expiry leaves no dangling reference.
 */

import { join } from 'node:path'
import { Catalog } from '../../backup/catalog.ts'
import { withRepository } from '../../backup/repository.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import { readStatuses } from '../../backup/status.ts'
import { listAll, type ObjectEntry } from '../../backup/store/object-store.ts'
import { isS3Url } from '../../backup/store/s3-location.ts'
import { undecidedWrites } from '../../backup/undecided-writes.ts'
import { outputRefusal } from '../../datadir/output-refusal.ts'
import {
  type Change,
  emptyPlan,
  makePlan,
  outputChange,
  type Refusal,
  refusal,
  refusedChange,
  refusedPreview,
  withNotes,
} from '../../support/change.ts'
import type { TaskContext } from '../../support/progress.ts'
import { applyExpiry } from './expire-apply.ts'
import { expiryNotes, lossOf, planSteps, undoText } from './expire-plan.ts'
import { selectDeletions } from './expire-selection.ts'
import { newStates, retirement } from './expire-states.ts'

const KIND = 'backup expire'

export interface ExpireOptions extends TaskContext {
  readonly repository: RepositoryOptions
  /** If undefined, nothing is deleted. */
  readonly keepForMs: number | undefined
  /** A timeline to retire because the ensemble is not using it, or the only live one to retire its undecided writes. */
  readonly retireTimeline?: number | undefined
}

/** Plans the expiry, and passes it to `use`. Throws `usage`, `input.*` and the errors of the store. */
export async function withExpiry<T>(options: ExpireOptions, use: (change: Change) => Promise<T>): Promise<T> {
  return withRepository(backupSettings(options.repository), options, async (repository) => {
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
  const retiredWrites = undecidedWrites(catalog).filter(({ timeline }) => timeline === options.retireTimeline)
  const retiring = retiredWrites.length > 0 ? [] : retirement(catalog, options.retireTimeline)
  const request = { statuses, cutoffMs, retiring, retiredWrites }
  const { states, findings } = await newStates(catalog, request, options.signal)
  const policy = { ...request, nowMs, states }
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

  const refused = writeRefusal(store.location, steps.length > 0)
  if (refused !== null) return refusedPreview(plan, refused, findings)

  const notes = expiryNotes(expiry, store.location, options.keepForMs)
  return outputChange(withNotes(plan, notes), findings, () => applyExpiry(catalog, expiry, options))
}

/** An expiry is the remedy for a full repository, so an empty file is assumed to check only the write permission. */
function writeRefusal(location: string, hasChanges: boolean): Refusal | null {
  const probeFiles = hasChanges && !isS3Url(location) ? [{ path: join(location, 'expiry'), bytes: 0 }] : []
  return outputRefusal(probeFiles, Number.POSITIVE_INFINITY, true)
}
