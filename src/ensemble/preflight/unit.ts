/* What systemd would refuse at the next start of a running server, before any command that a trial could run. Pure. */

import type { Survey } from '../../hosts/survey/model.ts'
import { type FaultOutcome, no } from './answer.ts'

/** systemd keeps a unit running after it, or one that it requires, has been removed, but does not start it again. */
export function dependencyFault(id: number, survey: Survey): FaultOutcome | undefined {
  if (survey.lostUnit !== undefined) {
    const problem = `server ${id} would not start: its unit ${survey.lostUnit} is missing or masked`
    return no('config.rejected', problem, 'Restore that unit, and reload systemd')
  }
  const unit = survey.units?.find(({ hasServer }) => hasServer)
  const missing = survey.missingUnits?.[0]
  if (unit === undefined || missing === undefined) return undefined
  const problem = `${unit.name} would not start server ${id}: it requires ${missing}, which is missing or masked`
  return no('config.rejected', problem, 'Restore that unit, or remove it from Requires and reload systemd')
}
