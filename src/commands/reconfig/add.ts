import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { installOf, JOINER_FLAGS, PLAN_FLAGS, reconfigOptions } from '../../cli/flags/reconfig.ts'
import { type CheckedResult, OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { prepareReconfig } from '../../operations/reconfig/change.ts'

export default class ReconfigAdd extends OnlineChangeCommand {
  static override summary = 'Add servers to a running ensemble.'
  static override description =
    'With --install, a host that has only Java and ZooKeeper is checked, installed, started, added and recorded in any zkops.yaml. Otherwise the server must already run with the files from "zkops config joiner", and be in sync. Specify it by its server.N entry, or by its id in an inventory.\n\nThe plan shows the pre-checks, the quorums before, during and after the change, and the request, which is conditional on the planned configuration version. Afterwards, every member\'s configuration and a test write are verified.\n\nRefused (exit 5) if a server is not in sync or belongs to another ensemble. ZooKeeper itself would accept it, reducing failure tolerance.'
  static override examples = [
    example('Preview adding a server that already runs.', "'server.4=zk4:2888:3888;2181' --auth-user super --dry-run"),
    example(
      'Preview installing a server on a new host and adding it.',
      'server.4=zk4 --install -c ssh://zk1 --sudo --auth-user super --dry-run',
    ),
    example('Add a running server by its id in zkops.yaml.', 'server.4 --ensemble prod --execute'),
  ]
  static override related = ['reconfig enable', 'config joiner', 'reconfig replace', 'reconfig scale']
  static override completion = { server: 'server' } as const
  static override strict = false
  static override args = {
    server: Args.string({
      description: "servers to add in one request: 4, server.4 or 'server.4=host:2888:3888:participant;2181'",
    }),
  }
  static override flags = {
    ...PLAN_FLAGS,
    ...JOINER_FLAGS,
    spec: Flags.string({
      summary: 'Server specification for a server that is passed by id.',
      helpValue: "'server.4=host:2888:3888;2181'",
      multiple: true,
    }),
  }

  async run(): Promise<CheckedResult> {
    const { argv, flags } = await this.parse(ReconfigAdd)
    const request = { kind: 'add', servers: argv as string[], specs: flags.spec ?? [] } as const
    const options = {
      ...(await reconfigOptions(flags, this.targets)),
      request,
      install: installOf(flags, this.progress),
    }
    return this.applyPrepared(await prepareReconfig(options, liveContext(this.signal)), flags)
  }
}
