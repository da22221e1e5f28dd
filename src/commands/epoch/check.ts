import { example } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import type { EpochResult } from '../../operations/data/epoch/inspect.ts'
import EpochShow from './show.ts'

export default class EpochCheck extends EpochShow {
  static override summary = 'Check the epoch files of members for inconsistencies.'
  static override description =
    'Run the analysis of "zkops epoch show" and set the exit code, for scripts or before a start.\n\nExits with 0 if all epoch files are consistent, and with 1 if a member would refuse to start or has a suspicious epoch.'
  static override examples = [
    example('Check the server of this host.'),
    example('Check a member through ssh.', '-c ssh://zk1 --sudo'),
    example('Check several directories, as JSON.', 'members/1 members/2 --json'),
  ]
  static override related = ['epoch show', 'epoch repair']

  override async run(): Promise<EpochResult> {
    const result = await super.run()
    const hasProblems = result.directories.some(({ verdict }) => verdict !== 'consistent')
    process.exitCode = hasProblems ? ExitCode.Findings : ExitCode.Ok
    return result
  }
}
