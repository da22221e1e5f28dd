import * as Flags from '@oclif/core/flags'
import { withConnection } from '../../change/znodes/connection.ts'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { SECRETS } from '../../cli/flags/value.ts'
import {
  acceptForChange,
  IF_VERSION,
  VALUE,
  VALUE_ARG,
  ZNODE_CHANGE,
  ZNODE_PATH,
} from '../../cli/flags/znode-change.ts'
import { ZnodeChangeCommand, type ZnodeChangeResult } from '../../cli/znode-change-command.ts'
import { emptyValueError, readValue } from '../../operations/znode/change/value-input.ts'
import { planSet } from '../../operations/znode/set.ts'
import { ZkopsError } from '../../support/errors.ts'

export default class ZnodeSet extends ZnodeChangeCommand {
  static override summary = 'Set or edit the value of a znode on a running ensemble.'
  static override description = [
    'Replace the value with the argument, a file or standard input ("-"), or change it in $EDITOR with --edit. The plan shows the diff. Empty input is an error (exit 2): to erase the value, pass an empty argument.',
    'The write is refused (exit 5) if another client has changed the znode since it was read. The old value is saved first, and "zkops znode undo" writes it back.',
  ].join('\n\n')
  static override examples = [
    example('Preview a new value as a diff.', '/app/config retries=5 --dry-run'),
    example(
      'Set the value through one address, if the znode still has version 0.',
      '/app/config retries=5 --if-version 0 -c zk1 --execute',
    ),
  ]
  static override related = ['znode get', 'znode create', 'znode undo']
  static override args = { znode: ZNODE_PATH, data: VALUE_ARG }
  static override flags = {
    ...VALUE,
    edit: Flags.boolean({ char: 'e', summary: 'Edit the current value in $EDITOR.' }),
    'if-version': IF_VERSION,
    create: Flags.boolean({
      summary: 'Create the znode and its parents if they are missing.',
      exclusive: ['edit', 'if-version'],
    }),
    'non-empty': Flags.boolean({
      summary: 'Refuse an empty argument too, such as an unset variable.',
      exclusive: ['edit', 'null'],
    }),
    ...SECRETS,
    ...acceptForChange(),
    ...ZNODE_CHANGE,
  }

  async run(): Promise<ZnodeChangeResult> {
    const { args, flags } = await this.parse(ZnodeSet)
    const data = await readValue({ ...flags, argument: args.data }, this.signal)
    if (data === undefined && !flags.edit) {
      throw new ZkopsError('usage', `missing value for ${args.znode}`, {
        missing: 'argument',
        hint: 'Pass it as an argument, "-" for standard input, --file, --null or --edit.',
      })
    }
    const file = args.data === '-' ? '-' : flags.file
    if (flags['non-empty'] && data?.length === 0) throw emptyValueError('the argument')
    const { 'if-version': ifVersion, 'show-secrets': showSecrets, create } = flags
    const options = { ...this.changeOptions(flags), path: args.znode, data, file, ifVersion, showSecrets, create }
    return withConnection(await this.target(flags), liveContext(this.signal), async (connection) =>
      this.applyPrepared(await planSet(connection, options), flags),
    )
  }
}
