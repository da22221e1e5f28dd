import * as Args from '@oclif/core/args'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { directoryFlag, juteMaxbuffer } from '../../cli/flags/common.ts'
import { MEMBERS, membersOf } from '../../cli/flags/input.ts'
import { openSides, type Side } from '../../input/sides.ts'
import { type CompareLogsResult, compareLogs } from '../../operations/log/diff/compare.ts'
import { diffText } from '../../render/log/diff.ts'
import { ZkopsError } from '../../support/errors.ts'
import { hasError } from '../../support/finding.ts'

export default class LogDiff extends ZkopsCommand {
  static override summary = "Compare two members' transaction logs, record by record."
  static override description =
    "Report the first conflicting zxid, the transactions that only one side has, and the likely cause. Use it before trusting or wiping a member's data, or after a digest mismatch. Padding, file boundaries and equivalent encodings (failed multis, digests, closeSession paths) are ignored.\n\nThe verdict is identical, prefix (one side starts later, ends earlier or had a snapshot sync), hole (a gap) or diverged. Snapshots next to the logs, or in --data-a and --data-b, distinguish a gap from a snapshot sync. Epoch files, which also affect elections, are not read.\n\nExits with 0 if the logs are identical and intact, with 3 if one side is unreadable, and otherwise with 1."
  static override examples = [
    example('Compare two members through ssh.', '--member 1,2 -c ssh://zk1 --sudo'),
    example('Compare two directories.', 'version-2 damaged'),
    example('Compare two logs, as JSON.', '--json version-2/log.1 damaged/log.1'),
  ]
  static override related = ['data compare', 'ensemble divergence']
  static override completion = { a: 'log', b: 'log' } as const
  static override archiveInputs = ['a', 'b', '--data-a', '--data-b']
  static override args = {
    a: Args.string({ description: 'log file, log directory or data directory of one member' }),
    b: Args.string({ description: 'log file, log directory or data directory of the other member' }),
  }
  static override flags = {
    'data-a': directoryFlag({ summary: 'Snapshot directory of A, if separate from its logs.' }),
    'data-b': directoryFlag({ summary: 'Snapshot directory of B, if separate from its logs.' }),
    ...MEMBERS,
    'jute-maxbuffer': juteMaxbuffer,
  }

  async run(): Promise<CompareLogsResult> {
    const { args, flags: typedFlags } = await this.parse(LogDiff)
    const flags =
      typedFlags.connect === undefined
        ? typedFlags
        : await this.withDefaultInput(typedFlags, [], { inPlace: false, members: 'none' })
    const [a, b] = await openSides([args.a, args.b], membersOf(flags, this.targets), {
      ...this.input(flags),
      mayEvict: true,
    })
    if (a === undefined || b === undefined) {
      throw new ZkopsError('usage', `missing argument ${a ? 'B' : 'A and B'}`, { missing: 'files' })
    }
    const inputOf = (side: Side, data: string | undefined) =>
      isPath(side) ? { where: side, data } : { where: side.logs, opened: side }
    const inputs = [inputOf(a, flags['data-a']), inputOf(b, flags['data-b'])] as const
    const result = await compareLogs(inputs, this.input(flags))
    process.exitCode = exitCode(result)
    return this.present(result, diffText)
  }
}

/** Otherwise the side is a member, whose files are already open. */
const isPath = (side: Side): side is string => typeof side === 'string'

function exitCode({ verdict, sides, findings }: CompareLogsResult): number {
  if (sides.some(({ records, tail }) => records === 0 && tail === 'damaged')) return ExitCode.Input
  const isIntact = !hasError(findings)
  return verdict === 'identical' && isIntact ? ExitCode.Ok : ExitCode.Findings
}
