import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { SNAPSHOT_INPUT_ARG } from '../../cli/flags/snapshot.ts'
import { TREE } from '../../cli/flags/tree.ts'
import type { VerifySnapshotResult } from '../../datadir/read/examine-snapshot.ts'
import { verifySnapshot } from '../../operations/snapshot/verify.ts'
import { snapshotVerifyText } from '../../render/snapshot/verify.ts'

export default class SnapshotVerify extends ZkopsCommand {
  static override summary = 'Verify a snapshot and detect corruption.'
  static override description =
    'Check the structure, checksums, digest, and parent, ACL and session references of a snapshot (3.4 to 3.10; uncompressed, gzip or snappy). Also report whether it is fuzzy and whether a server with default settings loads it: servers skip some intact files and load some damaged ones.\n\nFor a directory, the newest snapshot by name is checked, in constant memory. With --at (including latest), the base snapshot for that point in time and the later logs are verified against their digests.\n\nUse it on backups and before a start. Safe on a running server. Exits with 1 unless the snapshot is valid.'
  static override examples = [
    example('Verify the newest snapshot of this host.'),
    example('Also verify the later logs of a member, through ssh.', '--at latest -c ssh://zk1 --sudo'),
    example('Verify one snapshot, as JSON.', 'version-2/snapshot.184 --json'),
  ]
  static override related = ['snapshot lint', 'snapshot salvage', 'data doctor']
  static override archiveInputs = ['place', '--config', '--log-dir']
  static override args = { place: SNAPSHOT_INPUT_ARG }
  static override flags = {
    'no-digest': Flags.boolean({ summary: 'Skip computing the tree digest, which is faster.' }),
    ...TREE,
  }

  async run(): Promise<VerifySnapshotResult> {
    const { args, flags } = await this.parse(SnapshotVerify)
    const result = await verifySnapshot({ ...this.input(flags), location: args.place, digest: !flags['no-digest'] })
    process.exitCode = result.verdict === 'valid' ? ExitCode.Ok : ExitCode.Findings
    return this.present(result, snapshotVerifyText)
  }
}
