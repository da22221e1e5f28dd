import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { type SandboxList, sandboxLs } from '../../operations/sandbox/sandbox.ts'
import { sandboxListText } from '../../render/sandbox/sandbox.ts'

export default class SandboxLs extends ZkopsCommand {
  static override summary = "List the current user's sandboxes."
  static override description = 'List every sandbox that has not been deleted, whether or not its servers are running.'
  static override examples = [example('List all sandboxes.'), example('Print the result as JSON.', '--json')]
  static override related = ['sandbox up', 'sandbox status', 'sandbox logs', 'sandbox down']

  async run(): Promise<SandboxList> {
    await this.parse(SandboxLs)
    const list = await sandboxLs(this.context)
    return this.present(list, sandboxListText)
  }
}
