/* Builds the tree at a point in time from a repository, ready to be written. */
import type { Catalog } from '../../backup/catalog.ts'
import { type FetchedPointInTime, fetchPointInTime, type PointInTimeRequest } from '../../backup/fetch.ts'
import { encodeDocument } from '../../backup/format.ts'
import { randomId } from '../../backup/repository.ts'
import type { RestoreMarker } from '../../backup/restore-marker.ts'
import { MARKER_NAME } from '../../datadir/resolve/stores.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type DraftOptions, draftTree, type TreeDraft } from '../snapshot/build/draft.ts'
import { findMixture } from './legacy-mixture.ts'

export type RestoredTreeOptions = PointInTimeRequest &
  Pick<DraftOptions, 'output' | 'sessions' | 'zookeeper' | 'acceptLoss' | 'allTheSame'>

export interface RestoredTree {
  /** The tree reads its values from these files, so they must stay until it is written. */
  readonly fetched: FetchedPointInTime
  readonly draft: TreeDraft
}

/**
 * If the digests differ, falls back to a snapshot taken at that exact point, or to the previous snapshot. Throws as
 * `fetchPointInTime` does.
 */
export async function restoredTree(catalog: Catalog, options: RestoredTreeOptions): Promise<RestoredTree> {
  const first = await attempt(catalog, options)
  const { base, timeline, zxid, history } = first.fetched
  if (first.draft.refused?.code !== 'refused.digest') return first
  const hasExactSnapshot = history.snapshots.some(
    (snapshot) => snapshot.exact && snapshot.endZxid === zxid && snapshot !== base.snapshot,
  )
  const suspect = (hasExactSnapshot ? history.between(zxid - 1n, zxid)[0]?.log : undefined) ?? base.snapshot
  if (suspect === null) return first

  const second = await attempt(catalog, { ...options, timeline, at: { zxid }, without: [suspect.key] }).catch(
    (error) => (error instanceof ZkopsError && !options.signal.aborted ? undefined : Promise.reject(error)),
  )
  if (second?.draft.refused !== null) {
    await second?.fetched.remove()
    return first
  }
  await first.fetched.remove()
  return { ...second, fetched: { ...second.fetched, text: first.fetched.text } }
}

async function attempt(catalog: Catalog, options: RestoredTreeOptions): Promise<RestoredTree> {
  let draft!: TreeDraft
  const fetched = await fetchPointInTime(catalog, {
    ...options,
    async readEarly({ directory: location, juteMaxbuffer, objects }, progress) {
      const logs = objects.some((object) => 'last' in object) ? [location] : []
      const input = { location, logs, juteMaxbuffer }
      draft = await draftTree({ ...options, ...input, until: {}, compression: 'none', progress })
    },
  })
  try {
    const timeMs = await findMixture(catalog.repository, { ...fetched, toZxid: fetched.zxid }, draft.proof, options)
    if (timeMs === undefined || !catalog.addRollback({ timeline: fetched.timeline, timeMs })) return { fetched, draft }
  } catch (error) {
    await fetched.remove()
    throw error
  }
  await fetched.remove()
  return attempt(catalog, options)
}

/** The file that shows a later backup where the restored data came from. */
export function markerFile(catalog: Catalog, timeline: number, zxid: bigint, acceptedEpoch: number | null) {
  const repository = catalog.repository.id
  const lastTimeline = catalog.timelines.length
  const marker: RestoreMarker = { id: randomId(), repository, timeline, zxid, lastTimeline, acceptedEpoch }
  return { name: MARKER_NAME, bytes: encodeDocument(marker) }
}
