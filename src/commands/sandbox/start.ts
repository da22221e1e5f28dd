import { example } from '../../cli/base-command.ts'
import { zookeeperRelease } from '../../cli/flags/common.ts'
import { ServerCommand } from '../../cli/server-command.ts'
import { type SandboxStatus, sandboxAct } from '../../operations/sandbox/sandbox.ts'

export default class SandboxStart extends ServerCommand {
  static override summary = 'Start stopped sandbox servers.'
  static override description =
    'Start the servers (default: all) with their existing data. If they can form a quorum, wait until they serve requests.'
  static override examples = [example('Start one server.', 'rehearsal 2'), example('Start all servers.', 'rehearsal')]
  static override related = ['sandbox kill', 'sandbox pause', 'sandbox resume', 'sandbox stop']

  static override flags = {
    ...ServerCommand.flags,
    zookeeper: zookeeperRelease({
      summary: 'ZooKeeper release or release line to run from now on (default: unchanged).',
    }),
  }

  async run(): Promise<SandboxStatus> {
    return this.apply((options) => sandboxAct('start', options))
  }
}
