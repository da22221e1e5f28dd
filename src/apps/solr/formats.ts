/* The values and znode names that Solr 6 to 9 write. */

import { inflateSync } from 'node:zlib'
import { ascending } from '../../support/bigint.ts'
import { attempt } from '../../support/errors.ts'
import { isRecord } from '../../support/is-record.ts'
import { type Format, integerOrNull, type JsonObject, jsonFormat, jsonObject, stringOrNull } from '../format.ts'
import type { SolrReplica } from './shard.ts'

export interface StoredReplica extends Pick<SolrReplica, 'name' | 'core' | 'node' | 'type'> {
  readonly state: string
  readonly leader: boolean
}

interface RoutingRule {
  readonly target: string
  readonly expiresMs: number
}

export interface StoredShard {
  readonly name: string
  readonly state: string
  /** The shard's range of signed hashes, inclusive. Null with the implicit router. */
  readonly range: readonly [from: number, to: number] | null
  readonly replicas: readonly StoredReplica[]
  /** When the shard entered its state, if Solr has recorded that. */
  readonly stateSinceMs: number | null
  readonly routingRules: readonly RoutingRule[]
}

export interface StoredCollection {
  /** Before Solr 9, this is stored in the collection's own znode instead. */
  readonly configName: string | null
  readonly perReplicaState: boolean
  readonly readOnly: boolean
  readonly shards: readonly StoredShard[]
}

const MAX_STATE_BYTES = 128 * 2 ** 20
const NANOSECONDS_PER_MS = 1e6
const HASH_RANGE = /^([0-9a-f]{1,8})-([0-9a-f]{1,8})$/
const ZLIB_HEADER = 0x78

/** A state.json has one collection. The clusterstate.json of Solr 8 and older has any number, and can be empty. */
export const STATE: Format<ReadonlyMap<string, StoredCollection>> = {
  name: "Solr's collection state as JSON, plain or compressed with zlib",
  parse(bytes) {
    const json = bytes.length === 0 ? {} : jsonObject(decompressIfZlib(bytes))
    const collections = parseEntries(json, parseCollection)
    return collections === null ? null : new Map(collections)
  },
}

function decompressIfZlib(bytes: Uint8Array): Uint8Array {
  if (bytes[0] !== ZLIB_HEADER) return bytes
  // zlib ignores the eight bytes of sizes that Solr appends.
  return attempt(() => inflateSync(bytes, { maxOutputLength: MAX_STATE_BYTES })) ?? bytes
}

function parseCollection(name: string, json: JsonObject): [name: string, collection: StoredCollection] | null {
  const shards = parseEntries(json.shards, parseShard)
  if (shards === null) return null
  const configName = stringOrNull(json.configName)
  return [name, { configName, perReplicaState: isTrue(json.perReplicaState), readOnly: isTrue(json.readOnly), shards }]
}

function parseShard(name: string, shard: JsonObject): StoredShard | null {
  const replicas = parseEntries(shard.replicas ?? {}, parseReplica)
  const routingRules = parseEntries(shard.routingRules ?? {}, (_key, rule) => parseRoutingRule(rule))
  if (replicas === null || routingRules === null) return null

  const state = stringOrNull(shard.state) ?? 'active'
  const stateSinceMs = parseTimestampMs(shard.stateTimestamp)
  return { name, state, range: parseRange(shard.range), replicas, stateSinceMs, routingRules }
}

function parseRange(value: unknown): StoredShard['range'] {
  const [, from, to] = HASH_RANGE.exec(stringOrNull(value) ?? '') ?? []
  if (from === undefined || to === undefined) return null
  const signedHash = (hex: string): number => Number.parseInt(hex, 16) | 0
  return [signedHash(from), signedHash(to)]
}

function parseTimestampMs(nanoseconds: unknown): number | null {
  const ms = Number(stringOrNull(nanoseconds)) / NANOSECONDS_PER_MS
  // A missing timestamp converts to 0, and a malformed one to NaN.
  return Number.isNaN(ms) || ms === 0 ? null : ms
}

function parseRoutingRule({ targetCollection: target, expireAt }: JsonObject): RoutingRule | null {
  if (typeof target !== 'string') return null
  return { target, expiresMs: Number(stringOrNull(expireAt) ?? integerOrNull(expireAt)) }
}

function parseReplica(name: string, { core, node_name: node, type, state, leader }: JsonObject): StoredReplica | null {
  if (typeof node !== 'string') return null
  return {
    name,
    core: stringOrNull(core),
    node,
    type: stringOrNull(type) ?? 'NRT',
    state: stringOrNull(state) ?? 'active',
    leader: isTrue(leader),
  }
}

/** Parses an object of objects, sorted by key. Null if any of them is malformed. */
function parseEntries<T>(json: unknown, parse: (key: string, value: JsonObject) => T | null): readonly T[] | null {
  if (!isRecord(json)) return null
  const entries: T[] = []
  for (const key of Object.keys(json).sort(ascending)) {
    const value = json[key]
    const entry = isRecord(value) ? parse(key, value) : null
    if (entry === null) return null
    entries.push(entry)
  }
  return entries
}

function isTrue(value: unknown): boolean {
  return value === true || value === 'true'
}

/** REPLICA:VERSION:STATE, and :L for the leader. */
const PER_REPLICA_STATE = /^([^:]+):(\d+):([ADRF])(:L)?$/
const STATE_NAMES: Readonly<Record<string, string>> = { A: 'active', D: 'down', R: 'recovering', F: 'recovery_failed' }

/**
 * Returns the shards with the current state of each replica. With perReplicaState, that state is encoded in the names
 * of the `children` of state.json: the highest version applies, and a replica without such a child is down.
 */
export function currentShards(collection: StoredCollection, children: Iterable<string>): readonly StoredShard[] {
  if (!collection.perReplicaState) return collection.shards
  const states = new Map<string, { readonly version: number; readonly state: string; readonly leader: boolean }>()
  for (const child of children) {
    const [, name, version, stateLetter, leader] = PER_REPLICA_STATE.exec(child) ?? []
    if (name === undefined || Number(version) < (states.get(name)?.version ?? 0)) continue
    states.set(name, { version: Number(version), state: STATE_NAMES[stateLetter!]!, leader: leader !== undefined })
  }
  return collection.shards.map((shard) => ({
    ...shard,
    replicas: shard.replicas.map((replica) => {
      const { state = 'down', leader = false } = states.get(replica.name) ?? {}
      return { ...replica, state, leader }
    }),
  }))
}

export interface LeaderRecord {
  readonly node: string
  readonly core: string | null
  /** Null in older releases, which record only the core. */
  readonly replica: string | null
}

export const LEADER = jsonFormat<LeaderRecord>("a shard leader's JSON with node_name", (json) => {
  const { node_name: node, core, core_node_name: replica } = json
  return typeof node === 'string' ? { node, core: stringOrNull(core), replica: stringOrNull(replica) } : null
})

/** Contains a term for each replica, and an additional key `REPLICA_recovering` during a recovery. */
export const TERMS: Format<ReadonlyMap<string, number>> = {
  name: 'a JSON object of shard terms',
  parse(bytes) {
    const json = bytes.length === 0 ? {} : jsonObject(bytes)
    if (json === null || Object.values(json).some((term) => integerOrNull(term) === null)) return null
    return new Map(Object.entries(json) as [string, number][])
  },
}

/** The collections of each alias. */
export const ALIASES = jsonFormat<ReadonlyMap<string, readonly string[]>>("Solr's aliases as JSON", (json) => {
  const aliases = json.collection ?? {}
  if (!isRecord(aliases)) return null
  const splitNames = (list: unknown): string[] => stringOrNull(list)?.match(/[^,\s]+/g) ?? []
  return new Map(Object.entries(aliases).map(([alias, list]) => [alias, splitNames(list)]))
})

export interface ElectionName {
  /** The node name in an overseer election, or the replica name in a shard leader election. */
  readonly candidate: string
  readonly sequence: number
}

/** The name is `SESSION-CANDIDATE-n_SEQUENCE`, with a decimal session id that can be negative. */
export function parseElectionName(name: string): ElectionName | null {
  const [, candidate, sequence] = /^(?:-?\d+-)?(.*?)-?n_(\d+)$/.exec(name) ?? []
  return candidate === undefined ? null : { candidate, sequence: Number(sequence) }
}

/** Returns the overseer's node. */
export const OVERSEER: Format<string> = {
  name: 'JSON with the name of an election znode as id',
  parse: (bytes) => parseElectionName(stringOrNull(jsonObject(bytes)?.id) ?? '')?.candidate ?? null,
}

export interface Request {
  readonly operation: string
  readonly collection: string | null
  readonly shard: string | null
  readonly asyncId: string | null
}

/** The other parameters are not kept, because they can include credentials. */
export const REQUEST = jsonFormat<Request>('a Collections API request as JSON', (json) => {
  if (typeof json.operation !== 'string') return null
  return {
    operation: json.operation.toLowerCase(),
    collection: stringOrNull(json.collection ?? json.name),
    shard: stringOrNull(json.shard),
    asyncId: stringOrNull(json.async),
  }
})
