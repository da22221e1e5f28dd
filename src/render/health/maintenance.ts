import type { MaintenanceResult, MaintenanceWindow, SilenceResult, WindowScope } from '../../ensemble/state/silence.ts'
import { printable } from '../common/style.ts'

export function maintenanceText({ ensemble, maintenance, ended }: MaintenanceResult): string {
  const name = printable(ensemble)
  const before = ended === null ? '' : `ended: ${windowText(ended)}\n`
  if (maintenance !== null) return `${name} is in maintenance ${windowText(maintenance)}\n${before}`
  return ended === null ? `${name} was not in maintenance\n` : `${name} is no longer in maintenance\n${before}`
}

const windowText = ({ until, by, why }: MaintenanceWindow): string =>
  `until ${printable(until)} by ${printable(String(by))}: ${printable(why)}`

/** Describes the checks that a maintenance window applies to. */
export function scopeText(scope: WindowScope | null): string {
  if (scope === null) return ''
  if (scope.shared) return `applies to: every user's checks of ${printable(scope.addresses.join(', '))} on this host\n`
  return [
    `applies to: only checks that use the state file ${printable(scope.state)}\n`,
    'To include other users and cron jobs on this host, start the window with --shared.\n',
  ].join('')
}

export function silenceText({ ensemble, silence }: SilenceResult): string {
  const name = printable(ensemble)
  if (silence === null) return `${name} is not silenced\n`
  return `${name} is silenced until ${silence.until} by ${printable(silence.by)}: ${printable(silence.why)}\n`
}
