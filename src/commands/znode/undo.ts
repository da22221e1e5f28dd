import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { withConnection } from '../../change/znodes/connection.ts'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { acceptForChange, ZNODE_CHANGE } from '../../cli/flags/znode-change.ts'
import { ZnodeChangeCommand, type ZnodeChangeResult } from '../../cli/znode-change-command.ts'
import { type ChangeList, listChanges } from '../../operations/znode/change/recorded.ts'
import { planUndo } from '../../operations/znode/undo.ts'
import { printable } from '../../render/common/style.ts'
import { changeListText } from '../../render/znode/change.ts'

export default class ZnodeUndo extends ZnodeChangeCommand {
  static override summary = 'Undo a change to znodes that was made with zkops.'
  static override description = [
    'Revert a create, set, setacl, rm, import or restore, even an interrupted one. The default is your latest such change from this machine. To revert an undo, pass its id. See also "Which command?" in "zkops help restore".',
    'Znodes that others have changed since are conflicts, and are kept. The exit code is then 1, or 5 if only conflicts remain. Ephemerals are not recreated.',
  ].join('\n\n')
  static override examples = [
    example('Preview the undo of the latest change.', '--dry-run'),
    example('List the recorded changes of the ensemble at an address.', '--list -c zk1'),
  ]
  static override related = ['znode rm', 'znode import', 'znode restore', 'znode diff']
  static override args = {
    id: Args.string({ description: 'id of the change (default: the latest change to this ensemble)' }),
  }
  static override flags = {
    list: Flags.boolean({ summary: 'List the recorded changes and their ids.', exclusive: ['execute'] }),
    parents: Flags.boolean({ char: 'p', summary: 'Create missing parents, with empty data and the default ACL.' }),
    ...acceptForChange('sequence-counter', 'data-version'),
    ...ZNODE_CHANGE,
  }

  async run(): Promise<ZnodeChangeResult | ChangeList> {
    const { args, flags } = await this.parse(ZnodeUndo)
    const printNote = (text: string) => this.note(printable(this.advice(text)))
    const options = { ...this.changeOptions(flags), id: args.id, parents: flags.parents, notify: printNote }
    const context = { ...liveContext(this.signal), onlyReads: flags.list }
    return withConnection(await this.target(flags), context, async (connection) => {
      if (!flags.list) return this.applyPrepared(await planUndo(connection, options), flags)
      const list = await listChanges(connection)
      return this.present(list, changeListText)
    })
  }
}
