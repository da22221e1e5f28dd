import { example } from '../../cli/base-command.ts'
import { ServerCommand } from '../../cli/server-command.ts'
import { type SandboxStatus, sandboxAct } from '../../operations/sandbox/sandbox.ts'

export default class SandboxKill extends ServerCommand {
  static override summary = 'Kill sandbox servers to simulate a crash.'
  static override description =
    'Send SIGKILL to the servers (default: all). No data is flushed, and the other members are not notified.'
  static override examples = [example('Kill one server.', 'rehearsal 2'), example('Kill all servers.', 'rehearsal')]
  static override related = ['sandbox pause', 'sandbox resume', 'sandbox stop', 'sandbox start']

  async run(): Promise<SandboxStatus> {
    return this.apply((options) => sandboxAct('kill', options))
  }
}
