import type { PulsarEntry } from '../../apps/pulsar/cluster.ts'
import { example } from '../../cli/base-command.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { type Inspection, inspectKind, withList } from '../../operations/inspect/inspect.ts'
import { PULSAR_VIEW } from '../../render/inspect/pulsar.ts'

export interface PulsarResult extends Inspection {
  /** @description Pulsar clusters and BookKeeper clusters, distinguished by `kind`. */
  readonly clusters: readonly PulsarEntry[]
}

export default class InspectPulsar extends InspectCommand {
  static override summary = 'Show Pulsar brokers and topics, and BookKeeper bookies and ledgers.'
  static override description =
    'Report clusters without a broker or leader, topics with missing ledgers, bookies that are down or read-only, under-replicated and unavailable ledgers, stopped auto-recovery, and a ledger id generator that is behind. BookKeeper is also found without Pulsar. --json lists every bundle and topic.\n\n--history adds changes of the leader and auditor, and brokers and bookies leaving and returning.\n\nWithout DIR, the running ensemble is read, including the metadata of every ledger. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable.'
  static override examples = [
    example('Show the clusters in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Show when brokers and bookies left.', 'version-2 --history'),
  ]
  static override related = ['inspect', 'znode get']

  async run(): Promise<PulsarResult> {
    const result = await inspectKind('pulsar', await this.parseOptions())
    return withList('clusters', this.show(result, PULSAR_VIEW))
  }
}
