import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { duration } from '../../cli/flags/common.ts'
import { LIVE, WINDOW_SCOPE } from '../../cli/flags/live.ts'
import { type SilenceResult, silenceHealth } from '../../ensemble/state/silence.ts'
import { scopeText, silenceText } from '../../render/health/maintenance.ts'

export default class HealthSilence extends ZkopsCommand {
  static override summary = 'Silence health check alerts during maintenance.'
  static override description =
    'During the window, health check still reports unavailable members, restarts, elections and high latency, but they do not affect its status. Quorum loss, no response at all, two leaders, and lost or diverged data are never silenced. The window expires automatically. Without flags, show the current window.\n\nWith --shared, the window applies to the checks of all users on this host. Otherwise it applies to your own checks of the same target. With only client ports in --connect, it needs the --state of those checks.'
  static override examples = [
    example('Silence alerts for 30 minutes.', "--for 30m --why 'kernel update, server by server'"),
    example('Show the current window of the ensemble at an address.', '-c ssh://zk1 --sudo'),
    example('End the window now.', '--end'),
  ]
  static override related = ['maintenance start', 'maintenance end']
  static override flags = {
    ...LIVE,
    for: duration({ summary: 'Length of the maintenance window, at most 7d.', exclusive: ['end'] }),
    why: Flags.string({ summary: 'Reason for the maintenance window.', helpValue: '<text>', dependsOn: ['for'] }),
    end: Flags.boolean({ summary: 'End the maintenance window now.' }),
    ...WINDOW_SCOPE,
  }

  async run(): Promise<SilenceResult> {
    const { flags } = await this.parse(HealthSilence)
    const { state, why, end } = flags
    const result = await silenceHealth({
      live: await this.target(flags),
      shared: flags.shared,
      state,
      why,
      end,
      forMs: flags.for,
    })
    this.print(silenceText(result) + scopeText(result.scope))
    return result
  }
}
