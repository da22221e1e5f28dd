import * as Flags from '@oclif/core/flags'
import { ChangeCommand } from '../../cli/change-command.ts'
import { example } from '../../cli/example.ts'
import { ACCEPT_LOSS, checkConfirmed } from '../../cli/flags/accept-loss.ts'
import { IDENTITY, repositoryOptions, TIMELINE } from '../../cli/flags/backup.ts'
import { REPOSITORY } from '../../cli/flags/backup-commands.ts'
import { configFlag, directoryFlag } from '../../cli/flags/common.ts'
import { RECOVER } from '../../cli/flags/recover.ts'
import { TIME_ZONE } from '../../cli/flags/time.ts'
import { TREE } from '../../cli/flags/tree.ts'
import { withRestore } from '../../operations/backup/restore.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'

const MEMBERS = { helpGroup: 'ENSEMBLE', dependsOn: ['server'] }

export default class BackupRestore extends ChangeCommand {
  static override summary = 'Restore a backup to a point in time, for a server or an ensemble.'
  static override description = [
    'Write a data directory that a standalone server starts from. The tree is replayed from the backups and verified against its digests. Stats and sequence counters are preserved. A time without a zone is UTC.',
    'With --server, write one directory per member, with its configuration. The epoch is raised above all known ones, and the stored membership is replaced, so a clone never contacts the original members.',
    'Restart the clients after a restore. Refused (exit 5) if the point is in a gap, or was discarded and --accept-loss is not passed.',
    'For other ways to restore data, see "Which command?" in "zkops help restore".',
  ].join('\n\n')
  static override examples = [
    example('Restore the latest backup for a standalone server.', '--repo backups --output restored --execute'),
    example(
      'Preview the restore of a three-member ensemble to a zxid.',
      '--repo backups --at 0x190 --server 1=zk1 2=zk2 3=zk3 --from conf/zoo.cfg --output restored --dry-run',
    ),
  ]
  static override related = ['backup ls', 'backup verify', 'snapshot build', 'recover verify']
  static override flags = {
    ...REPOSITORY,
    ...IDENTITY,
    ...TIMELINE,
    at: TREE.at,
    ...TIME_ZONE,
    output: RECOVER.output,
    sessions: RECOVER.sessions,
    zookeeper: RECOVER.zookeeper,
    server: Flags.string({ summary: RECOVER.server.summary!, multiple: true, helpGroup: 'ENSEMBLE' }),
    from: configFlag({ summary: 'Configuration file whose settings the members get.', ...MEMBERS }),
    epoch: { ...RECOVER.epoch, ...MEMBERS },
    'conf-dir': RECOVER['conf-dir'],
    'data-dir': directoryFlag({
      summary: 'Data directory (dataDir) of the members (default: as in --from).',
      ...MEMBERS,
    }),
    'data-log-dir': directoryFlag({
      summary: 'Transaction log directory (dataLogDir) of the members (default: as in --from).',
      ...MEMBERS,
    }),
    ...ACCEPT_LOSS,
  }

  async run(): Promise<PlanResult | ChangeResult> {
    const { flags } = await this.parse(BackupRestore)
    checkConfirmed(flags, flags.output)
    const { timeline, output, sessions, epoch, zookeeper, from } = flags
    const options = {
      repository: repositoryOptions(flags),
      at: flags.at ?? {},
      timeline,
      output,
      sessions,
      epoch,
      zookeeper,
      from,
      servers: flags.server ?? [],
      confDir: flags['conf-dir'],
      dataDir: flags['data-dir'],
      dataLogDir: flags['data-log-dir'],
      acceptLoss: flags['accept-loss'],
      ...this.context,
    }
    return withRestore(options, (change) => this.change(change, flags))
  }
}
