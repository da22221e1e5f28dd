/* Selects the objects and documents that an expiry deletes. */

import type { Catalog } from '../../backup/catalog.ts'
import {
  DATA_KEY,
  type LogEntry,
  lastZxidOf,
  type SnapshotEntry,
  type Succession,
  type TimelineState,
} from '../../backup/format.ts'
import { ORPHAN_GRACE_MS } from '../../backup/retention.ts'
import type { BackupStatus } from '../../backup/status.ts'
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
  const { nowMs, cutoffMs, states, statuses } = policy
  const isExpired = (entry: Entry): boolean => {
    const { closed, floorZxid } = stateOf(states, entry.timeline)
    return closed || lastZxidOf(entry) < floorZxid
  }
  const catalogEntries = catalog.objects()
  const expired = catalogEntries.filter(isExpired)
  const keptKeys = new Set(catalogEntries.filter((entry) => !isExpired(entry)).map(({ key }) => key))

  const manifestEntries = (key: string): Entry[] => [
    ...catalog.manifests.get(key)!.snapshots,
    ...catalog.manifests.get(key)!.logs,
  ]
  const referencedKeys = new Set([...catalog.manifests.keys()].flatMap(manifestEntries).map(({ key }) => key))
  const deletedObjects = storedObjects.filter(({ key, modifiedMs }) => {
    if (!DATA_KEY.test(key) || keptKeys.has(key)) return false
    // An object that no manifest lists may belong to a running backup, so it is deleted only after a grace period.
    return referencedKeys.has(key) || modifiedMs < nowMs - ORPHAN_GRACE_MS
  })

  const isObsoleteManifest = (key: string): boolean =>
    catalog.manifests.has(key) && manifestEntries(key).every((entry) => !keptKeys.has(entry.key))
  const isNewestOfTimeline = (status: BackupStatus): boolean =>
    status === statuses.find(({ timeline }) => timeline === status.timeline)
  const oldStatuses = statuses.filter((status) => status.confirmedMs < cutoffMs && !isNewestOfTimeline(status))
  const storedKeys = storedObjects.map(({ key }) => key)
  const metadata = [
    ...storedKeys.filter((key) => catalog.isReplaced(key)),
    // Manifests without a kept entry are deleted only if this expiry also removes backup data.
    ...(deletedObjects.length + expired.length === 0 ? [] : storedKeys.filter(isObsoleteManifest)),
    ...oldStatuses.map(({ key }) => key),
  ]
  return { expired, data: deletedObjects, metadata }
}
