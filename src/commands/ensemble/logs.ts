import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, StreamCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { textOrJsonl } from '../../cli/flags/common.ts'
import { LIVE, liveOptions, SHOWN_MEMBERS, SUDO_PASSWORD } from '../../cli/flags/live.ts'
import { TIME_ZONE, time } from '../../cli/flags/time.ts'
import { type Level, parseLevel } from '../../operations/diagnose/logs/lines.ts'
import { streamLogs } from '../../operations/diagnose/logs/logs.ts'
import { countOf } from '../../render/common/amounts.ts'
import { printable } from '../../render/common/style.ts'
import { type ServerLineJson, serverLineJson, serverLinesText } from '../../render/ensemble/logs.ts'
import { ambiguousTime, earliestMs, isBetweenReadings, isZoneless } from '../../support/ambiguity.ts'
import { parseServerId } from '../../support/id64.ts'
import { warn } from '../../support/warn.ts'

export type JsonLine = ServerLineJson

const DEFAULT_LINES = 20
const MAX_LINES = 100_000
const { ensemble, connect, sudo, inventory, timeout } = LIVE

export default class EnsembleLogs extends StreamCommand {
  static override summary = 'Print and follow the server logs of all members.'
  static override description = [
    'Find the logs in files, journals, containers and pods, and merge them by time, across rotation. Secrets are redacted as in a diagnostic bundle. The servers need not run.',
    'A terminal omits the lines of status queries and of your own zkops sessions, unless you pass --verbose. Exits with 1 if the log of a member cannot be read.',
  ].join('\n\n')
  static override examples = [
    example('Show the latest lines of the server on this host.'),
    example(
      'Show the problems of servers 1 and 2 in the last hour, through ssh.',
      '1 2 --level warn --since 1h -c ssh://zk1 --sudo',
    ),
    example('Show the latest lines of all containers.', '-c docker://zk1'),
  ]
  static override related = ['diagnose', 'ensemble status', 'log tail']
  static override completion = { id: 'server' } as const
  static override strict = false
  static override args = { id: Args.string({ description: 'server ids, as with --member' }) }
  static override flags = {
    follow: Flags.boolean({ char: 'f', summary: 'Print new lines until interrupted.' }),
    lines: Flags.integer({
      char: 'n',
      summary: `Number of latest lines per member (default: ${DEFAULT_LINES}, or all with --since).`,
      helpValue: '<n>',
      min: 0,
      max: MAX_LINES,
    }),
    since: time({ summary: 'Earliest time, or maximum age.' }),
    level: Flags.custom<Level>({
      summary: 'Lowest level to show: debug, info, warn or error.',
      helpValue: '<level>',
      parse: async (input) => parseLevel(input),
    })(),
    member: SHOWN_MEMBERS,
    format: textOrJsonl(),
    ...TIME_ZONE,
    ...{ ensemble, connect, sudo, inventory, timeout },
    ...SUDO_PASSWORD,
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(EnsembleLogs)
    const { since, follow, level = 'debug', member = [] } = flags
    const { style, isTTY, width } = this.stdoutTerminal
    const isText = flags.format !== 'jsonl'
    const isScreen = isText && isTTY && !style.verbose
    const defaultLines = since === undefined ? DEFAULT_LINES : undefined
    await streamLogs({
      ids: [...(argv as string[]).map(parseServerId), ...member],
      target: await this.targets.hosts(liveOptions(flags)),
      sinceMs: since && earliestMs(since),
      lines: flags.lines ?? defaultLines,
      level,
      follow,
      omitsProbes: isScreen,
      signal: this.signal,
      onLines: (lines) => {
        if (isZoneless(since) && lines.some(({ timeMs }) => isBetweenReadings(timeMs, since))) {
          throw ambiguousTime(since, 'its readings select different lines')
        }
        const text = isText
          ? serverLinesText(lines, style, isScreen ? width : undefined)
          : lines.map(serverLineJson).join('')
        this.output.write(text)
        this.output.flush()
      },
      onProblem: (text) => {
        warn(text)
        process.exitCode = ExitCode.Findings
      },
      onNote: (text) => {
        if (!isScreen) this.note(printable(`note: ${text}`))
      },
      onOmitted: (count) =>
        this.note(`${countOf(count, 'line')} of status queries and zkops sessions omitted (--verbose for all)`),
      onSources: (id, names) => this.note(printable(`Server ${id} logs to ${names.join(' and ')}.`)),
    })
    if (process.exitCode === ExitCode.Findings) this.suggestAccess('input.unreadable')
  }
}
