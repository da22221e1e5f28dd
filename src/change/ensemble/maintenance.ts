/* Checks ensemble changes against the owner and end time of a maintenance window (`zkops maintenance start`). */

import type { FoundTarget, Target } from '../../ensemble/inventory/target.ts'
import { maintenanceOf } from '../../ensemble/state/find-window.ts'
import type { MaintenanceWindow } from '../../ensemble/state/silence.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { FindingCatalogue } from '../../support/finding.ts'
import { findingFactory } from '../../support/finding.ts'
import { operatorName, userName } from '../../support/user.ts'

export const MAINTENANCE_FINDINGS = {
  'maintenance.others': {
    summary: 'Another user has a maintenance window on this ensemble.',
    cause: 'That user ran "zkops maintenance start", and the window has not ended.',
    evidence: 'The user, the reason and the end time.',
    remedy: 'Coordinate with that user before you change the ensemble.',
    source: 'zkops help maintenance',
  },
} satisfies FindingCatalogue

/** Adds a finding if another user has a maintenance window on the ensemble. */
export async function withWindowFinding(found: FoundTarget): Promise<FoundTarget> {
  const activeWindow = await maintenanceOf(found.target)
  if (activeWindow === null || [operatorName(), userName()].includes(activeWindow.by)) return found
  const { by, until, why } = activeWindow
  const message = `${by} has a maintenance window on this ensemble until ${until}: ${why}`
  const finding = findingFactory(MAINTENANCE_FINDINGS)('maintenance.others', 'warning', message)
  return { ...found, findings: [...found.findings, finding] }
}

/**
 * Stops a change that began in a maintenance window once no window is open. `initialWindow` is null if it began without one.
 */
export async function requireWindowOpen(initialWindow: MaintenanceWindow | null, target: Target): Promise<void> {
  if (initialWindow === null || (await maintenanceOf(target)) !== null) return
  throw new ZkopsError('refused.maintenance-over', `the maintenance window has ended (${initialWindow.why})`, {
    hint: 'Start another maintenance window if you need one.',
  })
}
