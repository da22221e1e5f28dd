/* ClickHouse: replicated tables, Replicated databases and the queue of ON CLUSTER statements. */
import { plural } from '../../support/plural.ts'
import type { Inspectable, Module } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { type Database, readDatabase } from './database.ts'
import { type DdlQueue, readDdlQueue } from './ddl.ts'
import {
  findDatabases,
  findDdlQueues,
  hasActiveReplica,
  isHeld,
  skipModeFor,
  type TableLayout,
  uncoveredInDatabase,
  uncoveredInTable,
} from './layout.ts'
import { type Table, tableReader } from './table.ts'
import { entriesText } from './text.ts'

export type ClickHouseEntry = Table | Database | DdlQueue
type Found = Inspectable<ClickHouseEntry>

export const clickhouse: Module<ClickHouseEntry> = {
  ownsRecipes: true,
  skips: skipModeFor,
  find(survey) {
    const tables = survey.clickhouseTables
    const read = tableReader(tables)
    return [
      ...tables.map((table, index) => tableAt(table, (context) => read(index, context))),
      ...findDatabases(survey).map(databaseAt),
      ...findDdlQueues(survey).map((queue) => ddlQueueAt(queue, tables)),
    ]
  },
  summarize(entry) {
    if (entry.kind === 'ddl-queue') return `${plural(entry.tasks, 'task')}, ${entry.unfinished.length} unfinished`
    const replicas: readonly { readonly active: boolean | null }[] = entry.replicas
    const isKnown = replicas.every(({ active }) => active !== null)
    const total = plural(replicas.length, 'replica')
    const state = isKnown ? `${replicas.filter(({ active }) => active).length} of ${total} active` : total
    if (entry.kind === 'database') return state
    const log = entry.logEntries === null ? '' : `, ${entriesText(entry.logEntries)} in the log`
    return (entry.totalReplicas === null ? 'replicas unknown' : state) + log
  },
}

function tableAt(table: TableLayout, read: Found['read']): Found {
  const { root } = table
  return {
    kind: 'clickhouse',
    path: root.path,
    type: 'ClickHouse table',
    running: hasActiveReplica(table),
    subtrees: [root],
    uncovered: () => uncoveredInTable(root),
    read,
  }
}

function databaseAt(root: TreeNode): Found {
  return {
    kind: 'clickhouse-database',
    path: root.path,
    type: 'ClickHouse database',
    running: root.child('replicas')!.someChild((replica) => isHeld(replica.child('active'))),
    subtrees: [root],
    uncovered: () => uncoveredInDatabase(root),
    read: (context) => readDatabase(root, context),
  }
}

function ddlQueueAt(queue: TreeNode, tables: readonly TableLayout[]): Found {
  return {
    kind: 'clickhouse-ddl',
    path: queue.path,
    type: 'ClickHouse DDL queue',
    running: queue.someChild((task) => (task.child('active')?.childCount ?? 0) > 0),
    subtrees: [queue],
    read: (context) => readDdlQueue(queue, tables, context),
  }
}
