import type { YarnCluster } from '../../apps/yarn.ts'
import { example } from '../../cli/base-command.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { inspectKind, type Listed, withList } from '../../operations/inspect/inspect.ts'
import { YARN_VIEW } from '../../render/inspect/products.ts'

export default class InspectYarn extends InspectCommand {
  static override summary = 'Show the active ResourceManager of each YARN cluster.'
  static override description =
    "Compare the elector's lock with the breadcrumb of the last active ResourceManager, or read the LeaderLatch of the Curator-based elector. Report clusters without an active ResourceManager.\n\n--history adds each failover, its cause and the time without an active ResourceManager.\n\nWithout DIR, the running ensemble is read. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable."
  static override examples = [
    example('Show the clusters in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Show every failover.', 'version-2 --history'),
  ]
  static override related = ['inspect', 'inspect hdfs']

  async run(): Promise<Listed<'clusters', YarnCluster>> {
    const result = await inspectKind('yarn', await this.parseOptions())
    return withList('clusters', this.show(result, YARN_VIEW))
  }
}
