import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { installOf, JOINER_FLAGS, REMOVAL_FLAGS, reconfigOptions } from '../../cli/flags/reconfig.ts'
import { type CheckedResult, OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { prepareReconfig } from '../../operations/reconfig/change.ts'

export default class ReconfigReplace extends OnlineChangeCommand {
  static override summary = 'Replace a member with a new server in one request.'
  static override description =
    'Use this for a permanently failed member; a running one can be replaced too. First fence the old server (power, network or a disabled unit). Give the new one an id that was never used. --install installs and starts it; otherwise it must already be in sync.\n\nThe replacement is atomic. Adding first would count the failed member against the new majority, and removing first would leave no spare voter.'
  static override examples = [
    example(
      'Preview replacing a member with a server that already runs.',
      "2 --with 'server.4=zk4:2888:3888;2181' --auth-user super --dry-run",
    ),
    example(
      'Preview installing the new server too, through ssh.',
      '2 --with server.4=zk4 --install -c ssh://zk1 --sudo --auth-user super --dry-run',
    ),
    example('Save the plan for an ensemble of zkops.yaml.', '2 --with 4 --ensemble prod -o plan.json'),
  ]
  static override related = ['reconfig enable', 'config joiner', 'reconfig add', 'reconfig remove']
  static override completion = { id: 'server' } as const
  static override args = { id: Args.string({ description: 'id of the member to remove', required: true }) }
  static override flags = {
    ...REMOVAL_FLAGS,
    ...JOINER_FLAGS,
    with: Flags.string({ summary: 'New server: its id in the inventory, or its full server.N entry.', required: true }),
  }

  async run(): Promise<CheckedResult> {
    const { args, flags } = await this.parse(ReconfigReplace)
    const request = { kind: 'replace', id: args.id, by: flags.with } as const
    const options = {
      ...(await reconfigOptions(flags, this.targets)),
      request,
      install: installOf(flags, this.progress),
    }
    return this.applyPrepared(await prepareReconfig(options, liveContext(this.signal)), flags)
  }
}
