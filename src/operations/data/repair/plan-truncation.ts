/* The remedy that rolls a directory back to its last verified zxid. */

import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { logFile } from '../../../datadir/data-files.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { type NamedLog, snapshotsIn } from '../../../datadir/startup/listing.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import type { ReadLog } from '../../../datadir/startup/replay-logs.ts'
import { lastIntactZxid } from '../../../datadir/startup/unread-logs.ts'
import { hex64 } from '../../../support/bigint.ts'
import { planChop } from '../../log/repair/chop.ts'
import { lossAfter, omittedRecords } from '../../log/repair/omitted.ts'
import type { Examination } from '../doctor/examine.ts'
import { highestIntactZxid, lastVerifiedZxid } from '../doctor/log-chain.ts'
import { namedZxids } from './named-zxids.ts'
import { quarantineStep, type RepairPlan, refusedPlan, replacementChanges, writingPlan } from './plan.ts'
import { cutLoss, nameConflict } from './plan-log-rewrite.ts'

/** The logs that a truncation replaces or quarantines. */
interface AffectedLogs {
  readonly truncated: string[]
  /** These have no record up to the truncation point. */
  readonly dropped: string[]
  /** The damage is before the truncation point, and would still make the start fail. */
  readonly covered: string[]
  /** Broken symbolic links. */
  readonly dangling: string[]
  /** The last zxid of each additional log that would restore the truncated transactions. */
  readonly copies: Map<string, bigint>
}

/** Truncates the logs after the last verified record. Newer snapshots are quarantined, as they would undo that. */
export async function planTruncation(
  examination: Examination,
  work: ReadOptions,
  directory: string,
): Promise<RepairPlan> {
  const { start, serverPaths } = examination
  const cutZxid = lastVerifiedZxid(start)
  const logGroups = await affectedLogs(examination, cutZxid, work.signal)
  const { truncated, dropped, covered, dangling, copies } = logGroups
  const newerSnapshots = snapshotsIn(start.listings.snapshots, true).filter(({ nameZxid }) => nameZxid > cutZxid)

  const planChopInto = (logPaths: readonly string[], output: string) =>
    planChop({ ...work, logPaths, toZxid: cutZxid, output })
  const logsWithLoss = start.logs
    .map(({ file }) => file)
    .filter((file) => truncated.includes(file) || dropped.includes(file))
  // The first plan only measures the loss in all of these logs. The second one provides the files to write.
  const lossPreview = await planChopInto(logsWithLoss, join(directory, 'all'))
  const { loses } = lossPreview.plan
  const truncation = truncated.length === 0 ? undefined : await planChopInto(truncated, join(directory, 'logs'))
  if (truncation?.refused) return refusedPlan(truncation.refused, loses, truncation.findings)
  // The step numbers are dropped, because the plan of the repair numbers its steps again.
  const writeSteps = (truncation?.plan.steps ?? []).map(({ n: _, ...step }) => step)
  const writtenNames = writeSteps.map(({ target }) => basename(target))
  const replacedLogs = [...truncated, ...covered, ...dropped, ...dangling, ...copies.keys()]
  const conflict = nameConflict(writtenNames, replacedLogs, serverPaths.logs)
  if (conflict !== undefined) return conflict

  const { runs, znodes } = await omittedRecords([...covered, ...logsWithLoss].map(logFile), cutZxid, work)
  const knownZxids = [...runs.map(({ lastZxid }) => lastZxid), ...(await namedZxids(examination)), ...copies.values()]
  if (covered.length > 0) knownZxids.push(highestIntactZxid(start))
  // The preview counts readable records. File names and records behind the damage can show that more is lost.
  const lostTxns = Math.max(loses.txns, lossAfter(cutZxid, knownZxids).txns)

  return writingPlan({
    steps: [
      ...writeSteps.map((step) => ({ ...step, target: join(serverPaths.logs, basename(step.target)) })),
      ...quarantineSteps(logGroups, cutZxid),
      ...newerSnapshots.map(({ file }) => quarantineStep(file, `contains transactions after ${hex64(cutZxid)}`)),
    ],
    loses: cutLoss(cutZxid, { ...loses, txns: lostTxns, znodes }, knownZxids),
    reaches: cutZxid,
    mustReachExactly: true,
    stageChanges: async (stagingPath) => {
      const output = join(stagingPath, 'logs')
      if (truncated.length > 0) {
        const chop = await planChopInto(truncated, output)
        await chop.apply()
      }
      return replacementChanges(
        [...replacedLogs, ...newerSnapshots.map(({ file }) => file)],
        writtenNames,
        output,
        serverPaths.logs,
      )
    },
  })
}

async function affectedLogs(
  { start, settings }: Examination,
  cutZxid: bigint,
  signal: AbortSignal,
): Promise<AffectedLogs> {
  const replayedLogs = new Map((start.replayed?.logs ?? []).map((replayedLog) => [replayedLog.log.file, replayedLog]))
  const dangling = start.logs.map(({ file }) => file).filter((file) => !existsSync(file))
  const logGroups: AffectedLogs = { truncated: [], dropped: [], covered: [], dangling, copies: new Map() }
  for (const log of start.logs.filter(({ file }) => !dangling.includes(file))) {
    const replayedLog = replayedLogs.get(log.file)
    const treatment = treatmentOf(log, replayedLog, start, cutZxid)
    if (treatment === 'additional') {
      const last = replayedLog === undefined ? await lastIntactZxid(log, { settings, signal }) : replayedLog.lastZxid
      if (last !== null && last > cutZxid) logGroups.copies.set(log.file, last)
    } else if (treatment !== 'kept') {
      logGroups[treatment].push(log.file)
    }
  }
  return logGroups
}

/** An `additional` log is an old one that the start does not open, or a copy. It stays unless it has later records. */
type Treatment = 'kept' | 'additional' | 'truncated' | 'dropped' | 'covered'

/** `replayedLog` is undefined for a log that the start does not open. */
function treatmentOf(log: NamedLog, replayedLog: ReadLog | undefined, start: Start, cutZxid: bigint): Treatment {
  if (replayedLog === undefined) return log.nameZxid <= cutZxid ? 'additional' : 'dropped'
  if (log.nameZxid <= cutZxid && isCopy(log, start.logs)) return 'additional'
  if (replayedLog.firstZxid === null || replayedLog.firstZxid > cutZxid) return 'dropped'

  const isDamagedAtCut = replayedLog.tail === 'damaged' && replayedLog.lastZxid === cutZxid
  if (replayedLog.lastZxid! > cutZxid || isDamagedAtCut) return 'truncated'

  const preventsStart = log.file === start.refusal?.file
  const snapshotReachesCut = cutZxid === start.picked?.snapshot?.nameZxid
  return preventsStart && snapshotReachesCut ? 'covered' : 'kept'
}

function isCopy({ stray, nameZxid }: NamedLog, logs: readonly NamedLog[]): boolean {
  return stray === 'copy' && logs.some((other) => other.stray === false && other.nameZxid === nameZxid)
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
