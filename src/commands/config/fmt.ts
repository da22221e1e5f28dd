import * as Args from '@oclif/core/args'
import { example } from '../../cli/base-command.ts'
import { ChangeCommand } from '../../cli/change-command.ts'
import { type FormattedText, formatStdin, planFmt } from '../../operations/config/fmt.ts'
import { fmtText } from '../../render/config/fmt.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'

export default class ConfigFmt extends ChangeCommand {
  static override summary = 'Format configuration files.'
  static override description =
    'Write one key=value per line, with Unix line endings and no surrounding whitespace. Order, comments, duplicates, escapes and values are preserved. Trailing whitespace is removed: servers reject it in server.N entries and ignore it elsewhere.\n\nChanges are shown as a diff first, and the old file is kept. With -, read standard input and print the result.'
  static override examples = [
    example('Preview the changes.', 'conf/zoo.cfg --dry-run'),
    { description: 'Format standard input.', command: 'cat conf/zoo.cfg | <%= config.bin %> <%= command.id %> -' },
  ]
  static override related = ['config lint', 'config explain', 'config diff', 'roll config']
  static override completion = { files: 'config' } as const
  static override strict = false
  static override args = {
    files: Args.string({
      description: 'configuration files, directories with a subdirectory per member, or - for standard input',
      required: true,
    }),
  }

  async run(): Promise<PlanResult | ChangeResult | FormattedText> {
    const { argv, flags } = await this.parse(ConfigFmt)
    const paths = argv as string[]
    if (paths.length === 1 && paths[0] === '-') {
      const formatted = await formatStdin(this.signal)
      if (!this.jsonEnabled()) this.output.write(Buffer.from(formatted.text, formatted.encoding))
      return formatted
    }
    const { change, diffs } = planFmt(paths)
    this.print(fmtText(diffs, this.stdoutTerminal.style))
    return this.change(change, flags)
  }
}
