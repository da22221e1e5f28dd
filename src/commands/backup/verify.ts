import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { IDENTITY, repositoryOptions } from '../../cli/flags/backup.ts'
import { REPOSITORY } from '../../cli/flags/backup-commands.ts'
import { directoryFlag, zookeeperRelease } from '../../cli/flags/common.ts'
import { TIME_ZONE } from '../../cli/flags/time.ts'
import { pointInTimeFlag } from '../../cli/flags/tree.ts'
import { type VerifyResult, verifyBackups } from '../../operations/backup/verify.ts'
import { verifyText } from '../../render/backup/backup.ts'
import { selectorOf } from '../../support/selector.ts'

const DRILL = { helpGroup: 'DRILL', dependsOn: ['drill'] }

export default class BackupVerify extends ZkopsCommand {
  static override summary = 'Verify every object and the digest chain of the backups.'
  static override description = [
    'Check the SHA-256 of every stored object, and replay every restorable range against its digests (3.6 and later). The result lists what is restorable despite any damage. Without --identity, the objects of an encrypted repository are checked but not replayed.',
    "--drill also starts a temporary sandbox server from the backup, and compares the data, stat and ACL of every znode. It requires Java, and runs the members' release. Only --zookeeper downloads one.",
    'Without --repo, backup.repo in zkops.yaml is used; an address (zkops help targets) names no repository. Exits with 1 if anything is damaged or the drill fails.',
  ].join('\n\n')
  static override examples = [
    example('Verify a repository.', '--repo backups'),
    example('Print the result as JSON.', '--repo backups --json'),
  ]
  static override related = ['backup ls', 'backup restore', 'sandbox up']
  static override flags = {
    ...REPOSITORY,
    ...IDENTITY,
    drill: Flags.boolean({ summary: 'Start a real server from the backup and compare the trees.', helpGroup: 'DRILL' }),
    at: pointInTimeFlag({ summary: 'Point in time for the drill (default: latest).', ...DRILL }),
    ...TIME_ZONE,
    timeline: Flags.integer({ summary: 'Timeline for the drill (default: the newest).', min: 1, ...DRILL }),
    zookeeper: zookeeperRelease({
      summary: "ZooKeeper release or release line for the drill (default: the members').",
      ...DRILL,
    }),
    'zookeeper-home': directoryFlag({ summary: 'Extracted ZooKeeper distribution for the drill.', ...DRILL }),
  }

  async run(): Promise<VerifyResult> {
    const { flags } = await this.parse(BackupVerify)
    const { at, timeline, zookeeper, 'zookeeper-home': zookeeperHome } = flags
    const selector = selectorOf(flags)
    const target = { hosts: () => this.targets.hostsIfAny(selector), live: () => this.targets.live(selector) }
    const result = await verifyBackups({
      repository: await repositoryOptions(flags, this.targets),
      drill: flags.drill ? { at, timeline, zookeeper, zookeeperHome, target } : undefined,
      ...this.context,
    })
    if (result.verdict === 'damaged') process.exitCode = ExitCode.Findings
    return this.present(result, verifyText)
  }
}
