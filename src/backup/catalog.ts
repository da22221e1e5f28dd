/*
 * The content of a repository according to its manifests. Loading it needs no decryption key.
 *
 * The content and history of each timeline are cached. Three archivers list about 50,000 logs a day, so their entries
 * are packed. Entries, marks and pieces may have getters: do not copy them with the spread syntax, and avoid creating
 * an object for each. legacy/ only reads what earlier releases stored.
 */

import { epochOf } from '../formats/zxid.ts'
import { maxOf } from '../support/bigint.ts'
import { isCode, type ZkopsError } from '../support/errors.ts'
import { limitHeapGrowth } from '../support/heap-growth.ts'
import { mapConcurrent } from '../support/pool.ts'
import { type Facts, mergeFacts, mergeStates } from './facts.ts'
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
import type { TimelineContent } from './links.ts'
import { LogPacker } from './log-packer.ts'
import { collectContent, mergeAdjacentLogs } from './manifest-content.ts'
import { ManifestKeys } from './manifest-keys.ts'
import { isPacked } from './packed-logs.ts'
import type { Repository } from './repository.ts'
import { keysOf } from './store/object-store.ts'
import { timestampedName } from './unique-names.ts'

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
  // The contents, branches and facts are caches, which are cleared when a manifest is added.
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
    const prefix = isQuick ? `manifests/${this.#recentNamePrefix()}` : 'manifests/'
    this.#listedMs = Date.now()
    const packer = this.#condensed ? undefined : new LogPacker()
    for (let round = 0; round < MAX_LISTINGS; round++) {
      const { unreadCount, indexes } = await this.#listUnread(prefix)
      if (unreadCount === 0) break
      // The indexes come first, so that the manifests that they replace are never read.
      await mapConcurrent(indexes.sort(), PARALLEL_READS, (key) => this.#load(key, packer))
      await mapConcurrent(this.#keys.current(), PARALLEL_READS, (key) => this.#load(key))
    }
    await this.#loadTimelines()
    return this
  }

  /** The leading digits that all timestamped names since the previous listing have in common. */
  #recentNamePrefix(): string {
    const earliestName = timestampedName(this.#listedMs - RECENT_MS)
    const latestName = timestampedName(Date.now() + RECENT_MS)
    const firstDifference = [...earliestName].findIndex((digit, i) => digit !== latestName[i])
    return earliestName.slice(0, firstDifference)
  }

  /** Registers the keys of the manifests that have not been read. Returns their number, and the indexes among them. */
  async #listUnread(prefix: string): Promise<{ unreadCount: number; indexes: string[] }> {
    const indexes: string[] = []
    let unreadCount = 0
    for await (const keys of keysOf(this.repository.store, prefix)) {
      for (const key of keys) {
        if (!MANIFEST_KEY.test(key) || this.#isKnownKey(key)) continue
        unreadCount++
        if (unreadCount === MANY_MANIFESTS) limitHeapGrowth()
        if (key.endsWith('.index.json')) indexes.push(key)
        this.#keys.add(key)
      }
    }
    return { unreadCount, indexes }
  }

  /** Publishes objects and facts in a manifest, and returns its key. Positions omit a source that equals `source`. */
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

  /** Merges the states that the manifests record for a timeline. The values only grow, so the highest ones apply. */
  state(timeline: number): TimelineState {
    let mergedState: TimelineState = { timeline, acceptedEpoch: 0, floorZxid: 0n, closed: false }
    for (const { states } of this.manifests.values()) {
      for (const state of states) if (state.timeline === timeline) mergedState = mergeStates(mergedState, state)
    }
    return mergedState
  }

  /** The positions, successions and replay marks of all timelines. */
  get facts(): Facts {
    this.#facts ??= mergeFacts(this.manifests.values())
    return this.#facts
  }

  /**
   * The objects and facts of a timeline that are neither expired nor retired. If `except` is given, the manifest with
   * that key is left out.
   */
  content(timeline: number, except?: string): TimelineContent {
    if (except !== undefined) return this.#collect(timeline, this.manifests.get(except))
    return this.#contents.getOrInsertComputed(timeline, () => this.#collect(timeline))
  }

  /** All live data objects. */
  objects(): (LogEntry | SnapshotEntry)[] {
    return this.timelines.flatMap(({ id }) => {
      const { snapshots, logs } = this.content(id)
      return [...snapshots, ...logs]
    })
  }

  /** Records in memory a rollback that a replay has revealed. Returns false if it is already known. */
  addRollback(rollback: Rollback): boolean {
    const isNew = !this.rollbacks().some(
      ({ timeline, timeMs }) => timeline === rollback.timeline && timeMs === rollback.timeMs,
    )
    if (isNew) this.#foundRollbacks.push(rollback)
    this.#branches.clear()
    return isNew
  }

  rollbacks(): Rollback[] {
    return [...this.#foundRollbacks, ...[...this.manifests.values()].flatMap(({ rollbacks = [] }) => rollbacks)]
  }

  /** The branches of a timeline, with the current one last. Most timelines have only one. */
  branches(timeline: number): readonly Branch[] {
    return this.#branches.getOrInsertComputed(timeline, () => {
      const rollbackTimes = this.rollbacks()
        .filter((rollback) => rollback.timeline === timeline)
        .map(({ timeMs }) => timeMs)
      return branchesOf(this.content(timeline), rollbackTimes)
    })
  }

  /** The history of the current branch of a timeline. */
  history(timeline: number, options?: HistoryOptions): History {
    return historyOf(this.branches(timeline).at(-1)!.content, options)
  }

  /** Whether the current branch of a timeline has a snapshot or a transaction. */
  hasData(timeline: number): boolean {
    return this.history(timeline).headZxid !== undefined
  }

  idsWithData(): number[] {
    return this.timelines.map(({ id }) => id).filter((id) => this.hasData(id))
  }

  /** The highest epoch that a member on the timeline has accepted or used. */
  highestEpoch(timeline: number): number {
    const { snapshots, logs } = this.content(timeline)
    const maxZxid = (zxid: bigint, entry: LogEntry | SnapshotEntry): bigint => maxOf(zxid, lastZxidOf(entry))
    const lastZxid = logs.reduce(maxZxid, snapshots.reduce(maxZxid, 0n))
    return Math.max(this.state(timeline).acceptedEpoch, Number(epochOf(lastZxid)))
  }

  #collect(timeline: number, except?: Manifest): TimelineContent {
    const { floorZxid, closed } = this.state(timeline)
    const manifests = closed ? [] : [...this.manifests.values()].filter((manifest) => manifest !== except)
    const usesAllManifests = except === undefined && !closed
    const { positions } = usesAllManifests ? this.facts : mergeFacts(manifests)
    return collectContent(manifests, positions, { timeline, floorZxid })
  }

  #isKnownKey(key: string): boolean {
    return this.manifests.has(key) || this.isReplaced(key) || this.damaged.has(key)
  }

  /** Reads and validates a manifest, and adds it to the catalog unless it is damaged or an index has replaced it. */
  async #load(key: string, packer?: LogPacker): Promise<void> {
    if (this.#isKnownKey(key)) return
    const manifest = await this.#read<Manifest & { readonly source: string }>(key, packer?.decode.bind(packer))
    if (manifest === undefined || this.isReplaced(key)) return
    // Restores the sources that `commit` omits.
    const positions = manifest.positions?.map((position) => ({
      ...position,
      source: position.source ?? manifest.source,
    }))
    const invalidEntry = [...manifest.snapshots, ...manifest.logs].find(
      (entry) => !isPacked(entry) && !DATA_KEY.test(entry.key),
    )
    if (invalidEntry !== undefined) {
      this.damaged.set(key, damagedObject(this.repository.name(key), `invalid object key "${invalidEntry.key}"`))
      return
    }
    this.#add(key, positions === undefined ? manifest : { ...manifest, positions })
  }

  /** Stores a manifest, and drops those that it replaces. `#keys` records the replacements, so the list is not kept. */
  #add(key: string, manifest: Manifest): void {
    this.#contents.clear()
    this.#facts = undefined
    this.#branches.clear()
    const isIndex = manifest.replaces.length > 0
    const logs = this.#condensed && isIndex ? mergeAdjacentLogs(manifest.logs) : manifest.logs
    this.manifests.set(key, { ...manifest, logs, replaces: [] })
    for (const replacedKey of manifest.replaces) {
      if (this.#keys.replace(replacedKey)) this.manifests.delete(replacedKey)
    }
  }

  /** Returns undefined if the document is missing or damaged. Damage is recorded in `damaged`. */
  async #read<T>(key: string, decode?: Decode<T>): Promise<T | undefined> {
    try {
      return await readDocument<T>(this.repository.store, key, decode)
    } catch (error) {
      if (!isCode(error, 'input.damaged-object')) throw error
      this.damaged.set(key, error)
      return undefined
    }
  }

  /**
   * Reads the documents of new timelines, whose ids are consecutive. If a document is damaged, or is missing although a
   * manifest refers to its timeline, a placeholder keeps the timeline restorable.
   */
  async #loadTimelines(): Promise<void> {
    let highestId = 0
    for (const { snapshots, logs, states } of this.manifests.values()) {
      for (const { timeline } of [...snapshots, ...logs, ...states]) highestId = Math.max(highestId, timeline)
    }
    for (let id = this.timelines.length + 1; ; id++) {
      const key = timelineKey(id)
      const document = await this.#read<TimelineDocument>(key)
      if (document === undefined && !this.damaged.has(key)) {
        if (id > highestId) return
        this.damaged.set(key, damagedObject(this.repository.name(key), 'the object is missing'))
      }
      const unknownOrigin = { parent: null, forkZxid: null, minEpoch: null, restore: null }
      this.timelines.push(document ?? { id, createdMs: Date.now(), ...unknownOrigin })
    }
  }
}
