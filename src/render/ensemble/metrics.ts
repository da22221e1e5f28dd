import type { EnsembleMetrics, MemberMetrics } from '../../operations/ensemble/metrics.ts'
import { countOf } from '../common/amounts.ts'
import { type Column, fittedTableText } from '../common/fitted-table.ts'
import { printable, printableLine, type Style } from '../common/style.ts'
import { GAP, headedColumns } from '../common/table.ts'

const nameOf = ({ id, host, clientPort }: MemberMetrics): string =>
  id === null ? printable(`${host}:${clientPort}`) : `server.${id}`

/** What a terminal shows without a pattern: role, load, data, resources and replication. */
const MAIN_METRICS = [
  'zk_version',
  'zk_server_state',
  'zk_uptime',
  'zk_min_latency',
  'zk_avg_latency',
  'zk_max_latency',
  'zk_outstanding_requests',
  'zk_num_alive_connections',
  'zk_packets_received',
  'zk_packets_sent',
  'zk_znode_count',
  'zk_ephemerals_count',
  'zk_watch_count',
  'zk_approximate_data_size',
  'zk_avg_fsynctime',
  'zk_max_fsynctime',
  'zk_open_file_descriptor_count',
  'zk_max_file_descriptor_count',
  'zk_synced_followers',
  'zk_pending_syncs',
]
/** Members are dropped from a narrow table before the names become shorter than those of the main metrics. */
const NAME_WIDTH = Math.max(...MAIN_METRICS.map((name) => name.length))
const MEMBER_WIDTH = 'server.1'.length + GAP
const NO_METRICS = 'No metrics were found.\n'

const metricNames = ({ members }: EnsembleMetrics): string[] => [
  ...new Set(members.flatMap(({ metrics = {} }) => Object.keys(metrics))),
]

/** One row for each metric, in the servers' order, and one column for each member. */
export function metricsText(result: EnsembleMetrics, style: Style): string {
  const { members } = result
  const names = metricNames(result)
  if (names.length === 0) return NO_METRICS
  const rows = names.map((name) => [printable(name), ...members.map(({ metrics }) => cellText(metrics?.[name]))])
  const valueColumns = members.map((_, i) => i + 1)
  return `${headedColumns(['METRIC', ...members.map(nameOf)], rows, style, valueColumns).join('\n')}\n`
}

/** The table for a terminal. Unless patterns have selected the metrics, it has the main ones and counts the rest. */
export function fittedMetricsText(
  result: EnsembleMetrics,
  display: { readonly style: Style; readonly width: number },
  hasPatterns: boolean,
): string {
  const names = metricNames(result)
  if (names.length === 0) return NO_METRICS
  const showsAll = hasPatterns || names.length <= MAIN_METRICS.length
  const shownNames = showsAll ? names : MAIN_METRICS.filter((name) => names.includes(name))
  const columns = [{ head: 'METRIC', keep: 0, text: String }, ...memberColumns(result.members, display.width)]
  const table = fittedTableText(shownNames, columns, display)
  const hiddenCount = names.length - shownNames.length
  if (hiddenCount === 0) return table
  const hint = `${countOf(hiddenCount, 'more metric')}: pass a pattern such as "sync", or --verbose for all`
  return `${table}${display.style.color.dim(hint)}\n`
}

/** The leader's column is never dropped, because only it has the metrics of replication. */
function memberColumns(members: readonly MemberMetrics[], width: number): Column<string>[] {
  const fittingCount = Math.max(1, Math.floor((width - NAME_WIDTH) / MEMBER_WIDTH))
  const byImportance = members.toSorted((a, b) => Number(b.state === 'leading') - Number(a.state === 'leading'))
  return members.map((member) => ({
    head: nameOf(member),
    keep: Math.max(0, byImportance.indexOf(member) + 1 - fittingCount),
    right: true,
    // In "following - broadcast", the role repeats zk_server_state.
    text: (name) => cellText(member.metrics?.[name]).replace(/^(following|leading|observing) - /, ''),
  }))
}

/** The commit and the build date of a version would widen the whole column. */
function cellText(value: number | string = '-'): string {
  return printable(String(value).replace(/^(\d+\.\d+\.\d+)\S*, built on .*/, '$1'))
}

/** One response keeps its line ends, as with nc. Only a terminal gets a final one that the server has not sent. */
export function ownResponsesText(result: EnsembleMetrics, style: Style, isTerminal: boolean): string {
  if (result.members.length !== 1 || isTerminal) return responsesText(result, style)
  return (result.members[0]!.response ?? '').split(/\r?\n/).map(printableLine).join('\n')
}

/** With several members, each line names its own, so that grep keeps it. One response reads like that of nc. */
export function responsesText({ members }: EnsembleMetrics, { color }: Style): string {
  const lines = members.flatMap((member) => {
    if (!member.response) return []
    const prefix = members.length === 1 ? '' : `${color.dim(nameOf(member))} `
    return member.response
      .trimEnd()
      .split(/\r?\n/)
      .map((line) => `${prefix}${printableLine(line)}\n`)
  })
  return lines.join('')
}
