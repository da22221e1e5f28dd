import * as Flags from '@oclif/core/flags'
import { example, StreamCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { textOrJsonl } from '../../cli/flags/common.ts'
import { LIVE, liveContext, ZNODE } from '../../cli/flags/live.ts'
import { SECRETS } from '../../cli/flags/value.ts'
import { watchZnode } from '../../operations/znode/watch.ts'
import type { WatchEventJson } from '../../render/znode/json.ts'
import { watchEventLine } from '../../render/znode/watch.ts'

export type JsonLine = WatchEventJson

export default class ZnodeWatch extends StreamCommand {
  static override summary = 'Watch a znode for changes on a running ensemble.'
  static override description =
    'Print the current state, then a line each time the znode is created, changed or deleted, until interrupted. The znode does not have to exist yet. Read-only.\n\nWatches fire once and are set again, so rapid changes may appear as one, with the latest version. "zkops log tail" shows every transaction.'
  static override examples = [
    example('Watch the membership, and exit after the first line.', '/zookeeper/config --count 1'),
    {
      description: 'Watch children through one address for ten seconds, as JSON lines.',
      command: 'timeout 10 <%= config.bin %> <%= command.id %> /app --children --format jsonl -c zk1 | head -n 1',
    },
  ]
  static override related = ['znode ls', 'znode get', 'znode stat', 'znode tree']
  static override args = { znode: ZNODE }
  static override flags = {
    children: Flags.boolean({ summary: 'Also report added and removed children.' }),
    recursive: Flags.boolean({ char: 'R', summary: 'Also watch the descendants, up to 10,000 znodes.' }),
    count: Flags.integer({ summary: 'Exit after N lines.', min: 1 }),
    format: textOrJsonl(),
    ...SECRETS,
    'data-width': Flags.integer({ summary: 'Maximum characters of a value in text output.', min: 0, default: 60 }),
    ...LIVE,
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ZnodeWatch)
    const options = { format: flags.format, width: flags['data-width'], showSecrets: flags['show-secrets'] }
    const line = watchEventLine(options, this.stdoutTerminal.style)
    const hidesChildren = this.stdoutTerminal.isTTY && !flags.children && !flags.recursive
    await watchZnode(await this.target(flags), liveContext(this.signal), {
      path: args.znode,
      // A recursive watch reports each child on a line of its own.
      children: flags.children && !flags.recursive,
      recursive: flags.recursive,
      count: flags.count,
      onDenied: () => {
        process.exitCode = ExitCode.Input
      },
      onChange: (watchReport) => {
        this.output.write(line(watchReport))
        this.output.flush()
        const hasChildren = watchReport.event === 'is' && Boolean(watchReport.stat?.numChildren)
        if (hasChildren && hidesChildren) this.note('Children are not watched. Pass --children to report them.')
      },
    })
  }
}
