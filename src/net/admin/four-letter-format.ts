/* Writes an answer of the AdminServer as the server writes the four-letter command. Mirrors org.apache.zookeeper.server.command. */

import { hex64 } from '../../support/bigint.ts'
import { isRecord } from '../../support/is-record.ts'
import type { ReadingCommand } from './reading-commands.ts'

type Fields = Readonly<Record<string, unknown>>

const fieldsOf = (value: unknown): Fields => (isRecord(value) ? value : {})
const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])
/** The JSON reader gives an integer beyond 2^53 as a string. */
const hex = (value: unknown): string => (/^-?\d+$/.test(String(value)) ? hex64(BigInt(String(value))) : String(value))
const camelCase = (name: string): string => name.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase())
const settingLines = (fields: Fields, nameOf = (name: string) => name): string[] =>
  Object.entries(fields).map(([name, value]) => `${nameOf(name)}=${value}`)

/** An average is a double from 3.6 on, which Java prints with a decimal point. */
function averageText(value: unknown, version: unknown): string {
  return Number.isInteger(value) && !String(version).startsWith('3.5.') ? `${value}.0` : String(value)
}

function statisticsLines(fields: Fields): string[] {
  const stats = fieldsOf(fields.server_stats)
  const proposals = fieldsOf(fields.proposal_stats)
  const proposalSizes = [proposals.last_buffer_size, proposals.min_buffer_size, proposals.max_buffer_size]
  return [
    `Latency min/avg/max: ${stats.min_latency}/${averageText(stats.avg_latency, fields.version)}/${stats.max_latency}`,
    `Received: ${stats.packets_received}`,
    `Sent: ${stats.packets_sent}`,
    `Connections: ${stats.num_alive_client_connections}`,
    `Outstanding: ${stats.outstanding_requests}`,
    `Zxid: ${hex(stats.last_processed_zxid)}`,
    `Mode: ${stats.server_state}`,
    `Node count: ${fields.node_count}`,
    ...(fields.proposal_stats == null ? [] : [`Proposal sizes last/min/max: ${proposalSizes.join('/')}`]),
  ]
}

function connectionLine(connection: Fields): string {
  const counters = {
    queued: connection.outstanding_requests,
    recved: connection.packets_received,
    sent: connection.packets_sent,
  }
  const session = {
    sid: hex(connection.session_id),
    lop: connection.last_operation,
    est: connection.established,
    to: connection.session_timeout,
    lcxid: hex(connection.last_cxid),
    lzxid: hex(connection.last_zxid),
    lresp: connection.last_response_time,
    llat: connection.last_latency,
    minlat: connection.min_latency,
    avglat: connection.avg_latency,
    maxlat: connection.max_latency,
  }
  const hasSession = connection.session_id !== undefined && connection.session_id !== 0
  const details = settingLines(hasSession ? { ...counters, ...session } : counters).join(',')
  return ` /${connection.remote_socket_address}[${connection.interest_ops}](${details})`
}

const connectionLines = ({ connections, secure_connections }: Fields): string[] =>
  [...listOf(connections), ...listOf(secure_connections)].map((connection) => connectionLine(fieldsOf(connection)))

function groupLines(groups: unknown, keyText: (key: string) => string, itemText: (item: unknown) => string): string[] {
  const groupOf = ([key, items]: [string, unknown]) => [
    keyText(key),
    ...listOf(items).map((item) => `\t${itemText(item)}`),
  ]
  return [...Object.entries(fieldsOf(groups)).flatMap(groupOf), '']
}

const FORMATS: Partial<Record<ReadingCommand, (fields: Fields) => string[]>> = {
  conf: (fields) => settingLines(fields, camelCase),
  cons: (fields) => [...connectionLines(fields), ''],
  dirs: (fields) => [`datadir_size: ${fields.datadir_size}`, `logdir_size: ${fields.logdir_size}`],
  envi: (fields) => ['Environment:', ...settingLines(fields)],
  srvr: (fields) => [`Zookeeper version: ${fields.version}`, ...statisticsLines(fields)],
  stat: (fields) => [
    `Zookeeper version: ${fields.version}`,
    'Clients:',
    ...connectionLines(fields),
    '',
    ...statisticsLines(fields),
  ],
  wchc: (fields) => groupLines(fields.session_id_to_watched_paths, hex, String),
  wchp: (fields) => groupLines(fields.path_to_session_ids, String, hex),
  wchs: (fields) => [
    `${fields.num_connections} connections watching ${fields.num_paths} paths`,
    `Total watches:${fields.num_total_watches}`,
  ],
}

/** Undefined for a word whose text `responseText` already gives, or whose format the JSON cannot fill. */
export function fourLetterText(word: ReadingCommand, body: Fields): string | undefined {
  const { command: _command, error: _error, ...fields } = body
  if (word === 'gtmk') return String(fields.tracemask)
  return FORMATS[word]?.(fields)
    .map((line) => `${line}\n`)
    .join('')
}

/** The names that mntr has for the values in each line of srvr. */
const SRVR_METRICS: Readonly<Record<string, readonly string[]>> = {
  'Latency min/avg/max': ['min_latency', 'avg_latency', 'max_latency'],
  Received: ['packets_received'],
  Sent: ['packets_sent'],
  Connections: ['num_alive_connections'],
  Outstanding: ['outstanding_requests'],
  Mode: ['server_state'],
  'Node count': ['znode_count'],
  'Proposal sizes last/min/max': ['last_proposal_size', 'min_proposal_size', 'max_proposal_size'],
}

/** The lines of mntr that srvr has the values for. */
export function mntrOfSrvr(srvr: string): string {
  const lines = [...srvr.matchAll(/^(.+?): (.*)$/gm)].flatMap(([, label, value]) => {
    if (label === 'Zookeeper version') return [`zk_version\t${value}\n`]
    const names = Object.hasOwn(SRVR_METRICS, label!) ? SRVR_METRICS[label!]! : []
    return names.map((name, i) => `zk_${name}\t${value!.split('/')[i]}\n`)
  })
  return lines.join('')
}
