import { example } from '../../cli/base-command.ts'
import { ServerCommand } from '../../cli/server-command.ts'
import { type SandboxStatus, sandboxAct } from '../../operations/sandbox/sandbox.ts'

export default class SandboxStop extends ServerCommand {
  static override summary = 'Stop sandbox servers gracefully.'
  static override description =
    'Send SIGTERM to the servers (default: all) and wait until they exit, as a service manager does. "zkops sandbox start" restarts them with their data.'
  static override examples = [example('Stop one server.', 'rehearsal 2'), example('Stop all servers.', 'rehearsal')]
  static override related = ['sandbox kill', 'sandbox pause', 'sandbox resume', 'sandbox start']

  async run(): Promise<SandboxStatus> {
    return this.apply((options) => sandboxAct('stop', options))
  }
}
