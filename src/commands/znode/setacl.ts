import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { withConnection } from '../../change/znodes/connection.ts'
import { example } from '../../cli/base-command.ts'
import { fileFlag, REPEATABLE } from '../../cli/flags/common.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { acceptForChange, CONFIRM, checkConfirmedPath, ZNODE_CHANGE, ZNODE_PATH } from '../../cli/flags/znode-change.ts'
import { ZnodeChangeCommand, type ZnodeChangeResult } from '../../cli/znode-change-command.ts'
import { aclRequest } from '../../operations/znode/change/acl-input.ts'
import { readValue } from '../../operations/znode/change/value-input.ts'
import { planSetAcl } from '../../operations/znode/setacl.ts'

const identity = Flags.custom<string>({ helpValue: '<scheme:id>' })

export default class ZnodeSetAcl extends ZnodeChangeCommand {
  static override summary = 'Set or edit the ACL of a znode or subtree on a running ensemble.'
  static override description = [
    'Replace the whole ACL, or change single identities with --add, --remove and --replace. Entries are written as in zkCli, such as world:anyone:r or sasl:kafka:cdrwa. In a whole ACL, auth::cdrwa stands for all logins of the caller. The old ACLs are saved first, and "zkops znode undo" sets them again.',
    'Refused (exit 5) if an ACL would be empty, or, without --accept lockout, if the caller would lack READ or ADMIN permission.',
  ].join('\n\n')
  static override examples = [
    example('Preview protecting a subtree against writes and deletes.', '/app world:anyone:ra --recursive --dry-run'),
    example(
      'Give one host read access through one address, and keep the other entries.',
      '/app/config --add ip:10.0.0.7:r -c zk1 --execute',
    ),
  ]
  static override related = ['znode stat', 'znode find', 'znode undo', 'snapshot build']
  static override args = {
    znode: ZNODE_PATH,
    acl: Args.string({ description: 'scheme:id:perms entries separated by commas, or - for standard input' }),
  }
  static override flags = {
    file: fileFlag({ summary: 'File with the ACL entries, or - for standard input.' }),
    add: Flags.string({ summary: 'Entry to add, as scheme:id:perms.', helpValue: '<entry>', ...REPEATABLE }),
    like: identity({ summary: 'Identity whose znodes and permissions --add copies.', dependsOn: ['add'] }),
    remove: identity({ summary: 'Identity to remove; with :perms, only those.', ...REPEATABLE }),
    replace: identity({ summary: 'Identity to replace. digest:USER matches any hash.', dependsOn: ['with'] }),
    with: identity({ summary: 'Identity that gets the permissions of --replace.', dependsOn: ['replace'] }),
    'digest-password-file': fileFlag({ summary: 'File whose first line is the password for digest:USER.' }),
    'digest-algorithm': Flags.string({ summary: 'digestAlg of the servers (default: SHA1).', helpValue: '<name>' }),
    recursive: Flags.boolean({ char: 'r', charAliases: ['R'], summary: 'Also set the ACL of all descendants.' }),
    ...acceptForChange('lockout', 'masked-acl'),
    ...CONFIRM,
    ...ZNODE_CHANGE,
  }

  async run(): Promise<ZnodeChangeResult> {
    const { args, flags } = await this.parse(ZnodeSetAcl)
    checkConfirmedPath(flags.confirm, args.znode)
    const text = await readValue({ argument: args.acl, file: flags.file, null: false }, this.signal)
    const request = aclRequest(text == null ? undefined : new TextDecoder().decode(text), flags)
    const { recursive, 'digest-algorithm': digestAlgorithm } = flags
    const path = args.znode
    const subtree = recursive ? path : undefined
    const options = { ...this.changeOptions(flags, subtree), path, request, recursive, digestAlgorithm }
    return withConnection(await this.target(flags), liveContext(this.signal), async (connection) =>
      this.applyPrepared(await planSetAcl(connection, options), flags),
    )
  }
}
