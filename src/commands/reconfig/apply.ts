import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { REMOVAL_FLAGS, reconfigOptions } from '../../cli/flags/reconfig.ts'
import { type CheckedResult, OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { readMembershipEntries } from '../../config/entries.ts'
import { prepareReconfig } from '../../operations/reconfig/change.ts'
import { prepareSaved, readSavedPlan } from '../../operations/reconfig/plan/saved-plan.ts'
import { ZkopsError } from '../../support/errors.ts'

export default class ReconfigApply extends OnlineChangeCommand {
  static override summary = 'Apply a complete membership list or a saved plan.'
  static override description =
    'Pass all members as a file in dynamic configuration format, or with --servers. This is the only way to change groups and weights. If a single request is unsafe, addresses are changed first and then the membership, one server at a time.\n\n--plan applies a plan saved with -o. It is refused (exit 5) if the state that it was computed from has changed.'
  static override examples = [
    example('Preview the steps to the membership in a file.', 'wanted.cfg --auth-user super --dry-run'),
    example(
      'Preview a change of groups and weights, through one address.',
      "--servers 'server.1=zk1:2888:3888;2181' 'server.2=zk2:2888:3888;2181' 'server.3=zk3:2888:3888;2181' 'server.4=zk4:2888:3888;2181' group.1=1:2:3:4 weight.4=0 -c zk1 --auth-user super --dry-run",
    ),
  ]
  static override related = ['reconfig role', 'reconfig address', 'reconfig show', 'quorum simulate']
  static override args = {
    file: Args.string({ description: 'file of server, group and weight entries, or - for standard input' }),
  }
  static override flags = {
    ...REMOVAL_FLAGS,
    servers: Flags.string({ summary: 'Server, group and weight entries.', multiple: true, exclusive: ['plan'] }),
    plan: Flags.string({
      summary: 'Plan file saved with -o.',
      helpValue: '<plan.json>',
      exclusive: ['output', 'stop'],
    }),
  }

  async run(): Promise<CheckedResult> {
    const { args, flags } = await this.parse(ReconfigApply)
    const context = liveContext(this.signal)
    if (flags.plan !== undefined) {
      if (flags.accept?.some((risk) => risk !== 'wrong-ensemble')) {
        throw new ZkopsError('usage', 'a saved plan has its accepted risks: pass --accept when you save it')
      }
      const saved = await readSavedPlan(flags.plan, this.signal)
      return this.applyPrepared(await prepareSaved(saved, await reconfigOptions(flags, this.targets), context), flags)
    }
    const entries = await readMembershipEntries(args.file, flags.servers, this.signal)
    const request = { kind: 'apply', entries } as const
    const options = await reconfigOptions(flags, this.targets)
    return this.applyPrepared(await prepareReconfig({ ...options, request }, context), flags)
  }
}
