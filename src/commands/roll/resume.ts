import { example } from '../../cli/base-command.ts'
import { LIVE } from '../../cli/flags/live.ts'
import { JOURNAL } from '../../cli/flags/reconfig.ts'
import { acceptedRisks, ROLL, ROLLBACK } from '../../cli/flags/roll.ts'
import { OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { resumedEnable } from '../../operations/reconfig/enable/kind.ts'
import { prepareResume } from '../../operations/roll/resume/resume.ts'
import type { RollResult } from '../../render/roll/roll.ts'

export default class RollResume extends OnlineChangeCommand {
  static override summary = 'Resume an interrupted or stopped rolling restart.'
  static override description =
    "Skip the members that the journal records as done. Whether an interrupted restart happened is determined from the process id and start time (on this machine) or the server's counters. The roll continues with its original commands, pauses and safety checks, unless you pass --exec.\n\nRefused (exit 5) while the roll still runs, or if the membership has changed."
  static override examples = [
    example('Preview the remaining steps.', '--dry-run'),
    example('Resume through ssh, without a prompt.', '-c ssh://zk1 --sudo --execute'),
  ]
  static override related = ['roll status', 'roll abort']
  static override completion = { '--journal': 'nothing' } as const
  static override flags = {
    ...LIVE,
    exec: ROLL.exec,
    accept: ROLL.accept,
    ...ROLLBACK,
    journal: JOURNAL,
  }

  protected override needsNamedServer = false

  async run(): Promise<RollResult> {
    const { flags } = await this.parse(RollResume)
    const options = {
      live: await this.target(flags, 'hosts'),
      journal: flags.journal,
      exec: flags.exec,
      accept: acceptedRisks(flags.accept),
      rollback: flags.rollback,
      otherKinds: { 'reconfig enable': resumedEnable },
    }
    return this.applyPrepared({ change: await prepareResume(options, this.context) }, flags)
  }
}
