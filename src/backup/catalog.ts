/* The content of a repository according to its manifests. Loading it needs no decryption key. */
import { epochOf } from '../formats/zxid.ts'
import { maxOf } from '../support/bigint.ts'
import { isCode, type ZkopsError } from '../support/errors.ts'
import { getOrInsert } from '../support/group.ts'
import { limitHeapGrowth } from '../support/heap-growth.ts'
import { mapConcurrent } from '../support/pool.ts'
import { distinct } from './entry-order.ts'
import { type Facts, mergeFacts } from './facts.ts'
import {
  DATA_KEY,
  type Decode,
  damagedObject,
  EMPTY_MANIFEST,
  encodeDocument,
  type LogEntry,
  lastZxidOf,
  type Manifest,
  type Rollback,
  readDocument,
  type SnapshotEntry,
  type TimelineDocument,
  type TimelineState,
} from './format.ts'
import { type History, type HistoryOptions, historyOf } from './history.ts'
import { type Branch, branchesOf } from './legacy/branches.ts'
import { linkKey, type TimelineContent } from './links.ts'
import { ManifestKeys } from './manifest-keys.ts'
import { isPacked, LogPacker } from './packed-logs.ts'
import { type Repository, timestampedName } from './repository.ts'
import { keysOf } from './store/object-store.ts'

const PARALLEL_READS = 16
const MAX_LISTINGS = 8
/** The clock skew that a quick refresh tolerates in the timestamps of other writers' manifest names. */
const RECENT_MS = 120_000
const MANY_MANIFESTS = 1024
const MANIFEST_KEY = /^manifests\/\w+-\w+\.(create|archive|index|expire|restore)\.json$/

export type ManifestKind = 'create' | 'archive' | 'index' | 'expire' | 'restore'

export const timelineKey = (id: number): string => `timelines/${id}/timeline.json`

export class Catalog {
  readonly repository: Repository
  /** The manifests that were read or written, except those replaced by an index. */
  readonly manifests = new Map<string, Manifest>()
  /** Documents that cannot be read, by key. */
  readonly damaged = new Map<string, ZkopsError>()
  /** In ascending order of their ids. */
  timelines: TimelineDocument[] = []
  readonly #keys = new ManifestKeys()
  readonly #foundRollbacks: Rollback[] = []
  readonly #contents = new Map<number, TimelineContent>()
  readonly #branches = new Map<number, readonly Branch[]>()
  readonly #condensed: boolean
  #facts: Facts | undefined
  #listedMs = 0

  /** A condensed catalog joins the adjacent logs of an index. It needs little memory, but cannot be restored from. */
  constructor(repository: Repository, condensed = false) {
    this.repository = repository
    this.#condensed = condensed
  }

  /**
   * Loads new manifests. A listing is not atomic, so it is repeated until no manifest appears or disappears. A quick
   * refresh lists only the manifests whose names have a timestamp since the previous refresh.
   */
  async refresh(isQuick = false): Promise<this> {
    const from = timestampedName(this.#listedMs - RECENT_MS)
    const to = timestampedName(Date.now() + RECENT_MS)
    const shared = isQuick ? [...from].findIndex((digit, i) => digit !== to[i]) : 0
    this.#listedMs = Date.now()
    const packer = this.#condensed ? undefined : new LogPacker()
    for (let round = 0; round < MAX_LISTINGS; round++) {
      const { unread, indexes } = await this.#listUnread(`manifests/${from.slice(0, shared)}`)
      if (unread === 0) break
      await mapConcurrent(indexes.sort(), PARALLEL_READS, (key) => this.#load(key, packer))
      await mapConcurrent(this.#keys.current(), PARALLEL_READS, (key) => this.#load(key))
    }
    await this.#loadTimelines()
    return this
  }

  /** Registers the keys of the manifests that have not been read. Returns their number, and the indexes among them. */
  async #listUnread(prefix: string): Promise<{ unread: number; indexes: string[] }> {
    const indexes: string[] = []
    let unread = 0
    for await (const keys of keysOf(this.repository.store, prefix)) {
      for (const key of keys) {
        if (!MANIFEST_KEY.test(key) || this.#isKnownKey(key)) continue
        unread++
        if (unread === MANY_MANIFESTS) limitHeapGrowth()
        if (key.endsWith('.index.json')) indexes.push(key)
        this.#keys.add(key)
      }
    }
    return { unread, indexes }
  }

  /** Publishes the objects and facts in a manifest, and returns its key. */
  async commit(kind: ManifestKind, content: Partial<Manifest>, source?: string): Promise<string> {
    const key = `manifests/${timestampedName()}.${kind}.json`
    const manifest = { ...EMPTY_MANIFEST, ...content }
    const { id, createdMs, recipients, isRootKnown } = this.repository
    // Each manifest includes a copy of repository.json, so that a lost one can be rebuilt.
    const repository = isRootKnown ? { id, createdMs, recipients } : undefined
    const positions = manifest.positions?.map((position) =>
      position.source === source ? { ...position, source: undefined } : position,
    )
    const document = { createdMs: Date.now(), source, ...manifest, positions, repository }
    await this.repository.store.put(key, encodeDocument(document))
    this.#keys.add(key)
    this.#add(key, manifest)
    return key
  }

  /** Whether an index includes this manifest. Known only for manifests that were listed or written. */
  isReplaced(key: string): boolean {
    return this.#keys.isReplaced(key)
  }

  state(timeline: number): TimelineState {
    let merged: TimelineState = { timeline, acceptedEpoch: 0, floorZxid: 0n, closed: false }
    for (const { states } of this.manifests.values()) {
      for (const { acceptedEpoch, floorZxid, closed } of states.filter((state) => state.timeline === timeline)) {
        merged = {
          timeline,
          acceptedEpoch: Math.max(merged.acceptedEpoch, acceptedEpoch),
          floorZxid: maxOf(merged.floorZxid, floorZxid),
          closed: merged.closed || closed,
        }
      }
    }
    return merged
  }

  /** The positions, successions and replay marks of all timelines. */
  get facts(): Facts {
    this.#facts ??= mergeFacts(this.manifests.values())
    return this.#facts
  }

  /** The objects and facts of a timeline that are neither expired nor retired. `except` is the key of a manifest. */
  content(timeline: number, except?: string): TimelineContent {
    if (except !== undefined) return this.#collect(timeline, this.manifests.get(except))
    return getOrInsert(this.#contents, timeline, () => this.#collect(timeline))
  }

  /** All live data objects. */
  objects(): (LogEntry | SnapshotEntry)[] {
    return this.timelines.flatMap(({ id }) => {
      const { snapshots, logs } = this.content(id)
      return [...snapshots, ...logs]
    })
  }

  /** Records in memory a rollback that a replay has revealed. Returns false if it is already known. */
  addRollback(found: Rollback): boolean {
    const isNew = !this.rollbacks().some(
      ({ timeline, timeMs }) => timeline === found.timeline && timeMs === found.timeMs,
    )
    if (isNew) this.#foundRollbacks.push(found)
    this.#branches.clear()
    return isNew
  }

  rollbacks(): Rollback[] {
    return [...this.#foundRollbacks, ...[...this.manifests.values()].flatMap(({ rollbacks = [] }) => rollbacks)]
  }

  /** The branches of a timeline, with the current one last. Most timelines have only one. */
  branches(timeline: number): readonly Branch[] {
    if (!this.#branches.has(timeline)) {
      const times = this.rollbacks().flatMap((rollback) => (rollback.timeline === timeline ? [rollback.timeMs] : []))
      this.#branches.set(timeline, branchesOf(this.content(timeline), times))
    }
    return this.#branches.get(timeline)!
  }

  /** The history of the current branch of a timeline. */
  history(timeline: number, options?: HistoryOptions): History {
    return historyOf(this.branches(timeline).at(-1)!.content, options)
  }

  /** The highest epoch that a member on the timeline has accepted or used. */
  highestEpoch(timeline: number): number {
    const { snapshots, logs } = this.content(timeline)
    const maxZxid = (zxid: bigint, entry: LogEntry | SnapshotEntry): bigint => maxOf(zxid, lastZxidOf(entry))
    const last = logs.reduce(maxZxid, snapshots.reduce(maxZxid, 0n))
    return Math.max(this.state(timeline).acceptedEpoch, Number(epochOf(last)))
  }

  #collect(timeline: number, except?: Manifest): TimelineContent {
    const { floorZxid, closed } = this.state(timeline)
    const manifests = closed ? [] : [...this.manifests.values()].filter((manifest) => manifest !== except)
    const retired = new Set(manifests.flatMap((manifest) => manifest.retired))
    const isOwn = (entry: { readonly timeline: number }): boolean => entry.timeline === timeline
    const live = <T extends LogEntry | SnapshotEntry>(lists: readonly (readonly T[])[]): T[] =>
      distinct(
        lists.filter((list) => list.some(isOwn)),
        (entry) => isOwn(entry) && lastZxidOf(entry) >= floorZxid && !(retired.size > 0 && retired.has(entry.key)),
      )
    const links = manifests.flatMap((manifest) => manifest.links).filter(isOwn)
    const snapshots = manifests.flatMap((manifest) => manifest.snapshots)
    return {
      floorZxid,
      // A snapshot is published again once a log continues it, and the last entry for a key takes precedence.
      snapshots: live([snapshots.filter(({ detached }) => detached), snapshots.filter(({ detached }) => !detached)]),
      positions: (except === undefined && !closed ? this.facts : mergeFacts(manifests)).positions.filter(isOwn),
      logs: live(manifests.map(({ logs }) => logs)),
      links: [...new Map(links.map((link) => [linkKey(link), link])).values()],
    }
  }

  #isKnownKey(key: string): boolean {
    return this.manifests.has(key) || this.isReplaced(key) || this.damaged.has(key)
  }

  async #load(key: string, packer?: LogPacker): Promise<void> {
    if (this.#isKnownKey(key)) return
    const manifest = await this.#read<Manifest & { readonly source: string }>(key, packer?.decode.bind(packer))
    if (manifest === undefined || this.isReplaced(key)) return
    const positions = manifest.positions?.map((position) => ({
      ...position,
      source: position.source ?? manifest.source,
    }))
    const invalid = [...manifest.snapshots, ...manifest.logs].find(
      (entry) => !isPacked(entry) && !DATA_KEY.test(entry.key),
    )
    if (invalid === undefined) this.#add(key, { ...manifest, ...(positions && { positions }) })
    else this.damaged.set(key, damagedObject(this.repository.name(key), `invalid object key "${invalid.key}"`))
  }

  #add(key: string, manifest: Manifest): void {
    this.#contents.clear()
    this.#facts = undefined
    this.#branches.clear()
    const logs = this.#condensed && manifest.replaces.length > 0 ? mergeAdjacentLogs(manifest.logs) : manifest.logs
    this.manifests.set(key, { ...manifest, logs, replaces: [] })
    for (const replaced of manifest.replaces) {
      if (this.#keys.replace(replaced)) this.manifests.delete(replaced)
    }
  }

  async #read<T>(key: string, decode?: Decode<T>): Promise<T | undefined> {
    try {
      return await readDocument<T>(this.repository.store, key, decode)
    } catch (error) {
      if (!isCode(error, 'input.damaged-object')) throw error
      this.damaged.set(key, error)
      return undefined
    }
  }

  /** Ids are consecutive. A timeline whose document is lost stays restorable, because the manifests refer to it. */
  async #loadTimelines(): Promise<void> {
    let highest = 0
    for (const { snapshots, logs, states } of this.manifests.values()) {
      for (const { timeline } of [...snapshots, ...logs, ...states]) highest = Math.max(highest, timeline)
    }
    for (let id = this.timelines.length + 1; ; id++) {
      const key = timelineKey(id)
      const document = await this.#read<TimelineDocument>(key)
      if (document === undefined && !this.damaged.has(key)) {
        if (id > highest) return
        this.damaged.set(key, damagedObject(this.repository.name(key), 'the object is missing'))
      }
      const unknown = { parent: null, forkZxid: null, minEpoch: null, restore: null }
      this.timelines.push(document ?? { id, createdMs: Date.now(), ...unknown })
    }
  }
}

function mergeAdjacentLogs(logs: readonly LogEntry[]): LogEntry[] {
  const runs: LogEntry[] = []
  for (const log of logs) {
    const at = runs.findLastIndex((run) => run.timeline === log.timeline && run.last.zxid + 1n === log.first.zxid)
    const run = runs[at]
    if (run === undefined) {
      runs.push(log)
    } else {
      runs[at] = {
        ...run,
        last: log.last,
        minMs: Math.min(run.minMs, log.minMs),
        maxMs: Math.max(run.maxMs, log.maxMs),
      }
    }
  }
  return runs
}
