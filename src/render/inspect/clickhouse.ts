/* The text view of ClickHouse: totals, then a block for each listed table, database and DDL queue. */

import type { Database } from '../../apps/clickhouse/database.ts'
import type { DdlQueue } from '../../apps/clickhouse/ddl.ts'
import { entriesText } from '../../apps/clickhouse/formats.ts'
import type { ClickHouseEntry } from '../../apps/clickhouse/module.ts'
import type { Replica } from '../../apps/clickhouse/replica.ts'
import type { Table } from '../../apps/clickhouse/table.ts'
import { plural } from '../../support/plural.ts'
import { countOf, countText, spanText } from '../common/amounts.ts'
import { printable } from '../common/style.ts'
import { columns } from '../common/table.ts'
import {
  ageText,
  type Block,
  blockView,
  firstNames,
  firstRows,
  joined,
  listRow,
  MAX_ROWS,
  type Rows,
  type View,
} from './common.ts'

/** If all entries are healthy, up to this many are shown in full. */
const MAX_HEALTHY_ENTRIES = 10

const NOUN = 'ClickHouse tables'

const DETAIL_VIEW = blockView<ClickHouseEntry>(NOUN, (entry) => {
  if (entry.kind === 'table') return tableBlock(entry)
  if (entry.kind === 'database') return databaseBlock(entry)
  return queueBlock(entry)
})

export const CLICKHOUSE_VIEW: View<ClickHouseEntry> = {
  noun: NOUN,
  lines(entries, style) {
    const unhealthyEntries = entries.filter(({ problems }) => problems > 0)
    const listedEntries =
      unhealthyEntries.length === 0 && entries.length <= MAX_HEALTHY_ENTRIES ? entries : unhealthyEntries
    // The list is cut at MAX_ROWS, so tables are sorted last to keep the few queues and databases visible.
    const tablesLast = listedEntries.toSorted((a, b) => Number(a.kind === 'table') - Number(b.kind === 'table'))
    const blocks = DETAIL_VIEW.lines(tablesLast.slice(0, MAX_ROWS), style)
    const omittedCount = listedEntries.length - MAX_ROWS

    const lines = columns(summaryRows(entries).map((row) => row.map(printable)))
    if (blocks.length > 0) lines.push('', ...blocks)
    if (omittedCount > 0) lines.push('', `${countText(omittedCount)} more with problems (see --json)`)
    return lines
  },
}

function summaryRows(entries: readonly ClickHouseEntry[]): Rows {
  const entriesOf = (kind: ClickHouseEntry['kind']) => entries.filter((entry) => entry.kind === kind)
  const replicas = entries.flatMap((entry) => (entry.kind === 'table' ? entry.replicas : []))
  return [
    ...totalRow('tables', entriesOf('table')),
    ...replicaTotalRow(replicas),
    ...listRow('inactive', inactiveReplicaNames(replicas)),
    ...totalRow('databases', entriesOf('database')),
    ...totalRow('DDL queues', entriesOf('ddl-queue')),
  ]
}

function totalRow(label: string, entries: readonly ClickHouseEntry[]): Rows {
  if (entries.length === 0) return []
  const unhealthyCount = entries.filter(({ problems }) => problems > 0).length
  return [[label, `${countText(entries.length)}, ${countText(unhealthyCount)} with problems`]]
}

function replicaTotalRow(replicas: readonly Replica[]): Rows {
  if (replicas.length === 0) return []
  // `active` is null if the state of a replica is unknown. Such a replica counts as neither active nor inactive.
  const activeCount = replicas.filter((replica) => replica.active === true).length
  return [['replicas', `${countText(replicas.length)}, ${countText(activeCount)} active`]]
}

/** Replicas are usually named after their server, so this shows which servers are down. */
function inactiveReplicaNames(replicas: readonly Replica[]): readonly string[] {
  const counts = [...Map.groupBy(replicas, ({ name }) => name)].map(([name, group]) => ({
    name,
    tableCount: group.length,
    inactiveCount: group.filter((replica) => replica.active === false).length,
  }))
  return counts
    .filter(({ inactiveCount }) => inactiveCount > 0)
    .sort((a, b) => b.inactiveCount - a.inactiveCount)
    .map(
      ({ name, tableCount, inactiveCount }) =>
        `${name} (in ${countText(inactiveCount)} of ${countOf(tableCount, 'table')})`,
    )
}

function activeText(active: boolean | null): string {
  if (active === null) return 'state unknown'
  return active ? 'active' : 'inactive'
}

function backlogText(label: string, count: number | null, ageMs: number | null): string {
  return `${label} ${count === null ? 'unknown' : countText(count)}${ageMs === null ? '' : ` (${spanText(ageMs)})`}`
}

function replicaText(replica: Replica, leader: string | null): string {
  if (replica.missing.length > 0) return `half-dropped, without ${replica.missing.join(', ')}`
  return joined(
    activeText(replica.active),
    replica.lost && 'lost',
    replica.name === leader && 'leader',
    backlogText('lag', replica.lag, replica.lagMs),
    backlogText('queue', replica.queueSize, replica.queueAgeMs),
    replica.parts !== null && plural(replica.parts, 'part'),
  )
}

function tableBlock(table: Table): Block {
  const { leader, logEntries, logHeldBy, unfinishedMutations, countersBehind } = table
  const heldBackNote = logHeldBy === null ? '' : `, held back by ${logHeldBy}`
  return {
    title: 'ClickHouse table',
    rows: [
      ...listRow('missing', table.missing),
      ...listRow(
        'counters behind',
        countersBehind,
        ({ znode, next, highest }) => `${znode} (next ${next}, in use ${highest})`,
      ),
      ...firstRows(table.replicas, (replica) => [`replica ${replica.name}`, replicaText(replica, leader)]),
      ['log', logEntries === null ? 'unknown' : entriesText(logEntries) + heldBackNote],
      ...listRow('unfinished mutations', unfinishedMutations, ({ id }) => id),
    ],
  }
}

function databaseBlock({ replicas }: Database): Block {
  return {
    title: `ClickHouse database, ${plural(replicas.length, 'replica')}`,
    rows: firstRows(replicas, ({ name, active, halfDropped, lag, lagMs }) => [
      `replica ${name}`,
      halfDropped ? 'half-dropped' : `${activeText(active)}, ${backlogText('lag', lag, lagMs)}`,
    ]),
  }
}

function queueBlock({ tasks, unfinished }: DdlQueue): Block {
  return {
    title: `ClickHouse DDL queue, ${plural(tasks, 'task')}, ${unfinished.length} unfinished`,
    rows: firstRows(unfinished, ({ name, statement, waitingFor, ageMs }) => [
      name,
      statement ?? '',
      ageText(ageMs),
      `waits for ${firstNames(waitingFor)}`,
    ]),
  }
}
