/* The remedy for an only server that has lost its transaction logs. */

import { snapshotFilesIn } from '../../../datadir/startup/listing.ts'
import { createVersionDirectory } from '../../../datadir/version-directory.ts'
import { hex64 } from '../../../support/bigint.ts'
import { LOSES_NOTHING, reversibleStep } from '../../../support/change.ts'
import type { Examination } from '../doctor/examine.ts'
import { movingPlan, quarantineStep, type RepairPlan, removal } from './plan.ts'

/** Leaves the loaded snapshot as a restore would: without older ones, and with an empty directory for the logs. */
export function planSnapshotOnly({ start, serverPaths, result }: Examination, isCopy: boolean): RepairPlan {
  const zxid = start.picked!.snapshot!.nameZxid
  const older = snapshotFilesIn(start.listings.snapshots).filter(({ nameZxid }) => nameZxid < zxid)
  const lacksDirectory = start.listings.logs.state !== 'there'
  // The plan for a member lists the directories that were created in its copy.
  const listsDirectory = lacksDirectory && !isCopy
  const steps = [
    ...(listsDirectory ? [reversibleStep('make', serverPaths.logs, 'an empty directory for new logs')] : []),
    ...older.map(({ file }) => quarantineStep(file, 'without its logs, a start from this snapshot would lose more')),
  ]
  return {
    ...movingPlan(steps, []),
    loses: { ...LOSES_NOTHING, firstZxid: zxid + 1n },
    typed: `${hex64(zxid + 1n)}..end`,
    findings: result.findings.filter(({ code }) => code === 'data.no-logs'),
    createdDirectory: lacksDirectory ? serverPaths.logs : undefined,
    async stageChanges() {
      if (lacksDirectory) await createVersionDirectory(serverPaths.logs, serverPaths.snapshots)
      return older.map(({ file }) => removal(file))
    },
  }
}
