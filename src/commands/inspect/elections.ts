import type { Election } from '../../apps/elections.ts'
import { example } from '../../cli/base-command.ts'
import { HISTORY, INSPECT, WATCHES } from '../../cli/flags/inspect.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { inspectKind, type Listed, withList } from '../../operations/inspect/inspect.ts'
import { ELECTIONS_VIEW } from '../../render/inspect/recipes.ts'

export default class InspectElections extends InspectCommand {
  static override summary = 'Show the leader and the candidates of each election.'
  static override description =
    "Find Curator's LeaderLatch, ZooKeeper's election recipe and the master-worker pattern (/master and /workers). LeaderSelector and kazoo's Election look like locks, so they are shown only if --root is exactly their path.\n\n--history adds each change of leader, its cause and the time without one.\n\nWithout DIR, the running ensemble is read. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable."
  static override examples = [
    example('Show the elections in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Show every change of leader.', 'version-2 --history'),
  ]
  static override related = ['inspect', 'inspect locks', 'inspect hdfs', 'inspect yarn']
  static override flags = { ...HISTORY, ...WATCHES, ...INSPECT }

  async run(): Promise<Listed<'elections', Election>> {
    const result = await inspectKind('elections', await this.parseOptions())
    return withList('elections', this.show(result, ELECTIONS_VIEW))
  }
}
