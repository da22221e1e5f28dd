import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ServerCommand } from '../../cli/server-command.ts'
import { type SandboxStatus, sandboxJoin } from '../../operations/sandbox/sandbox.ts'
import { sandboxText } from '../../render/sandbox/sandbox.ts'

export default class SandboxJoin extends ZkopsCommand {
  static override summary = 'Start a new server that is ready to join a sandbox.'
  static override description =
    'The server finds the leader and syncs as a non-voting follower, like one prepared by "zkops config joiner". Use it to rehearse "zkops reconfig add", which makes it a member. Requires ZooKeeper 3.5 or later.'
  static override examples = [
    example('Start server 4 for an ensemble of three.', 'rehearsal'),
    example('Start an observer.', 'rehearsal --observer'),
  ]
  static override related = ['reconfig add', 'sandbox up', 'sandbox status', 'sandbox logs']
  static override args = { name: ServerCommand.args.name }
  static override flags = {
    observer: Flags.boolean({ summary: 'Join as a non-voting observer.' }),
    timeout: ServerCommand.flags.timeout,
  }

  async run(): Promise<SandboxStatus> {
    const { args, flags } = await this.parse(SandboxJoin)
    const role = flags.observer ? 'observer' : 'participant'
    const status = await sandboxJoin(args.name, role, { timeoutMs: flags.timeout, ...this.context })
    return this.present(status, sandboxText)
  }
}
