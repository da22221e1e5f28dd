import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { duration } from '../../cli/flags/common.ts'
import { LIVE, WINDOW_SCOPE } from '../../cli/flags/live.ts'
import { type MaintenanceResult, startMaintenance } from '../../ensemble/state/silence.ts'
import { maintenanceText, scopeText } from '../../render/health/maintenance.ts'

export default class MaintenanceStart extends ZkopsCommand {
  static override summary = 'Start a maintenance window.'
  static override description =
    'During the window, unavailable members, restarts, elections and high latency do not affect the status of health check. Quorum loss, no response at all, two leaders and data loss always do. The window expires automatically. It replaces any active window, which is shown. "zkops health silence --for" is equivalent.\n\nWith --shared, the window applies to the checks of all users on this host. Otherwise it applies to your own checks of the same target. With only client ports in --connect, it needs the --state of those checks.'
  static override examples = [
    example('Start a one-hour window for a rolling restart.', "--for 1h --why 'kernel update, server by server'"),
    example('Start a window for the ensemble at an address.', "--for 30m --why 'new disks' -c ssh://zk1 --sudo"),
  ]
  static override related = ['maintenance end', 'health silence', 'health check', 'roll restart']
  static override flags = {
    ...LIVE,
    for: duration({ summary: 'Length of the maintenance window, at most 7d.', required: true }),
    why: Flags.string({ summary: 'Reason for the maintenance window.', helpValue: '<text>', required: true }),
    ...WINDOW_SCOPE,
  }

  async run(): Promise<MaintenanceResult> {
    const { flags } = await this.parse(MaintenanceStart)
    const { state, why } = flags
    const result = await startMaintenance({
      live: await this.target(flags),
      shared: flags.shared,
      state,
      why,
      forMs: flags.for,
    })
    this.print(maintenanceText(result) + scopeText(result.scope))
    return result
  }
}
