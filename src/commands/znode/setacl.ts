import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { parseAcl } from '../../change/znodes/acl.ts'
import { withConnection } from '../../change/znodes/connection.ts'
import { example } from '../../cli/base-command.ts'
import { fileFlag } from '../../cli/flags/common.ts'
import { liveContext, liveOptions } from '../../cli/flags/live.ts'
import {
  accept,
  CONFIRM,
  changeOptions,
  checkConfirmedPath,
  ZNODE_CHANGE,
  ZNODE_PATH,
} from '../../cli/flags/znode-change.ts'
import { ZnodeChangeCommand, type ZnodeChangeResult } from '../../cli/znode-change-command.ts'
import { readValue } from '../../operations/znode/change/value-input.ts'
import { planSetAcl } from '../../operations/znode/setacl.ts'
import { ZkopsError } from '../../support/errors.ts'

export default class ZnodeSetAcl extends ZnodeChangeCommand {
  static override summary = 'Set the ACL of a znode or subtree on a running ensemble.'
  static override description = [
    'Replace the whole ACL; to edit single entries, export, edit and import. Entries are written as in zkCli, such as world:anyone:r or sasl:kafka:cdrwa. The entry auth::cdrwa stands for the caller\'s own login. The old ACLs are saved first, and "zkops znode undo" sets them again.',
    'Refused (exit 5) if the new ACL does not grant the caller READ and ADMIN permission, unless you pass --accept lockout.',
  ].join('\n\n')
  static override examples = [
    example(
      'Preview protecting a subtree against writes and deletes.',
      '/demo world:anyone:ra --recursive --dry-run --connect zk1:2181',
    ),
    example('Open a znode to all clients.', '/demo/config world:anyone:cdrwa --execute'),
  ]
  static override related = ['znode stat', 'znode find', 'znode undo', 'snapshot build']
  static override args = {
    znode: ZNODE_PATH,
    acl: Args.string({ description: 'scheme:id:perms entries separated by commas, or - for standard input' }),
  }
  static override flags = {
    file: fileFlag({ summary: 'File with the ACL entries, or - for standard input.' }),
    recursive: Flags.boolean({ char: 'r', charAliases: ['R'], summary: 'Also set the ACL of all descendants.' }),
    ...accept('lockout'),
    ...CONFIRM,
    ...ZNODE_CHANGE,
  }

  async run(): Promise<ZnodeChangeResult> {
    const { args, flags } = await this.parse(ZnodeSetAcl)
    checkConfirmedPath(flags.confirm, args.znode, false)
    const text = await readValue({ argument: args.acl, file: flags.file, null: false }, this.signal)
    if (text == null) throw new ZkopsError('usage', 'missing ACL: pass entries such as world:anyone:cdrwa, or --file')
    const acl = parseAcl(new TextDecoder().decode(text))
    const options = { ...changeOptions(flags, this.progress), path: args.znode, acl, recursive: flags.recursive }
    return withConnection(liveOptions(flags), liveContext(this.signal), async (connection) =>
      this.applyPrepared(await planSetAcl(connection, options), flags),
    )
  }
}
