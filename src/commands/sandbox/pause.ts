import { example } from '../../cli/base-command.ts'
import { ServerCommand } from '../../cli/server-command.ts'
import { type SandboxStatus, sandboxAct } from '../../operations/sandbox/sandbox.ts'

export default class SandboxPause extends ServerCommand {
  static override summary = 'Pause sandbox servers to simulate a hang.'
  static override description =
    'Send SIGSTOP to the servers (default: all). Their ports still accept connections, but nothing responds.'
  static override examples = [example('Pause one server.', 'rehearsal 2'), example('Pause all servers.', 'rehearsal')]
  static override related = ['sandbox kill', 'sandbox resume', 'sandbox stop', 'sandbox start']

  async run(): Promise<SandboxStatus> {
    return this.apply((options) => sandboxAct('pause', options))
  }
}
