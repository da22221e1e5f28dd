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
import type { Examination } from '../doctor/doctor.ts'
import { highestIntactZxid, lastVerifiedZxid } from '../doctor/proposals.ts'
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
  const cut = lastVerifiedZxid(start)
  const affected = await affectedLogs(examination, cut, work.signal)
  const { truncated, dropped, covered, dangling, copies } = affected
  const snapshots = snapshotsIn(start.listings.snapshots, true).filter(({ nameZxid }) => nameZxid > cut)

  const plan = (logPaths: readonly string[], output: string) => planChop({ ...work, logPaths, toZxid: cut, output })
  const touched = start.logs
    .map(({ file }) => file)
    .filter((file) => truncated.includes(file) || dropped.includes(file))
  const { loses } = (await plan(touched, join(directory, 'all'))).plan
  const cuts = truncated.length === 0 ? undefined : await plan(truncated, join(directory, 'logs'))
  if (cuts?.refused) return refusedPlan(cuts.refused, loses, cuts.findings)
  const writeSteps = (cuts?.plan.steps ?? []).map(({ n: _, ...step }) => step)
  const names = writeSteps.map(({ target }) => basename(target))
  const all = [...truncated, ...covered, ...dropped, ...dangling, ...copies.keys()]
  const conflict = nameConflict(names, all, serverPaths.logs)
  if (conflict !== undefined) return conflict

  const { runs, znodes } = await omittedRecords([...covered, ...touched].map(logFile), cut, work)
  const known = [...runs.map(({ lastZxid }) => lastZxid), ...(await namedZxids(examination)), ...copies.values()]
  if (covered.length > 0) known.push(highestIntactZxid(start))

  return writingPlan({
    steps: [
      ...writeSteps.map((step) => ({ ...step, target: join(serverPaths.logs, basename(step.target)) })),
      ...quarantineSteps(affected, cut),
      ...snapshots.map(({ file }) => quarantineStep(file, `contains transactions after ${hex64(cut)}`)),
    ],
    loses: cutLoss(cut, { ...loses, txns: Math.max(loses.txns, lossAfter(cut, known).txns), znodes }, known),
    reaches: cut,
    mustReachExactly: true,
    stageChanges: async (stagingPath) => {
      const output = join(stagingPath, 'logs')
      if (truncated.length > 0) await (await plan(truncated, output)).apply()
      return replacementChanges([...all, ...snapshots.map(({ file }) => file)], names, output, serverPaths.logs)
    },
  })
}

async function affectedLogs({ start, settings }: Examination, cut: bigint, signal: AbortSignal): Promise<AffectedLogs> {
  const replayed = new Map((start.replayed?.logs ?? []).map((read) => [read.log.file, read]))
  const dangling = start.logs.map(({ file }) => file).filter((file) => !existsSync(file))
  const affected: AffectedLogs = { truncated: [], dropped: [], covered: [], dangling, copies: new Map() }
  for (const log of start.logs.filter(({ file }) => !dangling.includes(file))) {
    const read = replayed.get(log.file)
    const treatment = treatmentOf(log, read, start, cut)
    if (treatment === 'additional') {
      const last = read === undefined ? await lastIntactZxid(log, { settings, signal }) : read.lastZxid
      if (last !== null && last > cut) affected.copies.set(log.file, last)
    } else if (treatment !== 'kept') {
      affected[treatment].push(log.file)
    }
  }
  return affected
}

/** An `additional` log is an old one that the start does not open, or a copy. It stays unless it has later records. */
type Treatment = 'kept' | 'additional' | 'truncated' | 'dropped' | 'covered'

/** `read` is undefined for a log that the start does not open. */
function treatmentOf(log: NamedLog, read: ReadLog | undefined, start: Start, cut: bigint): Treatment {
  if (read === undefined) return log.nameZxid <= cut ? 'additional' : 'dropped'
  if (log.nameZxid <= cut && isCopy(log, start.logs)) return 'additional'
  if (read.firstZxid === null || read.firstZxid > cut) return 'dropped'

  const isDamagedAtCut = read.tail === 'damaged' && read.lastZxid === cut
  if (read.lastZxid! > cut || isDamagedAtCut) return 'truncated'

  const preventsStart = log.file === start.refusal?.file
  return preventsStart && cut === start.picked?.snapshot?.nameZxid ? 'covered' : 'kept'
}

function isCopy({ stray, nameZxid }: NamedLog, logs: readonly NamedLog[]): boolean {
  return stray === 'copy' && logs.some((other) => other.stray === false && other.nameZxid === nameZxid)
}

function quarantineSteps({ copies, dangling, covered, dropped }: AffectedLogs, cut: bigint): RepairPlan['steps'] {
  return [
    ...[...copies.keys()].map((file) =>
      quarantineStep(file, `a server would replay transactions after ${hex64(cut)} from this file`),
    ),
    ...dangling.map((file) => quarantineStep(file, 'broken symbolic link')),
    ...covered.map((file) => quarantineStep(file, `damaged, and the snapshot contains everything up to ${hex64(cut)}`)),
    ...dropped.map((file) => quarantineStep(file, `begins after ${hex64(cut)}`)),
  ]
}
