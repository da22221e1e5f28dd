import * as Flags from '@oclif/core/flags'
import { type Changes, changesOf, isUnfinished } from '../../change/ensemble/status.ts'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { LIVE } from '../../cli/flags/live.ts'
import { rollStatusText } from '../../render/roll/roll.ts'

export default class RollStatus extends ZkopsCommand {
  static override summary = 'Show unfinished rolling restarts started on this machine.'
  static override description =
    'Read the current user\'s journals and show completed members, any step with an unknown outcome, and errors. No server is contacted.\n\nExits with 1 if a roll is unfinished. Continue it with "zkops roll resume".'
  static override examples = [
    example('Show the unfinished rolls.'),
    example('Include finished rolls of the ensemble at an address, as JSON.', '-c ssh://zk1 --sudo --all --json'),
  ]
  static override related = ['roll resume', 'roll abort', 'roll restart']
  static override flags = { ...LIVE, all: Flags.boolean({ summary: 'Include finished changes.' }) }

  async run(): Promise<Changes> {
    const { flags } = await this.parse(RollStatus)
    const status = await changesOf('roll', { live: await this.target(flags), all: flags.all })
    process.exitCode = isUnfinished(status) ? ExitCode.Findings : ExitCode.Ok
    return this.present(status, rollStatusText)
  }
}
