import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { configFlag, directoryFlag, formatFlag, juteMaxbuffer } from '../../cli/flags/common.ts'
import { MEMBERS, membersOf } from '../../cli/flags/input.ts'
import { NODE_VALUES } from '../../cli/flags/snapshot.ts'
import { TIME_ZONE } from '../../cli/flags/time.ts'
import { pointInTimeFlag } from '../../cli/flags/tree.ts'
import { valueOptions } from '../../cli/flags/value.ts'
import type { TreeLocation } from '../../input/open.ts'
import { openSides, type Side } from '../../input/sides.ts'
import { type DiffSnapshotsResult, diffSnapshots } from '../../operations/snapshot/diff/diff.ts'
import { diffSummaryText } from '../../render/snapshot/diff.ts'
import { changeWriter } from '../../render/snapshot/diff-writer.ts'
import type { ChangeLine } from '../../render/snapshot/json.ts'

export type JsonLine = ChangeLine

export default class SnapshotDiff extends ZkopsCommand {
  static override summary = 'Compare two snapshots or points in time, znode by znode.'
  static override description =
    'Report znodes that were added or removed, or whose value, ACL entries, kind, owner, data version or ACL version changed. Use it to see changes over time, or to compare members after a digest mismatch.\n\nZxids, times, cversion and per-server data (quota usage, the version of /zookeeper/config) are ignored unless you pass --stat. For a data directory, the logs are replayed on the newest usable snapshot up to --at-a or --at-b.\n\nExit codes: 0 if the trees are equal, 1 if they differ, 3 if a snapshot is damaged.'
  static override examples = [
    example(
      'Show the changes on this host since a znode was deleted.',
      "--at-a 'before delete /app/queue/item-0000000001'",
    ),
    example('Compare two members through ssh.', '--member 1,2 -c ssh://zk1 --sudo'),
    example('Show changes since a backup, with sizes instead of values.', 'backup/snapshot.49 version-2 --no-data'),
    example('Compare two points in time.', 'version-2 version-2 --at-a 0x190 --at-b latest'),
  ]
  static override related = ['snapshot dump', 'snapshot convert']
  static override completion = { a: 'snapshot', b: 'snapshot' } as const
  static override archiveInputs = ['a', 'b', '--config', '--log-dir', '--log-dir-a', '--log-dir-b']
  static override args = {
    a: Args.string({ description: 'snapshot, directory of snapshots, data directory, or - for standard input' }),
    b: Args.string({ description: 'later snapshot or directory, or that of another member' }),
  }
  static override flags = {
    format: formatFlag(['jsonl'], 'Output format; --json prints only the counts.'),
    'at-a': pointInTimeFlag({ summary: 'Point in time for A: a zxid, a time or an age such as 2h (default: latest).' }),
    'at-b': pointInTimeFlag({ summary: 'Point in time for B (default: latest).' }),
    ...TIME_ZONE,
    config: configFlag({
      summary: 'Server configuration file that sets dataDir and dataLogDir for an omitted argument.',
    }),
    'log-dir': directoryFlag({ summary: 'Transaction log directory of both A and B, if separate.' }),
    'log-dir-a': directoryFlag({ summary: 'Transaction log directory of A, if separate.' }),
    'log-dir-b': directoryFlag({ summary: 'Transaction log directory of B, if separate.' }),
    ...MEMBERS,
    stat: Flags.boolean({
      summary: 'Also report differences in zxids, times, cversion and per-server data.',
    }),
    ...NODE_VALUES,
    'jute-maxbuffer': juteMaxbuffer,
  }

  async run(): Promise<DiffSnapshotsResult> {
    const { args, flags: typedFlags } = await this.parse(SnapshotDiff)
    const flags =
      typedFlags.connect === undefined
        ? await this.withDefaultInput(typedFlags, [args.a], { inPlace: true, members: 'first' })
        : await this.withDefaultInput(typedFlags, [], { inPlace: false, members: 'none' })
    const { format, stat, config } = flags
    const { style } = this.stdoutTerminal
    const writer = changeWriter({ format, style, ...valueOptions(flags) }, (text) => this.output.write(text))
    const [a, second] = await openSides([args.a, args.b], membersOf(flags, this.targets), {
      ...this.input(flags),
      mayEvict: false,
    })
    // A single member is compared with itself, at two points in time.
    const b = second === undefined && isMember(a) ? a : second
    const listeners = this.jsonEnabled() ? {} : { onChange: writer.onChange, onPair: writer.onPair }

    const result = await diffSnapshots({
      before: { ...treeOf(a, config, flags['log-dir-a'] ?? flags['log-dir']), at: flags['at-a'] },
      after: { ...treeOf(b, config, flags['log-dir-b'] ?? flags['log-dir']), at: flags['at-b'] },
      stat,
      ...listeners,
      juteMaxbuffer: flags['jute-maxbuffer'],
      ...this.context,
    }).finally(writer.flush)

    if (format === 'jsonl' && !this.jsonEnabled()) this.reportAfterOutput(result.findings)
    else this.print(diffSummaryText(result, style))
    process.exitCode = result.added + result.removed + result.changed === 0 ? ExitCode.Ok : ExitCode.Findings
    return result
  }
}

/** The files of a member are already open. Any other side is a path. */
const isMember = (side: Side | undefined): side is Exclude<Side, string> => typeof side === 'object'

function treeOf(side: Side | undefined, config: string | undefined, logDir: string | undefined): TreeLocation {
  return isMember(side) ? { opened: side } : { location: side, config, logDir }
}
