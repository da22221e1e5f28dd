/*
 * Data versions that applications use as state. No request sets a version, but each write adds 1 to it, so a version
 * is raised by writing the value repeatedly. It can never be lowered.
 */

import { dataToBase64, type Edit, type ExpectedState } from './edits.ts'
import { type Content, sameData } from './model.ts'
import { record, type Tally, tally } from './tally.ts'
import type { VersionRequirement } from './version-requirement.ts'

/** The maximum number of repeated writes that one change sends. */
export const MAX_VERSION_WRITES = 1_000_000

/** The limits of one multi: the number of writes, and the approximate size. */
const MULTI_WRITES = 500
const MULTI_BYTES = 64 * 1024

const VERSION_NUMBER = /^\d{1,9}$/
const REPLICA_VERSION = /\/replicas\/[^/]+\/metadata_version$/

export interface VersionGap {
  readonly path: string
  readonly use: VersionRequirement
  /** The version that the znode has after the change, unless it is raised. */
  readonly version: number
  readonly wanted: number
}

interface VersionedZnode {
  readonly use: VersionRequirement
  /** The state before the `set` step. */
  readonly seen: ExpectedState
  /** The value before the `set` step. */
  readonly current: Uint8Array | null
  /** The value that the znode is to have. */
  readonly data: Uint8Array | null
  /** The data version in the source, or undefined if the source does not record it. */
  readonly saved: number | undefined
  /** The highest version that a restored replica has stored. */
  replicaVersion?: number
}

export class VersionPlan {
  /** The znodes that are written until their version reaches `wanted`. */
  readonly restored: VersionGap[] = []
  /** Versions that cannot be restored. */
  readonly wrong: Tally<VersionGap> = tally()
  /** The paths whose wanted version neither the source nor a replica records. */
  readonly unknown: Tally<string> = tally()
  /** The number of writes that are planned for `restored`. */
  writes = 0
  private readonly pending = new Map<string, VersionedZnode>()

  /** Registers a znode. If its value changes, that write is planned here too. */
  add(path: string, versioned: VersionedZnode): void {
    this.pending.set(path, versioned)
  }

  /**
   * Notes the table version in a ClickHouse replica's `metadata_version` znode, and ignores all other znodes. That
   * version is used if the source lacks the version of the table itself.
   */
  observe(path: string, data: Content['data'] | undefined): void {
    if (this.pending.size === 0 || !data || !REPLICA_VERSION.test(path)) return
    const table = this.pending.get(path.replace(REPLICA_VERSION, '/metadata'))
    const text = Buffer.from(data).toString()
    if (table !== undefined && VERSION_NUMBER.test(text)) {
      table.replicaVersion = Math.max(table.replicaVersion ?? 0, Number(text))
    }
  }

  /** The writes for the znodes that were added since the last call. */
  *takeEdits(): Generator<Edit> {
    for (const [path, znode] of this.pending) {
      const finalVersion = this.planVersion(path, znode)
      yield* writesUpTo(finalVersion, path, znode)
    }
    this.pending.clear()
  }

  /** Returns the version that the znode will have, and records whether that is the wanted one. */
  private planVersion(path: string, { use, seen, current, data, saved, replicaVersion }: VersionedZnode): number {
    // This is the version without repeated writes: a changed value is written once in any case.
    const version = seen.version + (sameData(current, data) ? 0 : 1)
    const wanted = saved ?? replicaVersion
    if (wanted === undefined) {
      record(this.unknown, path)
      return version
    }

    const isTooHigh = wanted < version && use.isExact
    const needsTooManyWrites = wanted >= version && this.writes + wanted - version > MAX_VERSION_WRITES
    if (isTooHigh || needsTooManyWrites) {
      record(this.wrong, { path, use, version, wanted })
      return version
    }
    // The znode already has the wanted version, or a higher one that the application accepts.
    if (wanted < version || wanted <= seen.version) return version

    this.restored.push({ path, use, version, wanted })
    this.writes += wanted - seen.version
    return wanted
  }
}

/** The edits that raise a znode's version to `finalVersion`. Each fits into one multi. */
function* writesUpTo(finalVersion: number, path: string, { seen, current, data }: VersionedZnode): Generator<Edit> {
  const bytes = Buffer.byteLength(path) + Math.max(current?.length ?? 0, data?.length ?? 0)
  const maxWrites = Math.max(1, Math.min(MULTI_WRITES, Math.floor(MULTI_BYTES / bytes)))
  for (let startVersion = seen.version; startVersion < finalVersion; startVersion += maxWrites) {
    const times = Math.min(maxWrites, finalVersion - startVersion)
    // Only the last edit changes the value, because an undo takes the old value from the last entry.
    const isInterim = startVersion + times < finalVersion
    const value = dataToBase64(isInterim ? current : data)
    yield { op: 'set', path, data: value, seen: { ...seen, version: startVersion }, times, isInterim }
  }
}
