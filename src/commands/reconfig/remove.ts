import * as Args from '@oclif/core/args'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { REMOVAL_FLAGS, reconfigOptions } from '../../cli/flags/reconfig.ts'
import { type CheckedResult, OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { prepareReconfig } from '../../operations/reconfig/change.ts'

export default class ReconfigRemove extends OnlineChangeCommand {
  static override summary = 'Remove servers from a running ensemble.'
  static override description =
    "Remove servers before stopping them: stopping first uses up the ensemble's failure tolerance. A removed server keeps running without a vote, and zkops verifies that stopping it is safe. Several ids are removed in one request.\n\nRefused (exit 5) if an id is not a member (ZooKeeper would report success) or is the leader, if two voters would remain, or if one more failure would lose the quorum. See --accept."
  static override examples = [
    example('Preview removing a server.', '4 --auth-user super --dry-run'),
    example('Preview the same through one address.', '4 -c zk1 --auth-user super --dry-run'),
  ]
  static override related = ['reconfig show', 'reconfig add', 'reconfig replace', 'reconfig scale', 'quorum simulate']
  static override completion = { id: 'server' } as const
  static override strict = false
  static override args = { id: Args.string({ description: 'server ids, such as 3 or server.3', required: true }) }
  static override flags = REMOVAL_FLAGS

  async run(): Promise<CheckedResult> {
    const { argv, flags } = await this.parse(ReconfigRemove)
    const request = { kind: 'remove', ids: argv as string[] } as const
    const prepared = await prepareReconfig(
      { ...(await reconfigOptions(flags, this.targets)), request },
      liveContext(this.signal),
    )
    return this.applyPrepared(prepared, flags)
  }
}
