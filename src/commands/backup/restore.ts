import * as Flags from '@oclif/core/flags'
import { lineWith } from '../../cli/advice/repeat.ts'
import { example } from '../../cli/base-command.ts'
import { ChangeCommand } from '../../cli/change-command.ts'
import { ACCEPT_LOSS, checkConfirmed, withoutConsent } from '../../cli/flags/accept-loss.ts'
import { IDENTITY, repositoryOptions, TIMELINE } from '../../cli/flags/backup.ts'
import { REPOSITORY } from '../../cli/flags/backup-commands.ts'
import { configFlag, directoryFlag } from '../../cli/flags/common.ts'
import { HOLD } from '../../cli/flags/hold.ts'
import { ACCEPT_INSTALL, INSTALL, installOptions, liveTarget, missingFlag } from '../../cli/flags/install.ts'
import { CREDENTIAL_FILES, liveContext } from '../../cli/flags/live.ts'
import { RECOVER } from '../../cli/flags/recover.ts'
import { TIME_ZONE } from '../../cli/flags/time.ts'
import { TREE } from '../../cli/flags/tree.ts'
import { type RestoreOptions, withRestore } from '../../operations/backup/restore.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'

const MEMBERS = { helpGroup: 'ENSEMBLE', dependsOn: ['server'] }

export default class BackupRestore extends ChangeCommand {
  static override summary = 'Restore a backup to a point in time, for a server or an ensemble.'
  static override description = [
    'With --install, stop all members of the ensemble, move their data into undo bundles, put the restored tree there, start them and compare the trees. The printed "zkops data undo" command reverses that. With --at, the transactions that only the members have are backed up first.',
    'With --install and --server, the listed members replace the ensemble, and may be on new hosts. WARNING: fence the hosts that are gone first, because zkops cannot do that.',
    'With --output, write a data directory that a standalone server starts from. The tree is replayed from the backups and verified against its digests. Stats and sequence counters are preserved. A time without a zone is UTC.',
    'With --server and --output, write one directory per member, with its configuration and an install.sh. The epoch is raised above all known ones, and the stored membership is replaced, so a clone never contacts the original members.',
    'Restart the clients after a restore. Refused (exit 5) if the point is in a gap, or was discarded and --accept-loss is not passed.',
    'For other ways to restore data, see "Which command?" in "zkops help restore".',
  ].join('\n\n')
  static override examples = [
    example(
      'Preview replacing the data of all members with the latest backup.',
      '--repo /backup/zk --install -c ssh://zk1 --sudo --dry-run',
    ),
    example('Do the same for an ensemble of zkops.yaml and its backup.repo.', '--ensemble prod --install --dry-run'),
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
    ...INSTALL,
    ...CREDENTIAL_FILES,
    install: { ...INSTALL.install, exclusive: ['output'] },
    hold: { ...HOLD.hold, dependsOn: ['install'], exclusive: ['server'] },
    sessions: RECOVER.sessions,
    zookeeper: RECOVER.zookeeper,
    server: Flags.string({ summary: RECOVER.server.summary!, multiple: true, helpGroup: 'ENSEMBLE' }),
    from: configFlag({ summary: 'Configuration file whose settings the members get.', ...MEMBERS }),
    epoch: { ...RECOVER.epoch, helpGroup: 'ENSEMBLE' },
    'zookeeper-home': { ...RECOVER['zookeeper-home'], ...MEMBERS },
    'conf-dir': RECOVER['conf-dir'],
    'data-dir': directoryFlag({
      summary: 'Data directory (dataDir) of the members (default: as in --from).',
      ...MEMBERS,
    }),
    'data-log-dir': directoryFlag({
      summary: 'Transaction log directory (dataLogDir) of the members (default: as in --from).',
      ...MEMBERS,
    }),
    ...ACCEPT_INSTALL,
    ...ACCEPT_LOSS,
    confirm: {
      ...ACCEPT_LOSS.confirm,
      summary:
        'Confirmation for --execute: the name of the ensemble with --install, or else the output directory with --accept-loss.',
    },
  }

  async run(): Promise<PlanResult | ChangeResult> {
    const { flags } = await this.parse(BackupRestore)
    this.needsNamedServer = flags.install
    const { timeline, output, sessions, epoch, zookeeper, from } = flags
    const options = {
      repository: await repositoryOptions(flags, this.targets),
      at: flags.at ?? {},
      timeline,
      zookeeperHome: flags['zookeeper-home'],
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

    const install = await installOptions(flags, this.targets, this.context, 'hosts')
    if (install !== undefined && flags.server !== undefined) {
      const { withRestoreOnNewMembers } = await import('../../operations/backup/restore-new-members.ts')
      return withRestoreOnNewMembers(options, install, (change) => this.changeFiles(change, flags))
    }
    if (install !== undefined) {
      if (flags['conf-dir'] !== undefined) throw new ZkopsError('usage', '--conf-dir requires --server')
      const { withInstalledRestore } = await import('../../operations/backup/restore-install.ts')
      const { changeOnPodsWithin } = await import('../../operations/member/on-pods.ts')
      const attempt = { command: 'backup:restore', argv: withoutConsent(this.argv), program: 'zkops' }
      const repeat = (addedFlags: readonly string[]): string => lineWith(addedFlags, attempt)
      const checkConfirmation = (name: string): void => this.checkConfirmation(flags, name)
      const request = { ...install, hold: flags.hold === true, repeat, checkConfirmation }
      const dialog = this.podDialog(flags)
      return changeOnPodsWithin('backup restore', request, dialog, (use) => withInstalledRestore(options, request, use))
    }

    if (output === undefined) throw missingFlag('--output')
    if (epoch !== undefined && flags.server === undefined) {
      throw new ZkopsError('usage', '--epoch requires --server or --install')
    }
    checkConfirmed(flags, output)
    // With --repo alone, an inventory or a server that happens to be here may be of another ensemble.
    const { repo, connect, ensemble, inventory } = flags
    const namesEnsemble = repo === undefined || [connect, ensemble, inventory].some((flag) => flag !== undefined)
    const inSession: RestoreOptions['onEnsemble'] = async (work) => {
      const { withConnection } = await import('../../change/znodes/connection.ts')
      return withConnection(
        await liveTarget(flags, this.targets),
        { ...liveContext(this.signal), onlyReads: true },
        work,
      )
    }
    const onEnsemble = namesEnsemble ? inSession : undefined
    return withRestore({ ...options, output, onEnsemble }, (change) => this.changeAsPlanned(change, flags))
  }
}
