import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { formatFlag, html, juteMaxbuffer } from '../../cli/flags/common.ts'
import { DATA_DIR_FLAGS, MEMBER } from '../../cli/flags/input.ts'
import { LOG_INPUTS_ARG, WINDOW } from '../../cli/flags/log.ts'
import { RAW_CSV } from '../../cli/flags/value.ts'
import { resolveSelection } from '../../datadir/read/log-selection.ts'
import { writeHtmlReport } from '../../datadir/write/write-page.ts'
import { openInput } from '../../input/open.ts'
import { dumpFilter } from '../../operations/log/dump-filter.ts'
import type { StatLogResult } from '../../operations/log/stat/result.ts'
import { statLogs } from '../../operations/log/stat/stat.ts'
import { statText } from '../../render/log/stat.ts'

const TOP = 10
/** Keeps the text output within one screen. */
const TOP_IN_TEXT = 5

export default class LogStat extends ZkopsCommand {
  static override summary = 'Show transaction log statistics by type, path, session and time.'
  static override description =
    'Report counts and bytes by type, path prefix, path and session, failed requests by error code, rates over time, the largest records, and disk usage. For the times of elections, see "zkops help logs".\n\nA record counts in full, once for each distinct path that it writes, including paths in a multi or closeSession; checks and failed operations write none. Memory use is constant: with very many paths, the lists become estimates with an error bound, unless you pass --exact.\n\nA damaged log is counted as far as a server would read it, and the exit code is 3.'
  static override examples = [
    example('Find the heaviest writers in the logs of this host.'),
    example(
      'Group the last day of a member by top-level path, through ssh.',
      '--depth 1 --since 1d -c ssh://zk1 --sudo',
    ),
    example('Write an HTML report on a directory.', 'version-2 --html writes.html'),
    example('Export every written path as CSV.', 'version-2 --exact --top 1000000 --format csv'),
  ]
  static override related = ['log dump', 'log tail', 'log history', 'log session']
  static override archiveInputs = ['files', '--config', '--log-dir']
  static override strict = false
  static override args = { files: LOG_INPUTS_ARG }
  static override flags = {
    format: formatFlag(['csv']),
    top: Flags.integer({
      summary: `Maximum rows per list (default: ${TOP}, or ${TOP_IN_TEXT} in text output).`,
      min: 1,
    }),
    depth: Flags.integer({ summary: 'Number of path components in a prefix.', min: 1, default: 2 }),
    exact: Flags.boolean({ summary: 'Count all paths exactly, using about 130 bytes of memory per path.' }),
    html,
    ...RAW_CSV,
    ...WINDOW,
    ...DATA_DIR_FLAGS,
    ...MEMBER,
    'jute-maxbuffer': juteMaxbuffer,
  }

  async run(): Promise<StatLogResult> {
    const { argv, flags } = await this.parse(LogStat)
    const logs = await openInput({ ...this.input(flags), logPaths: argv as string[], window: flags }, 'logs')
    this.report(logs.findings)
    const result = await statLogs({
      ...logs,
      filter: dumpFilter(await resolveSelection(flags, logs)),
      top: flags.top ?? TOP,
      depth: flags.depth,
      exact: flags.exact,
    })

    if (!this.jsonEnabled()) {
      if (flags.format === 'csv') {
        this.report(result.findings)
        const { statCsv } = await import('../../render/log/stat-csv.ts')
        this.print(statCsv(result, { rawCsv: flags['raw-csv'] }))
      } else {
        this.print(statText(this.completed(result), this.stdoutTerminal.style, flags.top ?? TOP_IN_TEXT))
      }
    }
    await writeHtmlReport(flags.html, this.config.version, async (pageInfo) => {
      const { logStatPage } = await import('../../render/html/log-stat.ts')
      return logStatPage(result, pageInfo)
    })
    if (!result.readable) process.exitCode = ExitCode.Input
    return result
  }
}
