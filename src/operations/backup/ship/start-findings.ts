/* Reports that a source starts a new timeline, and warns if its ensemble went back to older data. */

import { backupFinding } from '../../../backup/findings.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Source } from '../source/source.ts'
import type { Identified } from './identify.ts'

export function startFindings({ label }: Source, { timeline, successions }: Identified): Finding[] {
  const { id, parent, forkZxid, reason } = timeline
  if (parent === null) return []
  const fork = hex64(forkZxid ?? 0n)
  const why =
    reason === 'unproven'
      ? `because nothing proves that it continues timeline ${parent}`
      : `which branches from timeline ${parent} after ${fork}`
  const startFinding = backupFinding('backup.new-timeline', 'info', `${label} starts timeline ${id}, ${why}`)
  if (reason !== 'diverged' || !successions.some(({ source }) => source === label)) return [startFinding]
  const rollbackMessage = `${label} does not have the transactions after ${fork} of timeline ${parent}: the ensemble went back to older data. They stay restorable with --timeline ${parent}`
  return [startFinding, backupFinding('backup.rolled-back', 'warning', rollbackMessage)]
}
