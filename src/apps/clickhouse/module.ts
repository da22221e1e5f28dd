/* ClickHouse: replicated tables, Replicated databases and the queue of ON CLUSTER statements. */

import { plural } from '../../support/plural.ts'
import { type Context, type Module, wholeSubtree } from '../application.ts'
import { skipModeFor, uncoveredInDatabase, uncoveredInTable } from './coverage.ts'
import { type Database, readDatabase } from './database.ts'
import { type DdlQueue, readDdlQueue } from './ddl.ts'
import { entriesText } from './formats.ts'
import { findDatabases, findDdlQueues, hasActiveReplica, isHeld } from './layout.ts'
import type { Table } from './table.ts'
import { tableReader } from './table-reader.ts'

export type ClickHouseEntry = Table | Database | DdlQueue

export const clickhouse: Module<ClickHouseEntry> = {
  ownsRecipes: true,
  skips: skipModeFor,
  find(survey) {
    const tables = survey.clickhouseTables
    const readTable = tableReader(tables)
    return [
      ...tables.map((table, index) => ({
        ...wholeSubtree('clickhouse', 'ClickHouse table', table.root),
        running: hasActiveReplica(table),
        uncovered: () => uncoveredInTable(table.root),
        read: (context: Context) => readTable(index, context),
      })),
      ...findDatabases(survey).map((root) => ({
        ...wholeSubtree('clickhouse-database', 'ClickHouse database', root),
        running: root.child('replicas')!.someChild((replica) => isHeld(replica.child('active'))),
        uncovered: () => uncoveredInDatabase(root),
        read: (context: Context) => readDatabase(root, context),
      })),
      ...findDdlQueues(survey).map((queue) => ({
        ...wholeSubtree('clickhouse-ddl', 'ClickHouse DDL queue', queue),
        running: queue.someChild((task) => (task.child('active')?.childCount ?? 0) > 0),
        read: (context: Context) => readDdlQueue(queue, tables, context),
      })),
    ]
  },
  summarize(entry) {
    if (entry.kind === 'ddl-queue') return `${plural(entry.tasks, 'task')}, ${entry.unfinished.length} unfinished`
    const replicas: readonly { readonly active: boolean | null }[] = entry.replicas
    const isKnown = replicas.every(({ active }) => active !== null)
    const totalText = plural(replicas.length, 'replica')
    const state = isKnown ? `${replicas.filter(({ active }) => active).length} of ${totalText} active` : totalText
    if (entry.kind === 'database') return state
    const log = entry.logEntries === null ? '' : `, ${entriesText(entry.logEntries)} in the log`
    return (entry.totalReplicas === null ? 'replicas unknown' : state) + log
  },
}
