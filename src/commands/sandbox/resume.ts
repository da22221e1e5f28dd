import { example } from '../../cli/base-command.ts'
import { ServerCommand } from '../../cli/server-command.ts'
import { type SandboxStatus, sandboxAct } from '../../operations/sandbox/sandbox.ts'

export default class SandboxResume extends ServerCommand {
  static override summary = 'Resume paused sandbox servers.'
  static override description = 'Send SIGCONT to servers paused by "zkops sandbox pause" (default: all).'
  static override examples = [example('Resume one server.', 'rehearsal 2'), example('Resume all servers.', 'rehearsal')]
  static override related = ['sandbox kill', 'sandbox pause', 'sandbox stop', 'sandbox start']

  async run(): Promise<SandboxStatus> {
    return this.apply((options) => sandboxAct('resume', options))
  }
}
