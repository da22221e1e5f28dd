/*
 * Maps the metric names of all sources to one set: those of mntr in the newest release, without `zk_`.
 *
 *   3.4, 3.5  zk_followers                              → learners
 *   3.6 on    zk_p99_updatelatency, zk_sum_fsynctime …  as they are
 *   Prometheus provider: zk_fsynctime{quantile="0.5"}   → p50_fsynctime, zk_fsynctime_count → cnt_fsynctime, _sum → sum_
 *   srvr      `Latency min/avg/max`, `Received` …       → min_latency, avg_latency, max_latency, packets_received …
 */

import { pairsIn } from './fields.ts'
import type { MemberResponse, Metrics } from './model.ts'

const RENAMED: Readonly<Record<string, string>> = { followers: 'learners' }

const STATES: Readonly<Record<string, MemberResponse['state']>> = {
  leader: 'leading',
  follower: 'following',
  observer: 'observing',
  standalone: 'standalone',
  'read-only': 'read-only',
}

/** Converts the role that a server reports. Undefined for an unknown role. */
export function stateFrom(role: string | undefined): MemberResponse['state'] | undefined {
  const key = role?.toLowerCase() ?? ''
  return Object.hasOwn(STATES, key) ? STATES[key] : undefined
}

/** Extracts `3.9.5` from `3.9.5-3f31…, built on …`. */
export function versionFrom(text: string | undefined): string | null {
  return /^\s*(\d+\.\d+\.\d+(?:-(?:alpha|beta|rc\d*|SNAPSHOT))?)/.exec(text ?? '')?.[1] ?? null
}

/** Keeps the numeric entries of mntr or of the AdminServer's monitor. The names must have no `zk_` prefix. */
export function metricsFrom(entries: Iterable<readonly [name: string, value: unknown]>): Metrics {
  const metrics = new Map<string, number>()
  for (const [name, value] of entries) {
    const number = typeof value === 'string' && /^-?\d+(\.\d+)?([eE][+-]?\d+)?$/.test(value) ? Number(value) : value
    if (typeof number === 'number' && Number.isFinite(number)) metrics.set(canonicalName(name), number)
  }
  return metrics
}

/** Maps a name as the header describes. The JVM's heap gauges become `heap_used` and `heap_max`. */
function canonicalName(name: string): string {
  const labelled = /^(\w+)\{(.*)\}$/.exec(name)
  const heap = /^jvm_memory_(?:bytes_(used|max)|(used|max)_bytes)\{area="heap"/.exec(name)
  if (heap !== null) return `heap_${heap[1] ?? heap[2]}`
  if (labelled === null) return RENAMED[name] ?? name.replace(/^(\w+)_(count|sum)$/, summaryName)
  // The decimals of a quantile are its percentile: 0.5 becomes p50, and 0.999 becomes p999.
  const quantile = /quantile="0?\.(\d+)"/.exec(labelled[2]!)?.[1]
  return quantile === undefined ? name : `p${quantile.padEnd(2, '0')}_${labelled[1]}`
}

/** Renames only the summaries of the Prometheus provider. Gauges and counters that end in _count keep their names. */
function summaryName(name: string, base: string, kind: string): string {
  if (kind === 'sum') return `sum_${base}`
  return SUMMARY_SUFFIX.test(base) ? `cnt_${base}` : name
}

const SUMMARY_SUFFIX = /(time|latency|_time_ms|_size)$/

/** Parses lines of the form `zk_name<tab>value`. */
export function mntrEntries(text: string): ReadonlyMap<string, string> {
  return new Map(pairsIn(text, '\t').map(([name, value]) => [name.replace(/^zk_/, ''), value]))
}

/** Undefined if the text is not a response to srvr. */
export function srvrFields(text: string): ReadonlyMap<string, string> | undefined {
  if (!/^(Zookeeper|ClickHouse Keeper) version: /m.test(text)) return undefined
  return new Map(pairsIn(text, ': ').map(([name, value]) => [name.trim(), value]))
}

const SRVR_NAMES: Readonly<Record<string, string>> = {
  Received: 'packets_received',
  Sent: 'packets_sent',
  Connections: 'num_alive_connections',
  Outstanding: 'outstanding_requests',
  'Node count': 'znode_count',
}

export function srvrMetrics(fields: ReadonlyMap<string, string>): Metrics {
  const [min, avg, max] = (fields.get('Latency min/avg/max') ?? '').split('/')
  return metricsFrom([
    ['min_latency', min],
    ['avg_latency', avg],
    ['max_latency', max],
    ...Object.entries(SRVR_NAMES).map(([field, name]) => [name, fields.get(field)] as const),
  ])
}

/** Fields of the AdminServer's server_stats. */
export function serverStatsMetrics(stats: Readonly<Record<string, unknown>>, znodeCount: unknown): Metrics {
  return metricsFrom([
    ['min_latency', stats.min_latency],
    ['avg_latency', stats.avg_latency],
    ['max_latency', stats.max_latency],
    ['packets_received', stats.packets_received],
    ['packets_sent', stats.packets_sent],
    ['num_alive_connections', stats.num_alive_client_connections],
    ['outstanding_requests', stats.outstanding_requests],
    ['fsync_threshold_exceed_count', stats.fsync_threshold_exceed_count],
    ['uptime', stats.uptime],
    ['znode_count', znodeCount],
  ])
}

/** Parses a zxid such as `0x100000002`. Null for any other value. */
export function zxidFrom(text: unknown): bigint | null {
  return typeof text === 'string' && /^0x[0-9a-f]{1,16}$/i.test(text) ? BigInt(text) : null
}

/** Null if the value is not a valid server id. */
export function idFrom(value: unknown): number | null {
  const id = typeof value === 'string' && /^\d{1,15}$/.test(value) ? Number(value) : value
  return typeof id === 'number' && Number.isSafeInteger(id) && id >= 0 ? id : null
}
