/*
 * Extracts a member's state, status, metrics and settings from the replies of its AdminServer. Some values are in two
 * replies, so the second is used if a release lacks the first command or that command has failed.
 */

import { isRecord } from '../../support/is-record.ts'
import type { AdminReply } from '../admin/admin-server.ts'
import { clockMetrics, type Fields, heapMetrics, snapshotMetrics } from './admin-metrics.ts'
import { metricsFrom, serverStatsMetrics, stateFrom, versionFrom, zxidFrom } from './keys.ts'
import type { MemberResponse } from './model.ts'

/** Only `configuration` must be answered. Any other reply is undefined if its request has failed. */
export interface Replies {
  readonly configuration: AdminReply
  readonly monitor: AdminReply | undefined
  readonly stats: AdminReply | undefined
  readonly zab: AdminReply | undefined
  readonly view: AdminReply | undefined
  readonly environment: AdminReply | undefined
  readonly snapshot: AdminReply | undefined
}

/** The body of a successful command, or no fields if it failed. */
export function bodyOf(reply: AdminReply | undefined): Fields {
  return reply === undefined || reply.error !== null ? {} : reply.body
}

export function asString(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined
}

function serverStatsOf(stats: AdminReply | undefined): Fields {
  const { server_stats: serverStats } = bodyOf(stats)
  return isRecord(serverStats) ? serverStats : {}
}

export function stateOfReplies({ configuration, monitor, stats }: Replies): MemberResponse['state'] {
  if (bodyOf(stats).read_only === true) return 'read-only'
  const role = asString(bodyOf(monitor).server_state) ?? asString(serverStatsOf(stats).server_state)
  // Only a serving member reports its configuration.
  return stateFrom(role) ?? (configuration.error === null ? 'serving' : 'looking')
}

export function statusOfReplies({
  monitor,
  stats,
  zab,
}: Replies): Pick<MemberResponse, 'version' | 'zxid' | 'zabState' | 'voting'> {
  const { voting, zabstate, last_zxid: lastZxid } = bodyOf(zab)
  return {
    version: versionFrom(asString(bodyOf(monitor).version) ?? asString(bodyOf(stats).version)),
    zxid: zxidFrom(lastZxid) ?? decimalZxid(serverStatsOf(stats).last_processed_zxid),
    zabState: asString(zabstate) || null,
    // A server that is not serving reports false regardless of its role.
    voting: typeof voting === 'boolean' && asString(zabstate) ? voting : null,
  }
}

export function metricsOfReplies({
  configuration,
  monitor,
  stats,
  environment,
  snapshot,
}: Replies): MemberResponse['metrics'] {
  // Every field of `monitor` is data, except the two that all replies have.
  const { command: _command, error: _error, ...counters } = bodyOf(monitor)
  return new Map([
    ...serverStatsMetrics(serverStatsOf(stats), bodyOf(stats).node_count),
    ...heapMetrics(bodyOf(environment)),
    ...snapshotMetrics(bodyOf(snapshot)),
    ...clockMetrics(configuration.clock),
    ...metricsFrom(Object.entries(counters)),
  ])
}

/** The zxid is decimal, and a string if it does not fit a number. A member reports 0 before its first transaction. */
function decimalZxid(value: unknown): bigint | null {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BigInt(value) : null
  return typeof value === 'string' && /^\d+$/.test(value) ? BigInt(value) : null
}

const SETTING_NAMES: Readonly<Record<string, string>> = {
  client_port: 'clientPort',
  data_dir: 'dataDir',
  data_log_dir: 'dataLogDir',
  tick_time: 'tickTime',
  max_client_cnxns: 'maxClientCnxns',
  min_session_timeout: 'minSessionTimeout',
  max_session_timeout: 'maxSessionTimeout',
  server_id: 'serverId',
}

export function configurationSettings(configuration: Fields): readonly (readonly [string, string])[] {
  return Object.entries(SETTING_NAMES).flatMap(([field, name]) =>
    configuration[field] === undefined ? [] : [[name, String(configuration[field])] as const],
  )
}
