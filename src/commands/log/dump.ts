import { example, StreamCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { BACKUP_SOURCE } from '../../cli/flags/backup.ts'
import { LOG_DUMP, LOG_INPUTS_ARG } from '../../cli/flags/log.ts'
import { parquetOutputOf, valueOptions } from '../../cli/flags/value.ts'
import { resolveSelection } from '../../datadir/read/log-selection.ts'
import { openInput } from '../../input/open.ts'
import { dumpLogs } from '../../operations/log/dump.ts'
import { dumpFilter } from '../../operations/log/dump-filter.ts'
import { type DumpRenderer, dumpRenderer } from '../../render/log/dump.ts'
import type { TxnJson } from '../../render/log/json-types.ts'
import { parquetSummary } from '../../render/parquet/summary.ts'
import { ZkopsError } from '../../support/errors.ts'

export type JsonLine = TxnJson

export default class LogDump extends StreamCommand {
  static override summary = 'Dump the transactions in transaction logs.'
  static override description =
    "Print exactly the records that a server would read, in zxid order across files, in constant memory and without a JVM. Accepts data, version-2 and backup directories, gzip or snappy files, and a backup repository with --repo.\n\n--decode recognizes JSON, text, integers, gzip, zlib, snappy, Java objects, HBase and Hadoop messages, Curator queue items, and ZooKeeper's configuration and quotas. For other formats, pass --decode-with a program that reads one value from stdin.\n\nDamage that ends a log early is reported on stderr with file and offset, and the exit code is 3. An incomplete last record, as left by a crash, is only a note."
  static override examples = [
    example('Dump the logs of this host.'),
    example('Print the failed requests of a member, through ssh.', '--errors -c ssh://zk1 --sudo'),
    example('Print those of a member in zkops.yaml.', '--errors --ensemble prod --member 2'),
    example(
      'Decode the changes under a path in one log, as JSON lines.',
      "version-2/log.1 --decode --path '/app/**' --format jsonl",
    ),
    example(
      'Export one row per operation for DuckDB, Spark or Trino; see "zkops help parquet".',
      '--format parquet --output history.parquet version-2',
    ),
  ]
  static override related = ['log tail', 'log stat', 'log history', 'log session']
  static override archiveInputs = ['files', '--config', '--log-dir']
  static override strict = false
  static override args = { files: LOG_INPUTS_ARG }
  static override flags = { ...LOG_DUMP, ...BACKUP_SOURCE }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(LogDump)
    const parquet = parquetOutputOf(flags)
    const command = flags['decode-with']
    const altersData = flags['no-data'] || flags.decode || command !== undefined
    if (flags.format === 'toolkit' && altersData) {
      throw new ZkopsError('usage', '--format toolkit cannot be combined with --no-data, --decode or --decode-with')
    }

    const decode = command === undefined ? flags.decode : { command }
    const logs = await openInput({ ...this.input(flags), logPaths: argv as string[], window: flags }, 'logs')
    this.report(logs.findings)
    const filter = dumpFilter({ ...flags, ...(await resolveSelection(flags, logs)), minBytes: flags['min-bytes'] })
    const parts = dumpLogs({ ...logs, filter, limit: flags.limit, passFlawed: flags.format === 'toolkit', decode })
    const options = { style: this.stdoutTerminal.style, ...valueOptions(flags), decoded: Boolean(decode) }
    if (flags.format !== 'parquet') {
      const renderer = dumpRenderer({ ...options, format: flags.format }, (text) => this.output.write(text))
      // A decoder program or standard input can be slow, so flush after each batch.
      return this.render(parts, renderer, { isSlow: command !== undefined || argv.includes('-') })
    }

    const { txnParquet } = await import('../../render/log/txn-parquet.ts')
    const { writeParquetFile } = await import('../../datadir/write/parquet-file.ts')
    const rows = await writeParquetFile({ ...parquet!, version: this.config.version }, async (output) => {
      const table = txnParquet(options, output)
      await this.render(parts, { records: table.add }, { isSlow: false })
      return table.finish()
    })
    const hasFailed = Boolean(process.exitCode)
    this.print(parquetSummary(parquet!.file, rows, hasFailed))
  }

  private async render(
    parts: ReturnType<typeof dumpLogs>,
    renderer: DumpRenderer,
    { isSlow }: { isSlow: boolean },
  ): Promise<void> {
    for await (const part of parts) {
      if (part.kind === 'records') {
        renderer.records(part)
        if (isSlow) this.output.flush()
      } else {
        renderer.end?.(part)
        this.output.flush()
        this.report(part.findings)
        if (!part.readable) process.exitCode = ExitCode.Input
      }
    }
  }
}
