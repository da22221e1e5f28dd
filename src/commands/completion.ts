import * as Args from '@oclif/core/args'
import { example, StreamCommand } from '../cli/base-command.ts'
import { complete, completionScript, SHELLS } from '../operations/meta/complete/complete.ts'
import { completionText } from '../render/meta/completion.ts'

export default class Completion extends StreamCommand {
  static override summary = 'Print a shell completion script for bash, zsh or fish.'
  static override description =
    'Load the script from ~/.bashrc, save it as _zkops in an fpath directory, or save it as ~/.config/fish/completions/zkops.fish.\n\nTab then completes commands, flags and their values, ensembles and servers in zkops.yaml, sandboxes, finding codes, file names, and znode paths inside a snapshot. No server is contacted.\n\nWith words after --, print their completions instead. The scripts use this form.'
  static override examples = [
    example('Print the bash script; load it with eval "$(…)" in ~/.bashrc.', 'bash'),
    example('Print the zsh script; save it as _zkops in an fpath directory.', 'zsh'),
    example('List the completions of "log d".', 'fish -- log d'),
  ]
  static override related = ['explain', 'schema', 'help']
  static override strict = false
  static override args = {
    shell: Args.string({ description: 'shell to generate the script for', options: [...SHELLS], required: true }),
    words: Args.string({ description: 'words typed so far, after --' }),
  }
  protected override readonly jsonAlternative = 'the plain output'

  async run(): Promise<void> {
    const { args, argv } = await this.parse(Completion)
    const { root } = this.config
    const shell = args.shell as (typeof SHELLS)[number]
    const isCompletionRequest = this.argv.includes('--')
    const words = (argv as string[]).slice(1)
    this.output.write(
      isCompletionRequest ? completionText(await complete(root, shell, words)) : completionScript(root, shell),
    )
  }
}
