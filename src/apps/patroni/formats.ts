/* The values that Patroni 1 to 4 keep in a scope. */
import { printableText } from '../../formats/payload/text.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { attempt } from '../../support/errors.ts'
import { isRecord } from '../../support/is-record.ts'
import type { Count } from '../../support/json-types.ts'
import { dateOf } from '../application.ts'
import {
  type Format,
  integerOrNull,
  type JsonObject,
  jsonFormat,
  jsonObject,
  stringOrNull,
  textFormat,
} from '../format.ts'
import type { PatroniMember } from './cluster.ts'

export interface MemberRecord extends Pick<PatroniMember, 'host' | 'port' | 'role' | 'timeline' | 'version'> {
  readonly state: string | null
  readonly replicationState: string | null
  /** Whether this release of Patroni publishes the replication state. */
  readonly reportsReplication: boolean
  readonly lsn: number | null
  readonly replayLsn: number | null
  readonly noFailover: boolean
  readonly pendingRestart: boolean
}

/** Captures the host and port of `postgres://[CREDENTIALS@]HOST[:PORT][/…]`. */
const CONNECTION_URL = /^postgres\w*:\/\/(?:[^/]*@)?(\[[^\]]*\]|[^:/@]+)(?::(\d{1,5}))?(?:\/|$)/
const REPLICATION_STATE_SINCE = '3.0.4'
const DEFAULT_FAILOVER_PRIORITY = 1

/** Only the address is taken from conn_url, which had a password in Patroni 0. */
export const MEMBER = jsonFormat<MemberRecord>("a Patroni member's JSON with conn_url or api_url", (json) => {
  if (!('conn_url' in json || 'api_url' in json)) return null
  const [, host, port] = CONNECTION_URL.exec(stringOrNull(json.conn_url) ?? '') ?? []
  const tags = isRecord(json.tags) ? json.tags : {}
  const version = stringOrNull(json.version)
  return {
    host: host?.replace(/^\[|\]$/g, '') ?? null,
    port: port === undefined ? null : Number(port),
    role: json.role === 'master' ? 'primary' : stringOrNull(json.role),
    state: stringOrNull(json.state),
    replicationState: stringOrNull(json.replication_state),
    reportsReplication:
      version !== null && version.localeCompare(REPLICATION_STATE_SINCE, 'en', { numeric: true }) >= 0,
    timeline: positiveOrNull(json.timeline),
    lsn: positiveOrNull(json.xlog_location),
    replayLsn: positiveOrNull(json.replay_lsn),
    noFailover: isOn(tags.nofailover) || (parseInteger(tags.failover_priority) ?? DEFAULT_FAILOVER_PRIORITY) <= 0,
    pendingRestart: json.pending_restart === true,
    version,
  }
})

export const LEADER: Format<string> = {
  name: 'the name of a Patroni member',
  parse: (bytes) => printableText(bytes) || null,
}

/** The value is empty while the first member bootstraps the cluster. */
export const INITIALIZE: Format<string> = {
  name: "PostgreSQL's system identifier",
  parse: (bytes) => (bytes.length === 0 ? '' : printableText(bytes)),
}

export type SynchronousMode = 'off' | 'on' | 'quorum'

export interface Settings {
  readonly paused: boolean
  readonly standbyCluster: boolean
  readonly synchronousMode: SynchronousMode
  readonly strict: boolean
  readonly maxLagBytes: number
  readonly loopMs: number
}

const DEFAULT_MAX_LAG_BYTES = 1_048_576
const DEFAULT_LOOP_SECONDS = 10

export const DEFAULT_SETTINGS: Settings = parseSettings({})
export const CONFIG = jsonFormat("Patroni's dynamic configuration as JSON", parseSettings)

function parseSettings(json: JsonObject): Settings {
  const { standby_cluster: source, synchronous_mode: mode } = json
  const standbyCluster = isRecord(source) && Boolean(source.host || source.port || source.restore_command)
  return {
    paused: isOn(json.pause),
    standbyCluster,
    synchronousMode: standbyCluster ? 'off' : parseSynchronousMode(mode),
    strict: isOn(json.synchronous_mode_strict),
    maxLagBytes: parseInteger(json.maximum_lag_on_failover) ?? DEFAULT_MAX_LAG_BYTES,
    loopMs: (parseInteger(json.loop_wait) ?? DEFAULT_LOOP_SECONDS) * 1000,
  }
}

function parseSynchronousMode(value: unknown): SynchronousMode {
  if (stringOrNull(value)?.toLowerCase() === 'quorum') return 'quorum'
  return isOn(value) ? 'on' : 'off'
}

export interface Status {
  readonly lsn: number | null
  /** The replication slots of the members, including those that left within member_slots_ttl. */
  readonly slots: readonly string[]
}

/** Parses the JSON of `status`, or the plain position that `optime/leader` has before Patroni 2.1. */
export const STATUS: Format<Status> = {
  name: "the leader's position as a number, or JSON with optime",
  parse(bytes) {
    const text = textOf(bytes)
    if (/^\d+$/.test(text)) return { lsn: positiveOrNull(text), slots: [] }
    const json = jsonObject(bytes)
    if (json === null) return null
    const slots = Array.isArray(json.retain_slots) ? json.retain_slots.filter((slot) => typeof slot === 'string') : []
    return { lsn: positiveOrNull(json.optime), slots }
  },
}

const MAX_POSTGRES_IDENTIFIER_LENGTH = 63

/** The name that Patroni gives the replication slot of a member. */
export function slotName(member: string): string {
  const escapeCharacter = (char: string): string =>
    '-.'.includes(char) ? '_' : `u${String(char.codePointAt(0)).padStart(4, '0')}`
  return member
    .toLowerCase()
    .replace(/[^a-z0-9_]/gu, escapeCharacter)
    .slice(0, MAX_POSTGRES_IDENTIFIER_LENGTH)
}

export interface SyncState {
  readonly leader: string | null
  readonly standbys: readonly string[]
}

export const SYNC: Format<SyncState> = {
  name: 'JSON with leader and sync_standby',
  parse(bytes) {
    const json = bytes.length === 0 ? {} : jsonObject(bytes)
    if (json === null) return null
    const standbys = (stringOrNull(json.sync_standby) ?? '').split(',').map((name) => name.trim())
    return { leader: stringOrNull(json.leader), standbys: standbys.filter((name) => name !== '') }
  },
}

export interface Switchover {
  /** @description Null for a manual failover. */
  readonly from: string | null
  readonly to: string | null
  readonly scheduledAt: Date | null
}

/**
 * Parses a request as JSON, or as `LEADER:CANDIDATE` from old releases. Returns 'none' if no request is pending: a
 * finished switchover leaves `{}`, or an empty value in old releases.
 */
export const FAILOVER: Format<Switchover | 'none'> = {
  name: 'a switchover request as JSON',
  parse(bytes) {
    const text = textOf(bytes)
    const [leader, member] = text.split(':').map((name) => name.trim())
    const json = text.startsWith('{') ? jsonObject(bytes) : { leader, member, scheduled_at: null }
    if (json === null) return null
    const from = stringOrNull(json.leader) || null
    const to = stringOrNull(json.member) || null
    return from === null && to === null ? 'none' : { from, to, scheduledAt: parseTime(json.scheduled_at) }
  },
}

export interface TimelineEnd {
  /** @description The timeline that ended. */
  readonly timeline: Count
  readonly lsn: Count | null
  readonly time: Date | null
  /** @description The member that was promoted. */
  readonly newLeader: string | null
}

export const HISTORY = textFormat<readonly TimelineEnd[]>('a JSON list of timelines', (text) => {
  const lines: unknown = attempt(() => JSON.parse(text))
  const startsWithTimeline = (line: unknown): boolean => Array.isArray(line) && positiveOrNull(line[0]) !== null
  if (!Array.isArray(lines) || !lines.every(startsWithTimeline)) return null
  return lines.map(([timeline, lsn, , time, leader]) => ({
    timeline: positiveOrNull(timeline)!,
    lsn: positiveOrNull(lsn),
    time: parseTime(time),
    newLeader: stringOrNull(leader),
  }))
})

/** Like Patroni, this also accepts a number that is written as a string. */
function parseInteger(value: unknown): number | null {
  return integerOrNull(typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : value)
}

function positiveOrNull(value: unknown): number | null {
  const number = parseInteger(value)
  return number !== null && number > 0 ? number : null
}

function isOn(value: unknown): boolean {
  return typeof value !== 'object' && ['on', 'true', 'yes', '1'].includes(String(value).toLowerCase())
}

function parseTime(value: unknown): Date | null {
  return typeof value === 'string' ? dateOf(Date.parse(value)) : null
}
