/* Applies an expiry: publishes its manifest, deletes the objects, and checks that the others remain. */

import { unretiredWrites } from '../../backup/abandoned-timelines.ts'
import { Catalog } from '../../backup/catalog.ts'
import type { Manifest } from '../../backup/format.ts'
import { liveTimelines } from '../../backup/live-timelines.ts'
import { ORPHAN_GRACE_MS } from '../../backup/retention.ts'
import { writeStatus } from '../../backup/status.ts'
import { listAll } from '../../backup/store/object-store.ts'
import { timestampedName } from '../../backup/unique-names.ts'
import { isDiskFull } from '../../datadir/disk-full.ts'
import { ascending } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { plural } from '../../support/plural.ts'
import { mapConcurrent } from '../../support/pool.ts'
import type { TaskContext } from '../../support/progress.ts'
import { type Expiry, type Policy, stateOf } from './expire-selection.ts'

const PARALLEL_DELETES = 16

/** Enough for the members of recent epochs. A limit is needed because host names may change with every job. */
const MAX_POSITIONS = 256

export async function applyExpiry(catalog: Catalog, expiry: Expiry, options: TaskContext): Promise<Check[]> {
  const { store } = catalog.repository
  const { nowMs, statuses, retiring, retiredWrites, data, metadata } = expiry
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
  // Health checks read only the statuses, so a copy of the newest one, dated 1 ms later, records the retirement.
  if (retiring.length + retiredWrites.length > 0 && statuses[0] !== undefined) {
    const { key: _, confirmedMs, ...newestStatus } = statuses[0]
    await writeStatus(catalog.repository, timestampedName(), {
      ...newestStatus,
      confirmedMs: confirmedMs + 1,
      live: liveTimelines(catalog),
      abandoned: unretiredWrites(catalog),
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
  const keptKeys = new Set(catalog.objects().map(({ key }) => key))
  const storedKeys = new Set((await listAll(catalog.repository.store, 'timelines/')).map(({ key }) => key))
  const objects = (await new Catalog(catalog.repository).refresh()).objects().filter(({ key }) => keptKeys.has(key))
  const missingObject = objects.find(({ key }) => !storedKeys.has(key))
  const detail = missingObject
    ? `${missingObject.key} is missing; run "zkops backup verify"`
    : `the ${plural(objects.length, 'remaining object')} exist; their content was not checked`
  return { check: 'retention window', ok: missingObject === undefined, detail, isNotable: true }
}
