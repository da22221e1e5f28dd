import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { type SandboxDownResult, sandboxDown } from '../../operations/sandbox/sandbox.ts'
import { sandboxDownText } from '../../render/sandbox/sandbox.ts'

export default class SandboxDown extends ZkopsCommand {
  static override summary = 'Stop and delete a sandbox.'
  static override description =
    'Stop all servers of the sandbox and delete their files, including any left by a killed zkops process. With --keep-data, the servers are shut down gracefully and the files are kept.'
  static override examples = [
    example('Stop a sandbox and keep its data directories.', 'rehearsal --keep-data'),
    example('Delete a sandbox.', 'other'),
  ]
  static override related = ['sandbox up', 'sandbox status', 'sandbox logs', 'sandbox ls']
  static override args = { name: Args.string({ description: 'sandbox name (default: the only sandbox)' }) }
  static override flags = { 'keep-data': Flags.boolean({ summary: 'Keep the files of the sandbox.' }) }

  async run(): Promise<SandboxDownResult> {
    const { args, flags } = await this.parse(SandboxDown)
    const result = await sandboxDown(args.name, flags['keep-data'])
    return this.present(result, sandboxDownText)
  }
}
