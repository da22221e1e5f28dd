import type { PatroniCluster } from '../../apps/patroni/cluster.ts'
import { example } from '../../cli/base-command.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { inspectKind, type Listed, withList } from '../../operations/inspect/inspect.ts'
import { PATRONI_VIEW } from '../../render/inspect/patroni.ts'

export default class InspectPatroni extends InspectCommand {
  static override summary = 'Show the leader, members and replication lag of Patroni clusters.'
  static override description =
    'Report clusters without a leader and why, including "waiting for leader to bootstrap", and members that are down, lag or do not replicate. Each Citus group is listed as a cluster.\n\n--history adds each change of the primary with its cause and the time without a leader, and the members that left and returned.\n\nWithout DIR, the running ensemble is read. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable.'
  static override examples = [
    example('Check the clusters in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Show every failover.', 'version-2 --history'),
  ]
  static override related = ['inspect', 'log history']

  async run(): Promise<Listed<'clusters', PatroniCluster>> {
    const result = await inspectKind('patroni', await this.parseOptions())
    return withList('clusters', this.show(result, PATRONI_VIEW))
  }
}
