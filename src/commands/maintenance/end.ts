import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { LIVE, liveContext } from '../../cli/flags/live.ts'
import { endMaintenance, type MaintenanceResult } from '../../operations/health/maintenance.ts'
import { maintenanceText } from '../../render/health/maintenance.ts'

export default class MaintenanceEnd extends ZkopsCommand {
  static override summary = 'End a maintenance window.'
  static override description =
    'End and show the window that "zkops maintenance start" started. Health checks on every host report all findings at full severity again.\n\nExits with 0 even if no window was active.'
  static override examples = [
    example('End the window.'),
    example('End that of the ensemble at an address, as JSON.', '-c ssh://zk1 --sudo --json'),
  ]
  static override related = ['maintenance start', 'health check']
  static override flags = LIVE

  async run(): Promise<MaintenanceResult> {
    const { flags } = await this.parse(MaintenanceEnd)
    const result = await endMaintenance(await this.target(flags), liveContext(this.signal))
    return this.present(result, maintenanceText)
  }
}
