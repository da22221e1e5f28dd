import * as Flags from '@oclif/core/flags'
import { parseAcl } from '../../change/znodes/acl.ts'
import { withConnection } from '../../change/znodes/connection.ts'
import { example } from '../../cli/base-command.ts'
import { liveContext, liveOptions } from '../../cli/flags/live.ts'
import { accept, VALUE, VALUE_ARG, ZNODE_CHANGE, ZNODE_PATH } from '../../cli/flags/znode-change.ts'
import { ZnodeChangeCommand, type ZnodeChangeResult } from '../../cli/znode-change-command.ts'
import { readValue } from '../../operations/znode/change/value-input.ts'
import { planCreate } from '../../operations/znode/create.ts'
import { parseDurationMs } from '../../support/duration.ts'

export default class ZnodeCreate extends ZnodeChangeCommand {
  static override summary = 'Create a znode on a running ensemble.'
  static override description = [
    'Create a persistent, container or TTL znode. The value comes from the argument, from --file, or from standard input if either is "-". Without a value, the data is null.',
    'Refused (exit 5) if the znode exists, or if its parent is missing and --parents is not passed. "zkops znode undo" deletes the znode again.',
  ].join('\n\n')
  static override examples = [
    example(
      'Preview creating a znode and its parents.',
      '/demo/flags/maintenance on --parents --dry-run --connect zk1:2181',
    ),
    example(
      'Create a znode that clients may read and write, but not give children.',
      '/demo/config retries=3 --parents --acl world:anyone:rwa --execute',
    ),
  ]
  static override related = ['znode set', 'znode setacl', 'znode rm', 'znode undo']
  static override args = { znode: ZNODE_PATH, data: VALUE_ARG }
  static override flags = {
    ...VALUE,
    acl: Flags.string({
      summary: 'ACL of the znode, as scheme:id:perms entries separated by commas (default: world:anyone:cdrwa).',
      helpValue: '<acl>',
    }),
    parents: Flags.boolean({ char: 'p', summary: 'Create missing parents, with empty data and an open ACL.' }),
    container: Flags.boolean({
      summary: 'Create a container, which servers delete after its last child.',
      exclusive: ['ttl'],
    }),
    ttl: Flags.string({
      summary: 'Time after which servers delete the znode if it is unchanged and has no children.',
      helpValue: '<duration>',
    }),
    ...accept('znode-type'),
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
    return withConnection(liveOptions(flags), liveContext(this.signal), async (connection) =>
      this.applyPrepared(await planCreate(connection, options), flags),
    )
  }
}
