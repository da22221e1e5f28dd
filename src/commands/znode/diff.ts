import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { treeEnsemble } from '../../cli/default-input.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { IDENTITY, REPO } from '../../cli/flags/backup.ts'
import { accept, directoryFlag, juteMaxbuffer, textOrJsonl } from '../../cli/flags/common.ts'
import { LIVE, liveContext, liveOptions, optionsAt, RATE } from '../../cli/flags/live.ts'
import { NODE_VALUES } from '../../cli/flags/snapshot.ts'
import { TIME_ZONE } from '../../cli/flags/time.ts'
import { pointInTimeFlag, TREE, treeExitCode } from '../../cli/flags/tree.ts'
import { valueOptions } from '../../cli/flags/value.ts'
import { parseWritablePath } from '../../cli/flags/znode-change.ts'
import { diffZnodes, type ZnodeDiffResult } from '../../operations/znode/diff/diff.ts'
import { type DifferenceLine, differenceLine, diffSummaryText } from '../../render/znode/diff.ts'

export type JsonLine = DifferenceLine

const path = (summary: string) => Flags.string({ summary, helpValue: '<path>', parse: parseWritablePath })

export default class ZnodeDiff extends ZkopsCommand {
  static override summary = 'Compare a subtree in ensembles, data directories or exports.'
  static override description = [
    'Report the znodes that were added or removed from A to B, or whose value, ACL or type differs. Versions, zxids and times are ignored, and so is /zookeeper with the quotas. Read-only.',
    'Each side is an export file, a data directory or snapshot, or "live" for the selected ensemble. Name another ensemble as live:NAME or live:HOST:PORT.',
    'Exit codes: 0 if the subtrees are equal, 1 if they differ or a redacted, masked or unreadable part could not be compared.',
  ].join('\n\n')
  static override examples = [
    example('Show what has changed since an export.', 'app.jsonl live'),
    example(
      'Compare a subtree of a data directory with the ensemble at an address.',
      'zk-data live --path /app/queue -c zk1',
    ),
  ]
  static override related = ['snapshot diff', 'znode export', 'znode restore']
  static override completion = { a: 'file', b: 'file' } as const
  static override archiveInputs = ['a', 'b', '--log-dir', '--log-dir-a', '--log-dir-b']
  static override args = {
    a: Args.string({ description: 'live, live:ENSEMBLE, export file, data directory or snapshot', required: true }),
    b: Args.string({ description: 'the other side, in the same form', default: 'live' }),
  }
  static override flags = {
    path: path('Subtree to compare (default: that of the export, or /).'),
    'path-b': path('Subtree of B, if it has another path than in A.'),
    'no-ephemerals': Flags.boolean({ summary: 'Ignore ephemeral znodes, which an import does not copy.' }),
    format: textOrJsonl(),
    at: TREE.at,
    'at-a': pointInTimeFlag({ summary: 'Point in time for A, if both sides are data directories.', helpGroup: 'TREE' }),
    'at-b': pointInTimeFlag({ summary: 'Point in time for B, if both sides are data directories.', helpGroup: 'TREE' }),
    ...TIME_ZONE,
    'log-dir': TREE['log-dir'],
    'log-dir-a': directoryFlag({ summary: 'Transaction log directory of A, if separate.' }),
    'log-dir-b': directoryFlag({ summary: 'Transaction log directory of B, if separate.' }),
    'jute-maxbuffer': juteMaxbuffer,
    's3-endpoint': REPO['s3-endpoint'],
    ...IDENTITY,
    ...NODE_VALUES,
    ...accept('edited'),
    ...RATE,
    ...LIVE,
  }

  async run(): Promise<ZnodeDiffResult> {
    const { args, flags } = await this.parse(ZnodeDiff)
    const renderOptions = { format: flags.format, style: this.stdoutTerminal.style, ...valueOptions(flags) }
    const options = liveOptions(flags)
    const side = (location: string) => ({ location, target: this.targets.lazy(optionsAt(location, options)) })
    // Unless a flag names the ensemble, a side of the form `live:NAME` selects it for opening a directory too.
    const namedSide =
      flags.ensemble === undefined ? [args.a, args.b].find((text) => /^live:[^:]+$/.test(text)) : undefined
    const result = await diffZnodes({
      a: { ...side(args.a), at: flags['at-a'], logDir: flags['log-dir-a'] },
      b: { ...side(args.b), at: flags['at-b'], logDir: flags['log-dir-b'] },
      shared: { at: flags.at, logDir: flags['log-dir'] },
      repository: { endpoint: flags['s3-endpoint'], identity: flags.identity },
      path: flags.path,
      pathB: flags['path-b'],
      skipsEphemerals: flags['no-ephemerals'],
      rate: flags.rate,
      edited: flags.accept !== undefined,
      live: treeEnsemble(optionsAt(namedSide ?? 'live', options), this.targets),
      juteMaxbuffer: flags['jute-maxbuffer'],
      progress: this.progress,
      ...liveContext(this.signal),
      onDifference: (difference) => this.print(differenceLine(difference, renderOptions)),
    })
    if (flags.format === 'jsonl' && !this.jsonEnabled()) this.reportAfterOutput(result.findings)
    else this.print(diffSummaryText(result, renderOptions.style))
    const equal = result.added + result.removed + result.changed + result.notCompared === 0
    process.exitCode = equal ? treeExitCode(result.findings) : ExitCode.Findings
    return result
  }
}
