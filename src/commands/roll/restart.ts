import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { memberHere } from '../../cli/default-input.ts'
import { ROLL, rollOptions } from '../../cli/flags/roll.ts'
import { OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { prepareRoll } from '../../operations/roll/prepare.ts'
import { restartKind } from '../../operations/roll/restart.ts'
import type { RollResult } from '../../render/roll/roll.ts'

export default class RollRestart extends OnlineChangeCommand {
  static override summary = 'Perform a rolling restart without downtime.'
  static override description =
    'Restart members one at a time: those not serving, then observers, followers, and the current leader last. Before each restart, the others must form a synced quorum with one configuration. The member must then serve and sync with the leader before the roll continues.\n\nzkops finds out how each server is run, and --dry-run shows the exact commands. It reaches the other hosts through an address such as ssh://HOST, or zkops.yaml. To use your own command, pass --exec, or set "restart" in zkops.yaml.\n\nRefused (exit 5) if the ensemble cannot spare a member, or the preflight finds that a member would not rejoin (zkops help preflight). If a check fails, the roll stops (exit 6); continue with "zkops roll resume".'
  static override examples = [
    example('Restart the member on this host.', '--here --sudo --execute'),
    example('Preview the restart of all members through ssh.', '-c ssh://zk1 --sudo --dry-run'),
    example('Preview that of all containers.', '-c docker://zk1 --dry-run'),
    example('Restart one member of an ensemble in zkops.yaml.', '--ensemble prod --member 2 --execute'),
  ]
  static override related = ['roll config', 'roll upgrade', 'roll status', 'roll resume', 'maintenance start']
  static override flags = {
    ...ROLL,
    'if-pending': Flags.boolean({
      summary: 'Restart only the members that do not serve, or whose files, flags, Java or release have changed.',
      helpGroup: 'ROLL',
    }),
    here: Flags.boolean({
      summary: 'Restart only the member on this host, or at the address.',
      exclusive: ['member'],
      helpGroup: 'ROLL',
    }),
  }

  async run(): Promise<RollResult> {
    const { flags } = await this.parse(RollRestart)
    const options = await rollOptions(flags, this.targets)
    const servers = flags.here ? [await memberHere(options.live.target, this.targets)] : options.servers
    const isQuestion = flags['dry-run'] && servers?.length === 1
    const roll = { ...options, servers, isQuestion, ifPending: flags['if-pending'] }
    return this.applyPrepared({ change: await prepareRoll(roll, this.context, restartKind) }, flags)
  }
}
