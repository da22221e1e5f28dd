/*
 * The documents of a repository, as docs/formats.md describes them. Each is one line of JSON with a format version and
 * the SHA-256 of its other fields. Fields whose names end in `zxid` hold hexadecimal strings.
 */

import { createHash } from 'node:crypto'
import { bigintAsHex } from '../support/bigint.ts'
import { attempt, ZkopsError } from '../support/errors.ts'
import { isRecord } from '../support/is-record.ts'
import { sha256 } from '../support/sha256.ts'
import { getBytes, type ObjectStore } from './store/object-store.ts'

/** Version 2 adds data objects that are compressed with zstd. Those of version 1 are compressed with gzip. */
const FORMAT_VERSION = 2
const MAX_DOCUMENT_BYTES = 64 << 20

export interface RepositoryDocument {
  readonly id: string
  readonly createdMs: number
  /** Empty if the repository is not encrypted. */
  readonly recipients: readonly string[]
}

/** Identifies a transaction without revealing its content. Equal marks in two directories imply a common history. */
export interface Mark {
  readonly zxid: bigint
  readonly timeMs: number
  /** A short hash of the tree digest after the transaction, if it has one. */
  readonly tree?: string
  /** A short hash of the record. Marks from the stats of a snapshot, and those of earlier releases, have none. */
  readonly hash?: string
}

export interface TimelineDocument {
  readonly id: number
  readonly createdMs: number
  readonly parent: number | null
  /** The last transaction that this timeline is known to share with its parent. */
  readonly forkZxid: bigint | null
  /** Every member on this timeline has accepted at least this epoch. Null if the restore did not raise the epoch. */
  readonly minEpoch: number | null
  /** The id of the restore that started this timeline. */
  readonly restore: string | null
  /** The zxid of the snapshot that this restore or edit wrote. Timelines of earlier releases have none. */
  readonly startZxid?: bigint
  /** Why the timeline was created. Absent in timelines of earlier releases. */
  readonly reason?: 'first' | 'restore' | 'diverged' | 'unproven'
}

export interface StoredObject {
  readonly timeline: number
  readonly key: string
  /** The size and hash refer to the stored bytes, so they can be checked without a decryption key. */
  readonly size: number
  readonly sha256: string
  readonly rawBytes: number
  /** The size of the largest record or znode. */
  readonly largest: number
  /** Set by zkops releases that compare the content with the timeline before storing it, and so never mix branches. */
  readonly compared?: true
}

/** Consecutive transactions of one epoch. */
export interface LogEntry extends StoredObject {
  readonly first: Mark
  readonly last: Mark
  readonly minMs: number
  readonly maxMs: number
  /** True if a standalone server logged the transactions, so no leader can discard them. */
  readonly committed: boolean
}

export interface SnapshotEntry extends StoredObject {
  /** The zxid in the file name, at which the server began to write the snapshot. */
  readonly zxid: bigint
  /** The last transaction that the snapshot may contain. */
  readonly endZxid: bigint
  /** Whether the snapshot equals the tree at `endZxid` without replaying any log. */
  readonly exact: boolean
  /** The latest timestamp in any znode's stat. */
  readonly timeMs: number
  /** When the file was written. Deletions leave no timestamp, so this bounds the time of the last transaction. */
  readonly writtenMs: number
  readonly znodes: number
  readonly tree: string
  /** The highest zxid in its stats for each of the latest epochs. These transactions are committed. */
  readonly applied: readonly { readonly zxid: bigint }[]
  /** Marks for the creation of its oldest znodes and for its latest change. */
  readonly marks: readonly Mark[]
  /** A hash of the size and the checksums of the member's file, which identifies its content. */
  readonly seal?: string
  /** If several snapshots have the same zxid, the one with the highest revision is used. */
  readonly revision?: number
  /** No stored log is known to be on the snapshot's branch, so only the snapshot's own zxid can be restored. */
  readonly detached?: boolean
}

export function isLogEntry(entry: LogEntry | SnapshotEntry): entry is LogEntry {
  return 'last' in entry
}

/** The latest timestamp in a log, or in the stats of a snapshot. */
export function lastTimeOf(entry: LogEntry | SnapshotEntry): number {
  return isLogEntry(entry) ? entry.maxMs : entry.timeMs
}

export function lastZxidOf(entry: LogEntry | SnapshotEntry): bigint {
  return isLogEntry(entry) ? entry.last.zxid : entry.zxid
}

/** A rollback in data written by an earlier release: objects from `timeMs` on belong to a new branch. */
export interface Rollback {
  readonly timeline: number
  readonly timeMs: number
}

/** The leader of `epoch` continued from `afterZxid`, and discarded all proposals in between. */
export interface EpochLink {
  readonly timeline: number
  readonly epoch: number
  readonly afterZxid: bigint
  /** False if the link is inferred from a member that has joined the epoch but logged nothing in it. */
  readonly firm: boolean
  /** A time at which the epoch already existed, according to the clock of the writer or of the member. */
  readonly seenMs?: number
}

/** Monotonically increasing values. Timeline 0 holds the epochs that restores have used. */
export interface TimelineState {
  readonly timeline: number
  readonly acceptedEpoch: number
  /** Snapshots and logs that end before this zxid are expired. */
  readonly floorZxid: bigint
  /** The whole timeline is expired. */
  readonly closed: boolean
  /** The operator has given up the undecided writes up to this zxid. */
  readonly retiredZxid?: bigint
}

/** The position that a member had reached when it was backed up. */
export interface Position {
  readonly timeline: number
  /** The host and directory. A manifest omits it if it is the manifest's own `source`. */
  readonly source: string
  /** The member's myid, and the number of voters in its configuration. */
  readonly id?: number | undefined
  readonly voters?: number | undefined
  /** The member's host and those in its server list, as far as they are known and lasting. */
  readonly hosts?: readonly string[] | undefined
  /** The epoch that the member had joined. */
  readonly epoch: number
  readonly zxid: bigint
  /** The time and hash of the record at `zxid`. Absent if the member had that transaction only in a snapshot. */
  readonly timeMs?: number | undefined
  readonly hash?: string | undefined
  /** The member had new transactions although the timeline was already ahead of it. */
  readonly behind?: true | undefined
}

/** Records that timeline `by` supersedes `timeline`. The record is valid until `timeline` grows beyond `zxid`. */
export interface Succession {
  readonly timeline: number
  /** Zero revokes the succession. */
  readonly zxid: bigint
  /** Zero if the operator retired the timeline. */
  readonly by: number
  /** The member that moved from `timeline` to `by`. */
  readonly source?: string
}

/** The successor of a timeline that the operator has retired. */
export const RETIRED = 0

/** The result of a replay from the snapshot at `fromZxid`. */
export interface ReplayMark {
  readonly timeline: number
  readonly fromZxid: bigint
  /** The last transaction that was applied. If the replay failed, it is the first one whose digest differs. */
  readonly toZxid: bigint
  readonly failed?: true
}

/** The content of a repository is the union of its manifests, so writers need no lock. */
export interface Manifest {
  readonly snapshots: readonly SnapshotEntry[]
  readonly logs: readonly LogEntry[]
  readonly links: readonly EpochLink[]
  readonly states: readonly TimelineState[]
  readonly rollbacks?: readonly Rollback[]
  readonly positions?: readonly Position[]
  readonly successions?: readonly Succession[]
  readonly replays?: readonly ReplayMark[]
  /** Keys of lost objects whose content has been stored again. */
  readonly retired: readonly string[]
  /** Manifests whose content this one includes, and that readers may skip. */
  readonly replaces: readonly string[]
}

export const EMPTY_MANIFEST: Manifest = { snapshots: [], logs: [], links: [], states: [], retired: [], replaces: [] }

export const DATA_KEY = /^timelines\/\d+\/(logs\/log|snapshots\/snapshot)\.[0-9a-f]+\.[0-9a-f]+\.(gz|zst)(\.age)?$/

export const isZstd = ({ key }: StoredObject): boolean => key.includes('.zst')

/**
 * Only a manifest that lists a zstd object has version 2. Every command reads the manifests before it acts, so the
 * first such manifest stops the earlier releases, and no stored document has to be replaced.
 */
function versionOf({ snapshots = [], logs = [] }: Partial<Manifest>): number {
  return snapshots.some(isZstd) || logs.some(isZstd) ? FORMAT_VERSION : 1
}

export function encodeDocument(document: object): Buffer {
  const body = JSON.stringify({ version: versionOf(document), ...document }, bigintAsHex)
  // The checksum of the body is inserted before its closing brace.
  return Buffer.from(`${body.slice(0, -1)},"sha256":"${sha256(body)}"}\n`)
}

/** The `skipped` bytes are verified, but not parsed. Throws `input.repository-version` and `input.damaged-object`. */
export function decodeDocument<T>(bytes: Buffer, file: string, skipped = { start: 0, end: 0 }): T {
  const text = bytes.toString('utf8', 0, skipped.start) + bytes.toString('utf8', skipped.end)
  const value = attempt(() => parse(text))
  if (!isRecord(value)) throw damagedObject(file, 'invalid JSON')
  if (typeof value.version === 'number' && value.version > FORMAT_VERSION) {
    const message = `${file} has format version ${value.version}, but this release reads only up to version ${FORMAT_VERSION}`
    throw new ZkopsError('input.repository-version', message, { file, hint: 'Upgrade zkops.' })
  }

  const checksumSuffix = `,"sha256":"${value.sha256}"}\n`
  const checksum = createHash('sha256').update(bytes.subarray(0, -checksumSuffix.length)).update('}').digest('hex')
  if (!text.endsWith(checksumSuffix) || checksum !== value.sha256) {
    throw damagedObject(file, 'SHA-256 mismatch')
  }
  return value as T
}

export type Decode<T> = (bytes: Buffer, file: string) => T

/** Returns undefined if the key does not exist. Throws as `decodeDocument` does. */
export async function readDocument<T>(
  store: ObjectStore,
  key: string,
  decode: Decode<T> = decodeDocument,
): Promise<T | undefined> {
  const bytes = await getBytes(store, key, MAX_DOCUMENT_BYTES)
  return bytes === undefined ? undefined : decode(bytes, `${store.location}/${key}`)
}

function parse(text: string): unknown {
  const value: unknown = JSON.parse(text)
  if (typeof value === 'object') reviveZxids(value as Record<string, unknown>)
  return value
}

/** A reviver would make JSON.parse several times slower. */
function reviveZxids(record: Record<string, unknown> | null): void {
  if (Array.isArray(record)) {
    for (const item of record) if (typeof item === 'object') reviveZxids(item)
    return
  }
  for (const key in record) {
    const value = record[key]
    if (typeof value === 'object') reviveZxids(value as Record<string, unknown>)
    else if (typeof value === 'string' && /zxid$/i.test(key)) record[key] = BigInt(value)
  }
}

export function damagedObject(file: string, why: string): ZkopsError {
  return new ZkopsError('input.damaged-object', `${file} is damaged: ${why}`, {
    file,
    hint: 'Run "zkops backup verify" to see which points are still restorable.',
  })
}

/** Short enough that the metadata of an encrypted repository does not reveal the digest. */
export function treeTag(digest: bigint): string {
  return sha256(BigInt.asUintN(64, digest).toString(16)).slice(0, 8)
}
