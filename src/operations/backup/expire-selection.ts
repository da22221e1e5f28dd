/* Selects the objects and documents that an expiry deletes. */

import type { Catalog } from '../../backup/catalog.ts'
import {
  DATA_KEY,
  type LogEntry,
  lastZxidOf,
  type Manifest,
  type SnapshotEntry,
  type Succession,
  type TimelineState,
} from '../../backup/format.ts'
import { ORPHAN_GRACE_MS } from '../../backup/retention.ts'
import type { AbandonedTimeline, BackupStatus } from '../../backup/status.ts'
import type { ObjectEntry } from '../../backup/store/object-store.ts'

type Entry = LogEntry | SnapshotEntry

export interface Policy {
  readonly nowMs: number
  /** The start of the retention window. */
  readonly cutoffMs: number
  /** The state of each timeline after the expiry. */
  readonly states: readonly TimelineState[]
  /** Newest first. */
  readonly statuses: readonly (BackupStatus & { readonly key: string })[]
  readonly retiring: readonly Succession[]
  /** The undecided writes that the operator gives up. */
  readonly retiredWrites: readonly AbandonedTimeline[]
}

interface Deletions {
  readonly expired: readonly Entry[]
  /** The stored objects that have expired, or that interrupted runs have left. */
  readonly data: readonly ObjectEntry[]
  /** The keys of superseded manifests and statuses. */
  readonly metadata: readonly string[]
}

export type Expiry = Policy & Deletions

export function stateOf(states: readonly TimelineState[], id: number): TimelineState {
  return states.find(({ timeline }) => timeline === id)!
}

export function selectDeletions(catalog: Catalog, storedObjects: readonly ObjectEntry[], policy: Policy): Deletions {
  const { nowMs, states } = policy
  const isExpired = (entry: Entry): boolean => {
    const { closed, floorZxid } = stateOf(states, entry.timeline)
    return closed || lastZxidOf(entry) < floorZxid
  }
  const catalogEntries = catalog.objects()
  const expired = catalogEntries.filter(isExpired)
  const keptKeys = new Set(catalogEntries.filter((entry) => !isExpired(entry)).map(({ key }) => key))

  const data = unusedObjects(catalog, storedObjects, keptKeys, nowMs)

  const storedKeys = storedObjects.map(({ key }) => key)
  const replacedManifests = storedKeys.filter((key) => catalog.isReplaced(key))
  const removesData = data.length > 0 || expired.length > 0
  const emptiedManifests = removesData ? storedKeys.filter((key) => isEmptiedManifest(catalog, key, keptKeys)) : []
  return { expired, data, metadata: [...replacedManifests, ...emptiedManifests, ...oldStatusKeys(policy)] }
}

const entriesOf = ({ snapshots, logs }: Manifest): Entry[] => [...snapshots, ...logs]

function unusedObjects(
  catalog: Catalog,
  storedObjects: readonly ObjectEntry[],
  keptKeys: ReadonlySet<string>,
  nowMs: number,
): ObjectEntry[] {
  const referencedKeys = new Set([...catalog.manifests.values()].flatMap(entriesOf).map(({ key }) => key))
  return storedObjects.filter(({ key, modifiedMs }) => {
    if (!DATA_KEY.test(key) || keptKeys.has(key)) return false
    // An object that no manifest lists may belong to a running backup, so it is deleted only after a grace period.
    return referencedKeys.has(key) || modifiedMs < nowMs - ORPHAN_GRACE_MS
  })
}

/** Whether the key is that of a manifest none of whose objects is kept. */
function isEmptiedManifest(catalog: Catalog, key: string, keptKeys: ReadonlySet<string>): boolean {
  const manifest = catalog.manifests.get(key)
  return manifest !== undefined && entriesOf(manifest).every((entry) => !keptKeys.has(entry.key))
}

/** The statuses from before the retention window, except for the newest of each timeline. */
function oldStatusKeys({ statuses, cutoffMs }: Policy): string[] {
  const isNewestOfTimeline = (status: BackupStatus): boolean =>
    status === statuses.find(({ timeline }) => timeline === status.timeline)
  const oldStatuses = statuses.filter((status) => status.confirmedMs < cutoffMs && !isNewestOfTimeline(status))
  return oldStatuses.map(({ key }) => key)
}
