import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { installOf, JOINER_FLAGS, REMOVAL_FLAGS, reconfigOptions } from '../../cli/flags/reconfig.ts'
import { type CheckedResult, OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { prepareReconfig } from '../../operations/reconfig/change.ts'
import { parseVoterCount } from '../../operations/reconfig/requested.ts'

export default class ReconfigScale extends OnlineChangeCommand {
  static override summary = 'Scale an ensemble to N voting members.'
  static override description =
    'When scaling up, the servers in --with join in order (default: servers in the inventory that are not members). --install installs and starts them; otherwise all must be in sync. When scaling down, the highest ids are removed, and the leader last.\n\nThe change is one request if every intermediate state is safe, and several otherwise.'
  static override examples = [
    example('Preview scaling back to three voters.', '3 --auth-user super --dry-run'),
    example(
      'Preview scaling from three to five voters on new hosts.',
      '5 --with server.4=zk4 server.5=zk5 --install -c ssh://zk1 --sudo --auth-user super --dry-run',
    ),
  ]
  static override related = ['reconfig show', 'reconfig add', 'reconfig remove', 'reconfig replace', 'quorum simulate']
  static override args = {
    voters: Args.custom<number>({
      description: 'target number of voters',
      parse: async (text) => parseVoterCount(text),
    })({ required: true }),
  }
  static override flags = {
    ...REMOVAL_FLAGS,
    ...JOINER_FLAGS,
    with: Flags.string({ summary: 'Servers to add: ids in the inventory, or full server.N entries.', multiple: true }),
  }

  async run(): Promise<CheckedResult> {
    const { args, flags } = await this.parse(ReconfigScale)
    const request = { kind: 'scale', voters: args.voters, joiners: flags.with ?? [] } as const
    const options = {
      ...(await reconfigOptions(flags, this.targets)),
      request,
      install: installOf(flags, this.progress),
    }
    return this.applyPrepared(await prepareReconfig(options, liveContext(this.signal)), flags)
  }
}
