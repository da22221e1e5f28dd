import { TREE, TREE_INPUT_ARG } from '../../cli/flags/tree.ts'
import { SECRETS } from '../../cli/flags/value.ts'
import { PIPES, ShellCommand } from '../../cli/shell-command.ts'
import { takesBytes } from '../../cli/terminal/stdout.ts'
import { openInput } from '../../input/open.ts'
import { shellIn } from '../../operations/snapshot/browse/shell.ts'
import { shellText } from '../../render/snapshot/shell.ts'
import { openOfflineTree } from '../../znodes/offline.ts'
import { withoutSecret } from '../../znodes/value.ts'

export default class SnapshotShell extends ShellCommand {
  static override summary = 'Browse a snapshot or data directory in an interactive shell.'
  static override description =
    'Load the tree once and run ls, cd, cat, stat, tree, find and du on it, with history and path completion. Type "help" to list the commands. No files are changed.\n\nCommands can also be piped in. Results go to stdout, and the exit code is that of the first command that failed.'
  static override examples = [
    {
      description: 'Run commands from a pipe; without one, the shell is interactive.',
      command: "printf 'cd /app\\nls -l\\n' | <%= config.bin %> <%= command.id %>",
    },
    {
      description: 'Inspect a znode in the files of a member, through ssh.',
      command: "echo 'stat /app' | <%= config.bin %> <%= command.id %> -c ssh://zk1 --sudo",
    },
    {
      description: 'Inspect it in a directory, as of a zxid.',
      command: "echo 'stat /app' | <%= config.bin %> <%= command.id %> version-2 --at 0x188",
    },
  ]
  static override related = ['snapshot ls', 'snapshot cat', 'snapshot stat', 'snapshot tree', 'snapshot show']
  static override archiveInputs = ['place', '--config', '--log-dir']
  static override args = { place: TREE_INPUT_ARG }
  static override flags = { ...PIPES, ...SECRETS, ...TREE }
  protected override readonly jsonAlternative: string = 'ls, stat, tree or du'

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SnapshotShell)
    const source = await openOfflineTree(await openInput({ ...this.input(flags), location: args.place }, 'tree'))
    this.report(source.findings)
    const shell = shellIn(source)
    await this.interpret({
      ...shell,
      allowsPipes: flags.pipes,
      evaluate: async (words) => {
        const response = await shell.evaluate(words)
        const shouldRedact = response.kind === 'value' && !flags['show-secrets']
        const shownResponse = shouldRedact ? { ...response, value: withoutSecret(response.value) } : response
        const value = shownResponse.kind === 'value' ? shownResponse.value : undefined
        const isExact = value !== undefined && value.decoded === undefined && takesBytes(this.redirection)
        this.output.write(isExact ? (value.bytes ?? '') : shellText(shownResponse, source, this.stdoutTerminal))
      },
    })
  }
}
