import type { HbaseCluster } from '../../apps/hbase.ts'
import { example } from '../../cli/base-command.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { inspectKind, type Listed, withList } from '../../operations/inspect/inspect.ts'
import { HBASE_VIEW } from '../../render/inspect/products.ts'

export default class InspectHbase extends InspectCommand {
  static override summary = 'Show HBase masters, region servers and the location of meta.'
  static override description =
    'Find HBase clusters under any parent znode. Show the active and backup masters, the region servers, those that are draining, the location and state of hbase:meta, and the replication peers.\n\n--history adds each change of master, and the region servers that joined and left.\n\nWithout DIR, the running ensemble is read. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable.'
  static override examples = [
    example('Show the clusters in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Show every change of master.', 'version-2 --history'),
  ]
  static override related = ['inspect', 'inspect hdfs', 'log history']

  async run(): Promise<Listed<'clusters', HbaseCluster>> {
    const result = await inspectKind('hbase', await this.parseOptions())
    return withList('clusters', this.show(result, HBASE_VIEW))
  }
}
