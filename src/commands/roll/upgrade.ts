import { example } from '../../cli/base-command.ts'
import { zookeeperRelease } from '../../cli/flags/common.ts'
import { ROLL, ROLLBACK, rollOptions } from '../../cli/flags/roll.ts'
import { OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { prepareRoll } from '../../operations/roll/prepare.ts'
import { upgradeKind } from '../../operations/roll/upgrade/upgrade.ts'
import type { RollResult } from '../../render/roll/roll.ts'

export default class RollUpgrade extends OnlineChangeCommand {
  static override summary = 'Perform a rolling upgrade or downgrade.'
  static override description =
    'Check for known problems between the releases, and simulate the new release\'s start on data directories on this machine. Then restart members as "zkops roll restart" does. Each must rejoin with the new release before the roll continues. Members that already run it are skipped.\n\nInstall the release beforehand, or in the restart command (--exec, with {to} for the release). Sandboxes install it automatically.\n\nA downgrade to another release line needs --accept downgrade. A change that would lose data, or an upgrade to 3.10 without Java 17 on every member, is refused (exit 5). If the roll stops (exit 6), continue with "zkops roll resume".'
  static override examples = [
    example('Preview the checks for server 1, on its host.', '--to 3.9 --member 1 --sudo --dry-run'),
    example('Preview the checks and the restart order, through ssh.', '--to 3.9 -c ssh://zk1 --sudo --dry-run'),
    example(
      'Preview an upgrade through an install script.',
      "--to 3.9.7 -c zk1 --exec 'ssh {host} sudo upgrade-zookeeper {to}' --dry-run",
    ),
  ]
  static override related = ['config lint', 'config convert', 'roll status', 'roll resume', 'maintenance start']
  static override flags = {
    ...ROLL,
    ...ROLLBACK,
    to: zookeeperRelease({
      summary: 'Target release, or a release line to accept any of its releases.',
      required: true,
    }),
  }

  async run(): Promise<RollResult> {
    const { flags } = await this.parse(RollUpgrade)
    const { context } = this
    const kind = upgradeKind(flags.to, context.progress)
    return this.applyPrepared(
      { change: await prepareRoll({ ...(await rollOptions(flags, this.targets)), to: flags.to }, context, kind) },
      flags,
    )
  }
}
