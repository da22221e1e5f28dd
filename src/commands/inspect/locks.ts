import type { Lock } from '../../apps/locks.ts'
import { example } from '../../cli/base-command.ts'
import { HISTORY, INSPECT, WATCHES } from '../../cli/flags/inspect.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { inspectKind, type Listed, withList } from '../../operations/inspect/inspect.ts'
import { LOCKS_VIEW } from '../../render/inspect/recipes.ts'

export default class InspectLocks extends InspectCommand {
  static override summary = 'Show who holds each lock and who waits for it.'
  static override description =
    "Find the mutexes, read-write locks and semaphores of Curator, kazoo and ZooKeeper's recipes. Show holders and waiters in order, with session, age and fencing token. Live, also show client addresses and check for a herd effect, if the servers expose them.\n\n--history adds hold and wait times, and who broke a lock.\n\nWithout DIR, the running ensemble is read. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable."
  static override examples = [
    example('Show the locks in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Show hold and wait times in a subtree.', 'version-2 --root /app --history'),
  ]
  static override related = ['inspect', 'inspect elections', 'ensemble sessions', 'ensemble watches']
  static override flags = { ...HISTORY, ...WATCHES, ...INSPECT }

  async run(): Promise<Listed<'locks', Lock>> {
    const result = await inspectKind('locks', await this.parseOptions())
    return withList('locks', this.show(result, LOCKS_VIEW))
  }
}
