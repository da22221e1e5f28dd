import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, StreamCommand } from '../../cli/base-command.ts'
import { sandboxLogs } from '../../operations/sandbox/sandbox.ts'

export default class SandboxLogs extends StreamCommand {
  static override summary = 'Print the server log of a sandbox member.'
  static override description =
    'Print everything that the server has logged since its first start. Check this when a server does not start.'
  static override examples = [
    example('Print the log of server 1.', 'rehearsal 1'),
    example('Count its INFO lines.', 'rehearsal server.1 | grep -c INFO'),
  ]
  static override related = ['sandbox up', 'sandbox status', 'sandbox ls', 'sandbox down']
  static override strict = false
  static override args = { name: Args.string({ description: 'sandbox name, followed by the server id' }) }
  static override flags = {
    follow: Flags.boolean({ char: 'f', summary: 'Keep printing new entries until interrupted.' }),
  }
  protected override readonly jsonAlternative = 'the plain output'

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(SandboxLogs)
    for await (const piece of sandboxLogs(argv as string[], { follow: flags.follow, signal: this.signal })) {
      this.output.write(piece)
      this.output.flush()
    }
  }
}
