import type { Database } from '../../apps/clickhouse/database.ts'
import type { DdlQueue } from '../../apps/clickhouse/ddl.ts'
import type { Table } from '../../apps/clickhouse/table.ts'
import { example } from '../../cli/base-command.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { type Inspection, inspectKind, withList } from '../../operations/inspect/inspect.ts'
import { CLICKHOUSE_VIEW } from '../../render/inspect/clickhouse.ts'

export interface ClickHouseResult extends Inspection {
  readonly tables: readonly Table[]
  /** @description Databases with the Replicated engine. */
  readonly databases: readonly Database[]
  /** @description Queues of ON CLUSTER statements that have a task. */
  readonly ddlQueues: readonly DdlQueue[]
}

export default class InspectClickHouse extends InspectCommand {
  static override summary = 'Show ClickHouse replicas, their lag, and tables with problems.'
  static override description =
    'Check replicated tables, Replicated databases and ON CLUSTER tasks. Report replicas that are read-only, lost, half-dropped or lagging, unfinished mutations, and block counters that are behind the parts. Tables without problems are only counted; --json lists them all, and --root shows one.\n\n--history adds the replicas that left and returned, and each change of leader.\n\nWithout DIR, the running ensemble is read. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable.'
  static override examples = [
    example('Check the tables in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Show when replicas left and returned.', 'version-2 --history'),
  ]
  static override related = ['inspect', 'log history']

  async run(): Promise<ClickHouseResult> {
    const result = await inspectKind('clickhouse', await this.parseOptions())
    this.show(result, CLICKHOUSE_VIEW)
    const { entries } = result
    const tables = entries.filter((entry) => entry.kind === 'table')
    const databases = entries.filter((entry) => entry.kind === 'database')
    const ddlQueues = entries.filter((entry) => entry.kind === 'ddl-queue')

    // In the JSON document, the two further lists follow the tables, and precede the history and the findings.
    const { history, findings, ...head } = withList('tables', { ...result, entries: tables })
    const lists = { ...head, databases, ddlQueues }
    return history ? { ...lists, history, findings } : { ...lists, findings }
  }
}
