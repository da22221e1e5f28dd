import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { ROLL, ROLLBACK, rollOptions } from '../../cli/flags/roll.ts'
import { OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { type PreparedEnable, prepareEnable } from '../../operations/reconfig/enable/prepare.ts'
import { manualStepsText } from '../../render/reconfig/enable.ts'
import type { RollResult } from '../../render/roll/roll.ts'

const { member: _, ...ALL_MEMBERS } = ROLL

export default class ReconfigEnable extends OnlineChangeCommand {
  static override summary = 'Enable dynamic reconfiguration with one rolling restart.'
  static override description = [
    'Set what membership changes need and each zoo.cfg lacks: reconfigEnabled=true, standaloneEnabled=false and a superuser (superDigest). Without --auth-user, its password is created in a private file, and recorded in any zkops.yaml. Each member restarts at most once. A second run changes nothing.',
    'An existing superuser is never replaced, skipACL is never set, and the members get only the digest of the password. A standalone server becomes an ensemble of one, and is unavailable while it restarts.',
    'Requires ZooKeeper 3.5.5 or later, and access to the hosts through --connect ssh://HOST or zkops.yaml. Without it, the edits and the restart order are printed and the exit code is 5. If interrupted, run "zkops roll resume".',
  ].join('\n\n')
  static override examples = [
    example('Show the plan for the ensemble at an address.', '-c ssh://zk1 --sudo --auth-user super --dry-run'),
    example('Show it for an ensemble of zkops.yaml.', '--ensemble prod --dry-run'),
  ]
  static override related = ['config joiner', 'reconfig add', 'reconfig replace']
  static override flags = {
    ...ALL_MEMBERS,
    ...ROLLBACK,
    'auth-user': { ...ROLL['auth-user'], summary: 'Name of the superuser to set up and authenticate as.' },
    'allow-downtime': Flags.boolean({
      summary: 'Restart a voter that the quorum needs, as --accept downtime does.',
      helpGroup: 'CHANGE',
    }),
    'assume-no-superuser': Flags.boolean({
      summary: 'Add the superuser even if the JVM flags cannot be checked for an existing one.',
      helpGroup: 'CHANGE',
    }),
  }

  async run(): Promise<RollResult & Omit<PreparedEnable, 'change'>> {
    const { flags } = await this.parse(ReconfigEnable)
    const options = {
      ...(await rollOptions({ ...flags, member: undefined }, this.targets)),
      allowDowntime: flags['allow-downtime'],
      assumeNoSuperuser: flags['assume-no-superuser'],
    }
    const { change, files, manual } = await prepareEnable(options, this.context, liveContext(this.signal).prompt)
    const result = await this.applyPrepared({ change, files, manual }, flags)
    this.print(manualStepsText(this.completed(manual)))
    return result
  }
}
