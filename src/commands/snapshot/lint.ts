import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { exitCodeOfFindings } from '../../cli/exit-codes.ts'
import { TREE, TREE_INPUT_ARG } from '../../cli/flags/tree.ts'
import { type LintSnapshotResult, lintSnapshot } from '../../operations/snapshot/lint/lint.ts'
import { snapshotLintText } from '../../render/snapshot/lint.ts'

export default class SnapshotLint extends ZkopsCommand {
  static override summary = 'Lint a tree for oversized znodes, open ACLs and other risks.'
  static override description =
    'Find values and child lists near jute.maxbuffer, sessions with too many ephemeral znodes to close, sequential counters near overflow, exceeded quotas, world-writable subtrees, world-readable secrets, orphaned ephemeral znodes and undefined ACLs. Each finding has a remedy; see "zkops explain CODE".\n\nA snapshot file is read in constant memory. For a data directory, the logs are replayed on the newest usable snapshot up to --at. To check file integrity, use "zkops snapshot verify".\n\nExits with 1 on a warning or an error, and with 3 if the snapshot is damaged.'
  static override examples = [
    example('Lint the latest state of this host.'),
    example('Lint a member through ssh.', '-c ssh://zk1 --sudo'),
    example('Lint a snapshot for a larger limit.', 'version-2/snapshot.184 --jute-maxbuffer 4MiB'),
  ]
  static override related = ['snapshot verify', 'snapshot salvage', 'data doctor']
  static override archiveInputs = ['place', '--config', '--log-dir']
  static override args = { place: TREE_INPUT_ARG }
  static override flags = TREE

  async run(): Promise<LintSnapshotResult> {
    const { args, flags } = await this.parse(SnapshotLint)
    const result = await lintSnapshot({ ...this.input(flags), location: args.place })
    process.exitCode = exitCodeOfFindings(result.findings)
    return this.present(result, snapshotLintText)
  }
}
