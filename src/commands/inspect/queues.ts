import type { Queue } from '../../apps/queues.ts'
import { example } from '../../cli/base-command.ts'
import { INSPECT } from '../../cli/flags/inspect.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { inspectKind, type Listed, withList } from '../../operations/inspect/inspect.ts'
import { QUEUES_VIEW } from '../../render/inspect/recipes.ts'

export default class InspectQueues extends InspectCommand {
  static override summary = 'Show the depth and the next item of each queue.'
  static override description =
    "Find the queues of Curator, kazoo and ZooKeeper's recipe. Show the number of items, how many are taken, the item that a consumer gets next, and the age of the oldest. An empty queue cannot be recognized and is not listed.\n\nWithout DIR, the running ensemble is read. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable."
  static override examples = [
    example('Show the queues in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Show the queues as of a zxid, as JSON.', 'version-2 --at 0x188 --json'),
  ]
  static override related = ['inspect', 'inspect locks', 'snapshot du']
  static override flags = INSPECT

  async run(): Promise<Listed<'queues', Queue>> {
    const result = await inspectKind('queues', await this.parseOptions())
    return withList('queues', this.show(result, QUEUES_VIEW))
  }
}
