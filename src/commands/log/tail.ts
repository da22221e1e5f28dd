import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, StreamCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { formatFlag, juteMaxbuffer } from '../../cli/flags/common.ts'
import { DATA_DIR_FLAGS, MEMBER } from '../../cli/flags/input.ts'
import { TXN_DATA, TXN_SELECTION } from '../../cli/flags/log.ts'
import { valueOptions } from '../../cli/flags/value.ts'
import { resolveSelection } from '../../datadir/read/log-selection.ts'
import { openInput } from '../../input/open.ts'
import { isRepositoryPath } from '../../input/repository.ts'
import { dumpFilter } from '../../operations/log/dump-filter.ts'
import { tailLogs } from '../../operations/log/tail/tail-logs.ts'
import { type DumpRenderer, dumpRenderer } from '../../render/log/dump.ts'
import { ZkopsError } from '../../support/errors.ts'

export default class LogTail extends StreamCommand {
  static override summary = "Print the latest transactions, or follow a live server's log."
  static override description =
    'Print the last records in the format of "zkops log dump". --follow then prints each new record once it is complete, across log rollovers. If you pass a log file, it starts there and continues with newer logs in the same directory.\n\nSafe on a running server. Truncation by a new leader, a zxid jump (snapshot sync) and a damaged tail are reported on stderr.'
  static override examples = [
    example('Print the last ten transactions of this host.'),
    example('Print the last five failed requests of a member, through ssh.', '-n 5 --errors -c ssh://zk1 --sudo'),
    {
      description: 'Follow changes under a path, as JSON lines.',
      command:
        "timeout 2 <%= config.bin %> <%= command.id %> -f -n 3 --path '/app/**' --format jsonl version-2 | head -n 3",
    },
  ]
  static override related = ['log dump', 'log stat', 'log history', 'log session']
  static override completion = { place: 'log' } as const
  static override args = {
    place: Args.string({ description: 'data directory, version-2 directory or log file' }),
  }
  static override flags = {
    format: formatFlag(['jsonl', 'csv']),
    lines: Flags.integer({ char: 'n', summary: 'Number of existing records to print.', min: 0, default: 10 }),
    follow: Flags.boolean({ char: 'f', summary: 'Keep printing new entries until interrupted.' }),
    ...TXN_SELECTION,
    ...TXN_DATA,
    ...DATA_DIR_FLAGS,
    ...MEMBER,
    'jute-maxbuffer': juteMaxbuffer,
  }

  async run(): Promise<void> {
    const { args, flags: typedFlags } = await this.parse(LogTail)
    this.followsFiles = typedFlags.follow
    const flags = await this.withDefaultInput(typedFlags, [args.place], { inPlace: true, members: 'first' })
    const command = flags['decode-with']
    const decode = command === undefined ? flags.decode : { command }
    const paths = args.place === undefined ? [] : [args.place]
    if (flags.follow && paths.some(isRepositoryPath)) throw new ZkopsError('usage', 'cannot follow a backup repository')
    if (flags.follow && flags.member !== undefined) {
      throw new ZkopsError('usage', 'cannot follow the log of --member, an address or --sudo', {
        hint: 'Run the command on the member, or watch the changes with "zkops znode watch".',
      })
    }

    const logs = await openInput({ ...this.input(flags), logPaths: paths }, 'logs')
    this.report(logs.findings)
    const filter = dumpFilter({ ...flags, ...(await resolveSelection(flags, logs)) })
    const renderer = dumpRenderer(
      {
        format: flags.format,
        style: this.stdoutTerminal.style,
        ...valueOptions(flags),
        decoded: Boolean(decode),
      },
      (text) => this.output.write(text),
    )
    const options = { location: logs.logPaths[0]!, lines: flags.lines, follow: flags.follow, filter, decode }
    await this.render(tailLogs({ ...logs, ...options }), renderer, flags.follow)
  }

  private async render(parts: ReturnType<typeof tailLogs>, renderer: DumpRenderer, follow: boolean): Promise<void> {
    for await (const part of parts) {
      if (part.kind === 'records') renderer.records(part)
      // With --follow, the reader is waiting for each record. Otherwise the final flush is sufficient.
      if (follow || part.kind === 'note') this.output.flush()
      if (part.kind === 'note') {
        this.report(part.findings)
        if (!part.readable) process.exitCode = ExitCode.Input
      }
    }
  }
}
