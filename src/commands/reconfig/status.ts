import * as Flags from '@oclif/core/flags'
import { type Changes, changesOf, isUnfinished } from '../../change/ensemble/status.ts'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { LIVE } from '../../cli/flags/live.ts'
import { reconfigStatusText } from '../../render/reconfig/change.ts'

export default class ReconfigStatus extends ZkopsCommand {
  static override summary = 'Show unfinished membership changes started on this machine.'
  static override description =
    'Read the current user\'s journals and show completed steps, any step with an unknown outcome, and the undo command. No server is contacted; use "zkops reconfig show" for the actual membership.\n\nExits with 1 if a change is unfinished.'
  static override examples = [
    example('Show the unfinished changes.'),
    example('Include finished changes of the ensemble at an address, as JSON.', '-c zk1 --all --json'),
  ]
  static override related = ['reconfig resume', 'reconfig abort']
  static override flags = { ...LIVE, all: Flags.boolean({ summary: 'Include finished changes.' }) }

  async run(): Promise<Changes> {
    const { flags } = await this.parse(ReconfigStatus)
    const status = await changesOf('reconfig', { live: await this.target(flags), all: flags.all })
    process.exitCode = isUnfinished(status) ? ExitCode.Findings : ExitCode.Ok
    return this.present(status, reconfigStatusText)
  }
}
