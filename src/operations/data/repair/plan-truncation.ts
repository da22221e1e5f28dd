/* The remedy that rolls the data back to an earlier zxid. */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { FileChange } from '../../../change/files/swap-files.ts'
import { logFile } from '../../../datadir/log-files.ts'
import { type NamedLog, snapshotsIn } from '../../../datadir/startup/listing.ts'
import { lastIntactZxid } from '../../../datadir/startup/unread-logs.ts'
import { hex64 } from '../../../support/bigint.ts'
import { planChop } from '../../log/repair/chop.ts'
import { lossAfter, omittedRecords } from '../../log/repair/omitted.ts'
import type { Examination } from '../doctor/doctor.ts'
import { highestIntactZxid, lastVerifiedZxid } from '../doctor/proposals.ts'
import { namedZxids } from './named-zxids.ts'
import { quarantineStep, type RepairContext, type RepairPlan, refusedPlan, writingPlan } from './plan.ts'
import { cutLoss, findNameConflict, nameTaken, replacementChanges } from './plan-log-rewrite.ts'

/** Truncates the logs after the last verified record. Newer snapshots are quarantined, as they would undo that. */
export async function planTruncation(
  examination: Examination,
  work: RepairContext,
  directory: string,
): Promise<RepairPlan> {
  const { start, serverPaths, settings } = examination
  const cut = lastVerifiedZxid(start)
  const read = new Map((start.replayed?.logs ?? []).map((one) => [one.log.file, one]))
  const truncatedLogs: string[] = []
  const droppedLogs: string[] = []
  const covered: string[] = []
  // The last zxid of each additional log that would restore the truncated transactions.
  const copies = new Map<string, bigint>()
  const danglingLogs = start.logs.map(({ file }) => file).filter((file) => !existsSync(file))
  for (const log of start.logs) {
    const { file, nameZxid } = log
    if (danglingLogs.includes(file)) continue
    const one = read.get(file)
    if (nameZxid <= cut && (one === undefined || isCopy(log, start.logs))) {
      const last = one === undefined ? await lastIntactZxid(log, { settings, signal: work.signal }) : one.lastZxid
      if (last !== null && last > cut) copies.set(file, last)
    } else if (one === undefined ? nameZxid > cut : one.firstZxid === null || one.firstZxid > cut) {
      // An old log that the server does not open may be empty.
      if (one !== undefined || nameZxid > cut) droppedLogs.push(file)
    } else if (one !== undefined && (one.lastZxid! > cut || (one.tail === 'damaged' && one.lastZxid === cut))) {
      truncatedLogs.push(file)
    } else if (file === start.refusal?.file && cut === start.picked?.snapshot?.nameZxid) {
      // The damage is before the truncation point, and would still make the start fail.
      covered.push(file)
    }
  }
  const snapshots = snapshotsIn(start.listings.snapshots, true).filter(({ nameZxid }) => nameZxid > cut)
  const plan = (logPaths: readonly string[], output: string) => planChop({ ...work, logPaths, toZxid: cut, output })
  const touched = [...truncatedLogs, ...droppedLogs].sort(
    (a, b) => start.logs.findIndex(({ file }) => file === a) - start.logs.findIndex(({ file }) => file === b),
  )
  const { loses } = (await plan(touched, join(directory, 'all'))).plan
  const cuts = truncatedLogs.length === 0 ? undefined : await plan(truncatedLogs, join(directory, 'logs'))
  if (cuts?.refused) return refusedPlan(cuts.refused, loses, cuts.findings)
  const writeSteps = (cuts?.plan.steps ?? []).map(({ n: _, ...step }) => step)
  const names = writeSteps.map(({ target }) => basename(target))
  const all = [...truncatedLogs, ...covered, ...droppedLogs, ...danglingLogs, ...copies.keys()]
  const other = findNameConflict(names, all, serverPaths.logs)
  if (other !== undefined) return nameTaken(other)
  const { runs, znodes } = await omittedRecords([...covered, ...touched].map(logFile), cut, work)
  const known = [
    ...runs.map(({ lastZxid }) => lastZxid),
    ...(await namedZxids(examination)),
    ...copies.values(),
    ...(covered.length === 0 ? [] : [highestIntactZxid(start)]),
  ]
  return writingPlan({
    steps: [
      ...writeSteps.map((step) => ({ ...step, target: join(serverPaths.logs, basename(step.target)) })),
      ...[...copies.keys()].map((file) =>
        quarantineStep(file, `a server would replay transactions after ${hex64(cut)} from this file`),
      ),
      ...danglingLogs.map((file) => quarantineStep(file, 'broken symbolic link')),
      ...covered.map((file) =>
        quarantineStep(file, `damaged, and the snapshot contains everything up to ${hex64(cut)}`),
      ),
      ...droppedLogs.map((file) => quarantineStep(file, `begins after ${hex64(cut)}`)),
      ...snapshots.map(({ file }) => quarantineStep(file, `contains transactions after ${hex64(cut)}`)),
    ],
    loses: cutLoss(cut, { ...loses, txns: Math.max(loses.txns, lossAfter(cut, known).txns), znodes }, known),
    reaches: cut,
    mustReachExactly: true,
    stageChanges: async (stagingPath) => {
      const output = join(stagingPath, 'logs')
      if (truncatedLogs.length > 0) await (await plan(truncatedLogs, output)).apply()
      return [
        ...replacementChanges(all, names, output, serverPaths.logs),
        ...snapshots.map(({ file }): FileChange => ({ kind: 'remove', target: file })),
      ]
    },
  })
}

function isCopy({ stray, nameZxid }: NamedLog, logs: readonly NamedLog[]): boolean {
  return stray === 'copy' && logs.some((other) => other.stray === false && other.nameZxid === nameZxid)
}
