import * as Flags from '@oclif/core/flags'
import { withConnection } from '../../change/znodes/connection.ts'
import { example } from '../../cli/base-command.ts'
import { SELECTION } from '../../cli/flags/common.ts'
import { criteriaOf, FIND } from '../../cli/flags/find.ts'
import { liveContext } from '../../cli/flags/live.ts'
import {
  acceptForChange,
  CONFIRM,
  checkConfirmedPath,
  IF_VERSION,
  ZNODE_CHANGE,
  ZNODE_PATH,
} from '../../cli/flags/znode-change.ts'
import { ZnodeChangeCommand, type ZnodeChangeResult } from '../../cli/znode-change-command.ts'
import { planRemove } from '../../operations/znode/remove.ts'
import { ZkopsError } from '../../support/errors.ts'
import { KINDS, type NodeKind } from '../../znodes/find.ts'

const { format: _format, long: _long, ...FILTERS } = FIND(KINDS)

export default class ZnodeRm extends ZnodeChangeCommand {
  static override summary = 'Delete a znode or subtree on a running ensemble, with undo.'
  static override description = [
    'Delete a znode, or with --recursive a subtree, even if its child list exceeds the jute.maxbuffer of other clients. With the filters of "zkops znode find", only matching znodes are deleted, and a parent stays while it has children. --recursive with --execute needs --confirm PATH.',
    'Values and ACLs are saved before each batch, and "zkops znode undo" recreates them. Ephemeral znodes are not recreated. Znodes that other clients change or add in the meantime are kept and reported (exit 6). If interrupted, run the same command again.',
    'Refused (exit 5) for / and /zookeeper, and for znodes that may not be read.',
  ].join('\n\n')
  static override examples = [
    example(
      'Preview deleting the znodes that have not changed for a week.',
      '/app/cache --recursive --keep-root --older-than 7d --kind persistent --dry-run',
    ),
    example(
      'Delete a subtree through one address, at most 500 znodes per second.',
      '/app/cache --recursive --rate 500 -c zk1 --execute --confirm /app/cache',
    ),
  ]
  static override related = ['znode find', 'znode du', 'znode undo', 'znode export', 'snapshot build']
  static override args = { znode: ZNODE_PATH }
  static override flags = {
    recursive: Flags.boolean({ char: 'r', charAliases: ['R'], summary: 'Also delete the descendants.' }),
    'keep-root': Flags.boolean({ summary: 'Keep the znode itself, with its value, ACL and sequence counter.' }),
    'if-exists': Flags.boolean({ summary: 'Do nothing if the znode does not exist.' }),
    'if-version': { ...IF_VERSION, exclusive: ['recursive'] },
    ...FILTERS,
    limit: Flags.integer({ summary: 'Maximum number of znodes to delete.', min: 0, ...SELECTION }),
    ...acceptForChange('masked-acl'),
    ...CONFIRM,
    ...ZNODE_CHANGE,
  }

  async run(): Promise<ZnodeChangeResult> {
    const { args, flags } = await this.parse(ZnodeRm)
    const { recursive, 'keep-root': keepRoot } = flags
    const criteria = criteriaOf<NodeKind>(flags, args.znode)
    const hasFilters = Object.entries(criteria).some(([name, value]) => name !== 'below' && value !== undefined)
    if (!recursive && (keepRoot || hasFilters)) {
      throw new ZkopsError('usage', `${keepRoot ? '--keep-root requires' : 'filters require'} --recursive`)
    }
    if (criteria.data === '') {
      const hint = 'Pass a pattern. To delete znodes with any value, omit --data.'
      throw new ZkopsError('usage', 'invalid --data: an empty pattern matches every value', { hint })
    }
    const needsConfirmation = recursive && flags.execute && !flags['dry-run']
    checkConfirmedPath(flags.confirm, args.znode, needsConfirmation ? '--recursive with --execute' : undefined)
    const options = {
      ...this.changeOptions(flags, recursive ? args.znode : undefined),
      recursive,
      keepRoot,
      criteria,
      ifExists: flags['if-exists'],
      ifVersion: flags['if-version'],
    }
    return withConnection(await this.target(flags), liveContext(this.signal), async (connection) =>
      this.applyPrepared(await planRemove(connection, options), flags, recursive ? args.znode : null),
    )
  }
}
