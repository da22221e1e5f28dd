import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { duration } from '../../cli/flags/common.ts'
import { LIVE, liveContext } from '../../cli/flags/live.ts'
import { type MaintenanceResult, startMaintenance } from '../../operations/health/maintenance.ts'
import { maintenanceText } from '../../render/health/maintenance.ts'

export default class MaintenanceStart extends ZkopsCommand {
  static override summary = 'Start a maintenance window.'
  static override description =
    'During the window, unavailable members, restarts, elections and high latency do not affect the status of health check. Quorum loss, no response at all, two leaders and data loss always do. The window expires automatically. It replaces any active window, which is shown.\n\nThe window is stored in the ensemble, so it applies to checks on every host. That needs a quorum, and permission to write below /zkops. A rolling restart by zkops needs no window.'
  static override examples = [
    example('Start a one-hour window for reboots.', "--for 1h --why 'kernel update, server by server'"),
    example('Start a window for the ensemble at an address.', "--for 30m --why 'new disks' -c ssh://zk1 --sudo"),
  ]
  static override related = ['maintenance end', 'health check', 'roll restart']
  static override flags = {
    ...LIVE,
    for: duration({ summary: 'Length of the maintenance window, at most 7d.', required: true }),
    why: Flags.string({ summary: 'Reason for the maintenance window.', helpValue: '<text>', required: true }),
  }

  async run(): Promise<MaintenanceResult> {
    const { flags } = await this.parse(MaintenanceStart)
    const result = await startMaintenance(
      await this.target(flags),
      { forMs: flags.for, why: flags.why },
      liveContext(this.signal),
    )
    return this.present(result, maintenanceText)
  }
}
