import * as Args from '@oclif/core/args'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { type SandboxStatus, sandboxStatus } from '../../operations/sandbox/sandbox.ts'
import { sandboxText } from '../../render/sandbox/sandbox.ts'

export default class SandboxStatusCommand extends ZkopsCommand {
  static override summary = "Show the status of a sandbox's servers."
  static override description =
    "Show the connect string, and each server's role, state, process, ports and directories. The state is leading, following, observing, standalone, looking, starting, paused or down."
  static override examples = [
    example('Show one sandbox.', 'rehearsal'),
    example('Print the status and connect string as JSON.', 'rehearsal --json'),
  ]
  static override related = ['sandbox up', 'sandbox logs', 'sandbox ls', 'sandbox down']
  static override args = { name: Args.string({ description: 'sandbox name (default: the only sandbox)' }) }

  async run(): Promise<SandboxStatus> {
    const { args } = await this.parse(SandboxStatusCommand)
    const status = await sandboxStatus(args.name, this.context)
    return this.present(status, sandboxText)
  }
}
