import { example, StreamCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import {
  DUMP_FORMAT,
  kindFlag,
  NODE_SELECTION,
  NODE_VALUES,
  PATH_PATTERN,
  SNAPSHOT_INPUT_ARG,
} from '../../cli/flags/snapshot.ts'
import { TREE, treeExitCode } from '../../cli/flags/tree.ts'
import { DECODE, parquetOutputOf, valueOptions } from '../../cli/flags/value.ts'
import { DUMP_KINDS, type DumpKind, dumpSnapshot } from '../../operations/snapshot/dump.ts'
import { parquetSummary } from '../../render/parquet/summary.ts'
import { type SnapshotRenderer, snapshotRenderer } from '../../render/snapshot/dump.ts'
import type { SnapshotLine } from '../../render/snapshot/json.ts'

export type JsonLine = SnapshotLine

export default class SnapshotDump extends StreamCommand {
  static override summary = 'Dump the znodes and sessions in a snapshot.'
  static override description =
    'Print every znode with its value, ACL and stored stat, plus sessions, digest and last zxid, in file order. The stored cversion counts only child creations. With a selection flag or --format parquet, only znodes are printed unless --kind names other entries.\n\nA snapshot file is read in constant memory, without a JVM. For a data directory, the logs are replayed in memory on the newest usable snapshot up to --at.\n\nChecksums are at the end of the file, so corruption may be detected after output has started. A mismatch or a truncated file is reported on stderr, and the exit code is 3.'
  static override examples = [
    example('Dump the tree of this host.'),
    example(
      'Print the znodes under a path through ssh, as JSON lines.',
      "--path '/app/**' --format jsonl -c ssh://zk1 --sudo",
    ),
    example('Print the znodes of a snapshot that have a digest ACL.', "version-2/snapshot.184 --acl 'digest:*'"),
    example(
      'Export one row per znode for DuckDB, Spark or Trino; see "zkops help parquet".',
      '--format parquet --output znodes.parquet version-2',
    ),
  ]
  static override related = ['snapshot diff', 'snapshot convert']
  static override archiveInputs = ['place', '--config', '--log-dir']
  static override args = { place: SNAPSHOT_INPUT_ARG }
  static override flags = {
    ...DUMP_FORMAT,
    path: PATH_PATTERN,
    kind: kindFlag(DUMP_KINDS),
    ...NODE_SELECTION,
    decode: DECODE,
    ...NODE_VALUES,
    ...TREE,
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SnapshotDump)
    const parquet = parquetOutputOf(flags)
    const defaultKinds: DumpKind[] | undefined = flags.format === 'parquet' ? ['node'] : undefined
    const parts = dumpSnapshot({
      ...flags,
      owner: flags.owner?.value,
      ownerHexReading: flags.owner?.hexReading,
      kind: (flags.kind as readonly DumpKind[] | undefined) ?? defaultKinds,
      ...this.input(flags),
      location: args.place,
    })
    const options = { style: this.stdoutTerminal.style, ...valueOptions(flags), decoded: flags.decode }
    if (flags.format !== 'parquet') {
      const render = snapshotRenderer({ ...options, format: flags.format }, (text) => this.output.write(text))
      return this.render(parts, render)
    }
    const { snapshotParquet } = await import('../../render/snapshot/parquet.ts')
    const { writeParquetFile } = await import('../../datadir/write/parquet-file.ts')
    const rows = await writeParquetFile({ ...parquet!, version: this.config.version }, async (output) => {
      const table = snapshotParquet(options, output)
      await this.render(parts, table.add)
      return table.finish()
    })
    const hasFailed = Boolean(process.exitCode)
    this.print(parquetSummary(parquet!.file, rows, hasFailed))
  }

  private async render(parts: ReturnType<typeof dumpSnapshot>, render: SnapshotRenderer): Promise<void> {
    for await (const part of parts) {
      render(part)
      if (part.kind === 'file' || part.kind === 'end') {
        this.output.flush()
        this.report(part.findings)
        if (part.kind === 'file') process.exitCode = treeExitCode(part.findings)
        else if (!part.readable) process.exitCode = ExitCode.Input
      }
    }
  }
}
