/* The remedy for an only server that has lost its transaction logs. */

import { chown, mkdir, stat } from 'node:fs/promises'
import { snapshotFilesIn } from '../../../datadir/startup/listing.ts'
import { hex64 } from '../../../support/bigint.ts'
import { LOSES_NOTHING, reversibleStep } from '../../../support/change.ts'
import { throwFileError } from '../../../support/errors.ts'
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
      if (lacksDirectory) {
        await createLike(serverPaths.snapshots, serverPaths.logs).catch(throwFileError(serverPaths.logs))
      }
      return older.map(({ file }) => removal(file))
    },
  }
}

async function createLike(model: string, directory: string): Promise<void> {
  const { mode, uid, gid } = await stat(model)
  await mkdir(directory, { mode, recursive: true })
  if (process.geteuid?.() === 0) await chown(directory, uid, gid)
}
