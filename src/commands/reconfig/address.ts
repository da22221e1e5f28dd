import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { PLAN_FLAGS, reconfigOptions } from '../../cli/flags/reconfig.ts'
import { type CheckedResult, OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { prepareReconfig } from '../../operations/reconfig/change.ts'

export default class ReconfigAddress extends OnlineChangeCommand {
  static override summary = 'Change the address or ports of a running member.'
  static override description =
    'The member binds the new address and reconnects by itself. Its role and client address are unchanged unless --spec includes them. Change one member at a time, and the leader last, because it hands over leadership.\n\nTo move a member to another machine, use "zkops reconfig replace" with a new id.'
  static override examples = [
    example('Preview a new quorum port.', '2 --spec zk2:2889:3888 --auth-user super --dry-run'),
    example(
      'Preview a new client port, through one address.',
      "2 --spec 'zk2:2888:3888;2182' -c zk1 --auth-user super --dry-run",
    ),
  ]
  static override related = ['reconfig role', 'reconfig apply', 'reconfig show', 'quorum simulate']
  static override completion = { id: 'server' } as const
  static override args = { id: Args.string({ description: 'server id', required: true }) }
  static override flags = {
    ...PLAN_FLAGS,
    spec: Flags.string({
      summary: 'New server specification, with or without "server.N=".',
      helpValue: "'host:2888:3888;2181'",
      required: true,
    }),
  }

  async run(): Promise<CheckedResult> {
    const { args, flags } = await this.parse(ReconfigAddress)
    const request = { kind: 'address', id: args.id, spec: flags.spec } as const
    const prepared = await prepareReconfig(
      { ...(await reconfigOptions(flags, this.targets)), request },
      liveContext(this.signal),
    )
    return this.applyPrepared(prepared, flags)
  }
}
