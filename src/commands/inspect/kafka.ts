import type { KafkaCluster } from '../../apps/kafka/cluster.ts'
import { example } from '../../cli/base-command.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { inspectKind, type Listed, withList } from '../../operations/inspect/inspect.ts'
import { KAFKA_VIEW } from '../../render/inspect/products.ts'

export default class InspectKafka extends InspectCommand {
  static override summary = 'Show Kafka brokers, the controller and partitions with problems.'
  static override description =
    'Find Kafka clusters under any chroot. Show the controller, the brokers, the KRaft migration state, and the partitions that are offline, under-replicated, below min.insync.replicas or being reassigned. --json also lists every partition.\n\n--history adds each change of controller, and the brokers that joined and left.\n\nWithout DIR, the running ensemble is read. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable.'
  static override examples = [
    example('Show the clusters in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Find the controller as of a zxid, and its predecessors.', 'version-2 --at 0x188 --history'),
  ]
  static override related = ['inspect', 'log history']

  async run(): Promise<Listed<'clusters', KafkaCluster>> {
    const result = await inspectKind('kafka', await this.parseOptions())
    return withList('clusters', this.show(result, KAFKA_VIEW))
  }
}
