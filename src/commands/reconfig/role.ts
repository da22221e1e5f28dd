import * as Args from '@oclif/core/args'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { PLAN_FLAGS, reconfigOptions } from '../../cli/flags/reconfig.ts'
import { type CheckedResult, OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { prepareReconfig } from '../../operations/reconfig/change.ts'

const ROLES = ['observer', 'participant'] as const

export default class ReconfigRole extends OnlineChangeCommand {
  static override summary = 'Promote an observer or demote a participant.'
  static override description =
    "Demotion takes one step. Promotion takes two if the new quorum needs the observer's vote, because observers do not acknowledge proposals and the leader would return NewConfigNoQuorum. In that case zkops removes the observer, waits for it to return as a non-voting follower, and adds it as a participant."
  static override examples = [
    example('Preview promoting an observer.', '4 participant --auth-user super --dry-run'),
    example('Preview demoting a participant, through one address.', '4 observer -c zk1 --auth-user super --dry-run'),
  ]
  static override related = ['reconfig address', 'reconfig apply', 'reconfig show', 'quorum simulate']
  static override completion = { id: 'server' } as const
  static override args = {
    id: Args.string({ description: 'server id', required: true }),
    role: Args.string({ description: 'new role', options: [...ROLES], required: true }),
  }
  static override flags = PLAN_FLAGS

  async run(): Promise<CheckedResult> {
    const { args, flags } = await this.parse(ReconfigRole)
    const request = { kind: 'role', id: args.id, role: args.role as (typeof ROLES)[number] } as const
    const prepared = await prepareReconfig(
      { ...(await reconfigOptions(flags, this.targets)), request },
      liveContext(this.signal),
    )
    return this.applyPrepared(prepared, flags)
  }
}
