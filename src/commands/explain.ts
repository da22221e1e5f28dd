import * as Args from '@oclif/core/args'
import { ZkopsCommand } from '../cli/base-command.ts'
import { type Explanation, explainCodeOrMessage, listExplanations } from '../operations/meta/explain.ts'
import { explanationList, explanationText } from '../render/meta/explain.ts'

export default class Explain extends ZkopsCommand {
  static override summary = 'Explain a code, or a pasted ZooKeeper error message.'
  static override description =
    'Show the cause, evidence, remedy and source of a code such as log.torn-tail or refused.locked. Errors show their code with --json. Without a code, list all codes.\n\nA message or stack trace from the log of a server or client is matched to its code, whatever numbers and paths it contains.'
  static override examples = [
    { description: 'Explain a torn log tail.', command: '<%= config.bin %> explain log.torn-tail' },
    {
      description: 'Find the code for a server message.',
      command: "<%= config.bin %> explain 'The current epoch, 1, is older than the last zxid, 8589934605'",
    },
    { description: 'List all codes.', command: '<%= config.bin %> explain' },
  ]
  static override related = ['diagnose', 'schema', 'help', 'completion']
  static override completion = { code: 'finding' } as const
  static override strict = false
  static override args = {
    code: Args.string({ description: 'code of a finding, refusal or error, or a ZooKeeper error message' }),
  }

  async run(): Promise<Explanation | { codes: readonly Explanation[] }> {
    const { args, argv } = await this.parse(Explain)
    if (args.code === undefined) {
      const codes = await listExplanations()
      this.print(explanationList(codes))
      return { codes }
    }
    const explanation = await explainCodeOrMessage(argv.join(' '))
    return this.present(explanation, explanationText)
  }
}
