import type { Service } from '../../apps/service.ts'
import { example } from '../../cli/base-command.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { inspectKind, type Listed, withList } from '../../operations/inspect/inspect.ts'
import { SERVICES_VIEW } from '../../render/inspect/recipes.ts'

export default class InspectServices extends InspectCommand {
  static override summary = 'List the instances registered for service discovery.'
  static override description =
    'Find the services of Curator discovery, Spring Cloud and Dubbo, and show the address, state and session of each instance. Payloads and URL parameters are not printed, because they can contain credentials.\n\n--history adds the instances that joined and left, with the cause.\n\nWithout DIR, the running ensemble is read. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable.'
  static override examples = [
    example('List the services in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Show which instances joined and left.', 'version-2 --history'),
  ]
  static override related = ['inspect', 'ensemble sessions']

  async run(): Promise<Listed<'services', Service>> {
    const result = await inspectKind('services', await this.parseOptions())
    return withList('services', this.show(result, SERVICES_VIEW))
  }
}
