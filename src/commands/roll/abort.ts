import { abortChange, type ChangeAborted } from '../../change/ensemble/abort.ts'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ABORT } from '../../cli/flags/reconfig.ts'
import { abortedText } from '../../render/reconfig/change.ts'

export default class RollAbort extends ZkopsCommand {
  static override summary = 'Abort an interrupted or stopped rolling restart.'
  static override description =
    'Use this when a roll cannot be resumed, for example because a member has permanently failed. An unfinished roll blocks membership changes. A new roll needs no abort: it replaces the old one.\n\nOnly the journal is closed, and no server is contacted. Completed steps stay in effect, and the undo command is printed if there is one.'
  static override examples = [
    example('Abort the newest roll.'),
    example('Select the ensemble by address, and print JSON.', '-c ssh://zk1 --sudo --json'),
  ]
  static override related = ['roll status', 'roll resume']
  static override completion = { '--journal': 'nothing' } as const
  static override flags = ABORT

  async run(): Promise<ChangeAborted> {
    const { flags } = await this.parse(RollAbort)
    const aborted = await abortChange('roll', { live: await this.target(flags), journal: flags.journal })
    return this.present(aborted, abortedText)
  }
}
