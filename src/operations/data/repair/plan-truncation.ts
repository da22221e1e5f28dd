/* The remedy that rolls a directory back to its last verified zxid. */

import { basename, join } from 'node:path'
import { logFile } from '../../../datadir/data-files.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { snapshotsIn } from '../../../datadir/startup/listing.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Loss } from '../../../support/change.ts'
import { planChop } from '../../log/repair/chop.ts'
import { lossAfter, omittedRecords } from '../../log/repair/omitted.ts'
import { highestIntactZxid, lastVerifiedZxid } from '../doctor/checks/log-chain.ts'
import type { Examination } from '../doctor/examine.ts'
import { type AffectedLogs, affectedLogs } from './affected-logs.ts'
import { namedZxids } from './named-zxids.ts'
import { quarantineStep, type RepairPlan, refusedPlan, replacementChanges, writingPlan } from './plan.ts'
import { cutLoss, nameConflict, stepsInto } from './plan-log-rewrite.ts'

/** Truncates the logs after the last verified record. Newer snapshots are quarantined, as they would undo that. */
export async function planTruncation(
  examination: Examination,
  work: ReadOptions,
  directory: string,
): Promise<RepairPlan> {
  const { start, serverPaths } = examination
  const cutZxid = lastVerifiedZxid(start)
  const logGroups = await affectedLogs(examination, cutZxid, work.signal)
  const { truncated } = logGroups
  const newerSnapshots = snapshotsAfter(cutZxid, start)

  const planChopInto = (logPaths: readonly string[], output: string) =>
    planChop({ ...work, logPaths, toZxid: cutZxid, output })
  // The first plan only measures the loss. The second one provides the files to write.
  const lossPreview = await planChopInto(logsWithLoss(logGroups, start), join(directory, 'all'))
  const readableLoss = lossPreview.plan.loses
  const truncation = truncated.length === 0 ? undefined : await planChopInto(truncated, join(directory, 'logs'))
  if (truncation?.refused) return refusedPlan(truncation.refused, readableLoss, truncation.findings)

  const writeSteps = stepsInto(serverPaths.logs, truncation?.plan.steps ?? [])
  const writtenNames = writeSteps.map(({ target }) => basename(target))
  const replacedLogs = allFilesOf(logGroups)
  const conflict = nameConflict(writtenNames, replacedLogs, serverPaths.logs)
  if (conflict !== undefined) return conflict

  const loses = await totalLoss(readableLoss, logGroups, cutZxid, examination, work)
  return writingPlan({
    steps: [
      ...writeSteps,
      ...quarantineSteps(logGroups, cutZxid),
      ...newerSnapshots.map((file) => quarantineStep(file, `contains transactions after ${hex64(cutZxid)}`)),
    ],
    loses,
    reaches: cutZxid,
    mustReachExactly: true,
    stageChanges: async (stagingPath) => {
      const output = join(stagingPath, 'logs')
      if (truncated.length > 0) {
        const chop = await planChopInto(truncated, output)
        await chop.apply()
      }
      return replacementChanges([...replacedLogs, ...newerSnapshots], writtenNames, output, serverPaths.logs)
    },
  })
}

function snapshotsAfter(cutZxid: bigint, { listings }: Start): readonly string[] {
  return snapshotsIn(listings.snapshots, true)
    .filter(({ nameZxid }) => nameZxid > cutZxid)
    .map(({ file }) => file)
}

function logsWithLoss({ truncated, dropped }: AffectedLogs, { logs }: Start): readonly string[] {
  return logs.map(({ file }) => file).filter((file) => truncated.includes(file) || dropped.includes(file))
}

function allFilesOf({ truncated, covered, dropped, dangling, copies }: AffectedLogs): readonly string[] {
  return [...truncated, ...covered, ...dropped, ...dangling, ...copies.keys()]
}

/** File names, and records after the damage, can show that more is lost than the readable records. */
async function totalLoss(
  readableLoss: Loss,
  logGroups: AffectedLogs,
  cutZxid: bigint,
  examination: Examination,
  work: ReadOptions,
): Promise<Loss> {
  const { start } = examination
  const { covered, copies } = logGroups
  const logs = [...covered, ...logsWithLoss(logGroups, start)].map(logFile)
  const { runs, znodes } = await omittedRecords(logs, cutZxid, work)

  const knownZxids = [...runs.map(({ lastZxid }) => lastZxid), ...(await namedZxids(examination)), ...copies.values()]
  if (covered.length > 0) knownZxids.push(highestIntactZxid(start))
  const txns = Math.max(readableLoss.txns, lossAfter(cutZxid, knownZxids).txns)
  return cutLoss(cutZxid, { ...readableLoss, txns, znodes }, knownZxids)
}

function quarantineSteps({ copies, dangling, covered, dropped }: AffectedLogs, cutZxid: bigint): RepairPlan['steps'] {
  return [
    ...[...copies.keys()].map((file) =>
      quarantineStep(file, `a server would replay transactions after ${hex64(cutZxid)} from this file`),
    ),
    ...dangling.map((file) => quarantineStep(file, 'broken symbolic link')),
    ...covered.map((file) =>
      quarantineStep(file, `damaged, and the snapshot contains everything up to ${hex64(cutZxid)}`),
    ),
    ...dropped.map((file) => quarantineStep(file, `begins after ${hex64(cutZxid)}`)),
  ]
}
