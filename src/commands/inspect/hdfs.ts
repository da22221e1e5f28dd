import type { Nameservice } from '../../apps/hdfs.ts'
import { example } from '../../cli/base-command.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { inspectKind, type Listed, withList } from '../../operations/inspect/inspect.ts'
import { HDFS_VIEW } from '../../render/inspect/products.ts'

export default class InspectHdfs extends InspectCommand {
  static override summary = 'Show the active NameNode of each HDFS nameservice.'
  static override description =
    "Compare the failover controllers' lock with the breadcrumb of the last active NameNode. A NameNode is active only if both name it. Report nameservices without an active NameNode, and failovers that wait for fencing.\n\n--history adds each failover, its cause and the time without an active NameNode.\n\nWithout DIR, the running ensemble is read. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable."
  static override examples = [
    example('Show the nameservices in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Show every failover.', 'version-2 --history'),
  ]
  static override related = ['inspect', 'inspect yarn', 'inspect hbase']

  async run(): Promise<Listed<'nameservices', Nameservice>> {
    const result = await inspectKind('hdfs', await this.parseOptions())
    return withList('nameservices', this.show(result, HDFS_VIEW))
  }
}
