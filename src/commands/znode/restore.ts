import * as Flags from '@oclif/core/flags'
import { withConnection } from '../../change/znodes/connection.ts'
import { example } from '../../cli/base-command.ts'
import { treeEnsemble } from '../../cli/default-input.ts'
import { BACKUP_SOURCE } from '../../cli/flags/backup.ts'
import { liveContext, liveOptions } from '../../cli/flags/live.ts'
import { SECRETS } from '../../cli/flags/value.ts'
import {
  acceptForChange,
  CONFIRM,
  checkConfirmedPath,
  FROM,
  ZNODE_CHANGE,
  ZNODE_PATH,
} from '../../cli/flags/znode-change.ts'
import { ZnodeChangeCommand, type ZnodeChangeResult } from '../../cli/znode-change-command.ts'
import { openInput } from '../../input/open.ts'
import { planRestore, rethrowSourceError } from '../../operations/znode/restore.ts'
import { openOfflineTree } from '../../znodes/offline.ts'

export default class ZnodeRestore extends ZnodeChangeCommand {
  static override summary = 'Undelete or restore a subtree from snapshots and logs.'
  static override description = [
    'Put a subtree back into the running ensemble as it was at a point in time. Deleted znodes are created, and changed values and ACLs are set back. Znodes created since are kept unless you pass --prune. Outside the subtree, only missing ancestors are created.',
    '--from is the data directory of any member, even a running one, or a copy; --repo reads a backup repository (default: backup.repo). Ephemeral znodes are not recreated. Missing or outdated logs, digest mismatches and the data of another ensemble are refused (exit 5). If interrupted, run the same command again. "zkops znode undo" reverts the restore.',
    'For other ways to restore data, see "Which command?" in "zkops help restore".',
  ].join('\n\n')
  static override examples = [
    example(
      'Preview a restore to just before a deletion, from the files of this host.',
      "/app/queue --at 'before delete /app/queue/item-0000000001' --dry-run",
    ),
    example(
      'Read the files of a member through ssh, and also delete newer znodes.',
      "/app/queue --at 'before delete /app/queue/item-0000000001' --prune -c ssh://zk1 --sudo --dry-run",
    ),
    example('Preview a restore from a backup repository.', '/app/queue --repo /backup/zk --dry-run'),
  ]
  static override related = ['log history', 'znode diff', 'znode undo', 'snapshot build']
  static override archiveInputs = ['--from', '--log-dir']
  static override args = { znode: ZNODE_PATH }
  static override flags = {
    ...FROM,
    ...BACKUP_SOURCE,
    prune: Flags.boolean({ summary: 'Also delete the znodes that were created since, except ephemeral ones.' }),
    ...acceptForChange('not-proved', 'znode-type', 'sequence-counter', 'data-version'),
    ...SECRETS,
    ...CONFIRM,
    ...ZNODE_CHANGE,
  }

  async run(): Promise<ZnodeChangeResult> {
    const { args, flags } = await this.parse(ZnodeRestore)
    checkConfirmedPath(flags.confirm, args.znode)
    const source = {
      config: undefined,
      location: flags.from,
      live: treeEnsemble(liveOptions(flags), this.targets),
      isForLive: true,
    }
    const explain = (error: unknown): Promise<never> => rethrowSourceError(error, flags.from)
    const input = await openInput({ ...this.input(flags), ...source }, 'tree').catch(explain)
    const tree = await openOfflineTree(input).catch(explain)
    const { prune, 'show-secrets': showSecrets } = flags
    const options = {
      ...this.changeOptions(flags, args.znode),
      path: args.znode,
      tree,
      sourceHosts: input.point?.hosts,
      prune,
      showSecrets,
    }
    return withConnection(await this.target(flags), liveContext(this.signal), async (connection) =>
      this.applyPrepared(await planRestore(connection, options), flags),
    )
  }
}
