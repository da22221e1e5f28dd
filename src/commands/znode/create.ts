import * as Flags from '@oclif/core/flags'
import { withConnection } from '../../change/znodes/connection.ts'
import { parseAcl } from '../../change/znodes/parse-acl.ts'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { acceptForChange, VALUE, VALUE_ARG, ZNODE_CHANGE, ZNODE_PATH } from '../../cli/flags/znode-change.ts'
import { ZnodeChangeCommand, type ZnodeChangeResult } from '../../cli/znode-change-command.ts'
import { readValue } from '../../operations/znode/change/value-input.ts'
import { planCreate } from '../../operations/znode/create.ts'
import { planDirectCreate } from '../../operations/znode/create-direct.ts'
import { printable } from '../../render/common/style.ts'
import { parseDurationMs } from '../../support/duration.ts'

export default class ZnodeCreate extends ZnodeChangeCommand {
  static override summary = 'Create a znode on a running ensemble.'
  static override description = [
    'The value comes from the argument, from --file, or from standard input if either is "-". Without a value, the data is null. Empty input is an error (exit 2).',
    'Refused (exit 5) if the znode exists, or if its parent is missing and --parents is not passed. With --parents and no value, ACL or type, an existing znode is accepted, as by mkdir -p. The printed undo command deletes the znode again.',
  ].join('\n\n')
  static override examples = [
    example('Preview creating a znode and its parents.', '/app/flags/maintenance on --parents --dry-run'),
    example(
      'Create a znode that clients may read and write, but not give children.',
      '/app/limits retries=3 --acl world:anyone:rwa -c zk1 --execute',
    ),
  ]
  static override related = ['znode set', 'znode setacl', 'znode rm', 'znode undo']
  static override args = { znode: ZNODE_PATH, data: VALUE_ARG }
  static override flags = {
    ...VALUE,
    acl: Flags.string({
      summary:
        'ACL of the znode, as scheme:id:perms entries separated by commas (default: that of a protected parent, or else open).',
      helpValue: '<acl>',
    }),
    parents: Flags.boolean({ char: 'p', summary: 'Create missing parents, with empty data and the default ACL.' }),
    container: Flags.boolean({
      summary: 'Create a container, which servers delete after its last child.',
      exclusive: ['ttl'],
    }),
    ttl: Flags.string({
      summary: 'Time after which servers delete the znode if it is unchanged and has no children.',
      helpValue: '<duration>',
    }),
    sequential: Flags.boolean({
      char: 's',
      summary: 'Append the next sequence number to the name.',
      exclusive: ['container', 'parents'],
    }),
    ephemeral: Flags.boolean({
      char: 'e',
      summary: 'Create a znode that ends with the command or shell.',
      exclusive: ['container', 'ttl', 'parents'],
    }),
    ...acceptForChange('znode-type'),
    ...ZNODE_CHANGE,
  }

  async run(): Promise<ZnodeChangeResult> {
    const { args, flags } = await this.parse(ZnodeCreate)
    const options = {
      ...this.changeOptions(flags),
      path: args.znode,
      parents: flags.parents,
      container: flags.container,
      acl: flags.acl === undefined ? undefined : parseAcl(flags.acl),
      ttlMs: flags.ttl === undefined ? undefined : parseDurationMs(flags.ttl),
      data: (await readValue({ ...flags, argument: args.data }, this.signal)) ?? null,
    }
    const { sequential, ephemeral } = flags
    // The parser drops a final slash. It is restored, because the prefix /queue/ gives names that are only a number.
    const path = sequential && this.argv.includes(`${args.znode}/`) ? `${args.znode}/` : args.znode
    const onCreated = (created: string): void => this.print(`Created ${printable(created)}\n`)
    const hasContent =
      [options.data, flags.acl, flags.ttl].some((part) => part != null) || flags.null || flags.container
    const request = { ...options, mayExist: flags.parents && !hasContent, path, sequential, ephemeral, onCreated }
    const plan = sequential || ephemeral ? planDirectCreate : planCreate
    return withConnection(await this.target(flags), liveContext(this.signal), async (connection) =>
      this.applyPrepared(await plan(connection, request), flags),
    )
  }
}
