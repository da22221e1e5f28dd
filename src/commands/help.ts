import * as Args from '@oclif/core/args'
import { ZkopsCommand } from '../cli/base-command.ts'
import { helpText, pageMarkdown, TABLES } from '../cli/help.ts'
import { isTopic } from '../support/words/find-command.ts'

export default class Help extends ZkopsCommand {
  static override summary = 'Show help for a command, a guide or a reference page.'
  static override description =
    'Pass a command, a guide such as server-does-not-start, or a reference page such as inventory. Without one, all are listed. "exit-codes" and "environment" each print a table.\n\nFor a topic that also has a page, such as roll, both are shown. In a pipe the output is plain text, as in "zkops help backup | less".'
  static override examples = [
    { description: 'List the exit codes.', command: '<%= config.bin %> help exit-codes' },
    { description: 'Show the help of one command.', command: '<%= config.bin %> help log dump' },
    { description: 'Read a guide.', command: '<%= config.bin %> help server-does-not-start' },
  ]
  static override related = ['explain', 'schema', 'completion', 'demo', 'sandbox up']
  static override strict = false
  static override args = { topic: Args.string({ description: 'command, topic, guide or reference page' }) }

  async run(): Promise<{ topic: string; text: string }> {
    const { argv } = await this.parse(Help)
    const topic = (argv as string[]).join(' ')
    const text = TABLES[topic]?.() ?? (await this.textOf(topic, argv as string[]))
    this.print(text)
    return { topic, text }
  }

  private async textOf(topic: string, words: readonly string[]): Promise<string> {
    const { root } = this.config
    const page = pageMarkdown(root, topic)
    const hasCommands = page === undefined || isTopic(this.program.ids, topic) || this.program.ids.includes(topic)
    const commands = hasCommands ? await helpText(root, this.program, words) : ''
    if (page === undefined) return commands
    const { pageText } = await import('../render/markdown/terminal.ts')
    return commands + pageText(page, this.stdoutTerminal)
  }
}
