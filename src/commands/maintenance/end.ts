import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { LIVE, WINDOW_SCOPE } from '../../cli/flags/live.ts'
import { endMaintenance, type MaintenanceResult } from '../../ensemble/state/silence.ts'
import { maintenanceText } from '../../render/health/maintenance.ts'

export default class MaintenanceEnd extends ZkopsCommand {
  static override summary = 'End a maintenance window.'
  static override description =
    'End and show the window that "zkops maintenance start" or "zkops health silence" started. Health checks report all findings at full severity again.\n\nExits with 0 even if no window was active.'
  static override examples = [
    example('End the window.'),
    example('End that of the ensemble at an address, as JSON.', '-c ssh://zk1 --sudo --json'),
  ]
  static override related = ['health silence', 'maintenance start']
  static override flags = {
    ...LIVE,
    ...WINDOW_SCOPE,
  }

  async run(): Promise<MaintenanceResult> {
    const { flags } = await this.parse(MaintenanceEnd)
    const result = await endMaintenance({ live: await this.target(flags), shared: flags.shared, state: flags.state })
    return this.present(result, maintenanceText)
  }
}
