/* Remedies that give up the current data: a rollback to an earlier zxid, a rebuild from one snapshot, or a resync. */

import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { LEFTOVER, UNDO_DIRECTORY } from '../../../change/files/undo-bundle.ts'
import { logFile } from '../../../datadir/data-files.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { logsIn, type NamedLog, snapshotsIn } from '../../../datadir/startup/listing.ts'
import { lastIntactZxid } from '../../../datadir/startup/unread-logs.ts'
import { hex64, maxOf, minOf } from '../../../support/bigint.ts'
import { LOSES_NOTHING, type Loss, reversibleStep } from '../../../support/change.ts'
import { isKind } from '../../../support/errors.ts'
import { makeFinding } from '../../../support/finding.ts'
import { planChop } from '../../log/repair/chop.ts'
import { lossAfter, omittedRecords } from '../../log/repair/omitted.ts'
import { planBuild } from '../../snapshot/build/build.ts'
import type { Examination } from '../doctor/doctor.ts'
import { highestIntactZxid, lastVerifiedZxid } from '../doctor/proposals.ts'
import type { EnsembleProof } from './ensemble-proof.ts'
import { namedZxids } from './named-zxids.ts'
import {
  lossOf,
  lossOfWrites,
  movingPlan,
  quarantineStep,
  type RepairPlan,
  recheckProof,
  refusedPlan,
  removal,
  replacementChanges,
  writingPlan,
} from './plan.ts'
import { cutLoss, nameConflict } from './plan-log-rewrite.ts'

/** Truncates the logs after the last verified record. Newer snapshots are quarantined, as they would undo that. */
export async function planTruncation(
  examination: Examination,
  work: ReadOptions,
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
  const files = start.logs.map(({ file }) => file)
  const danglingLogs = files.filter((file) => !existsSync(file))
  for (const log of start.logs) {
    const { file, nameZxid } = log
    if (danglingLogs.includes(file)) continue
    const one = read.get(file)
    if (nameZxid <= cut && (one === undefined || isCopy(log, start.logs))) {
      const last = one === undefined ? await lastIntactZxid(log, { settings, signal: work.signal }) : one.lastZxid
      if (last !== null && last > cut) copies.set(file, last)
    } else if (one === undefined ? nameZxid > cut : one.firstZxid === null || one.firstZxid > cut) {
      // An old log that the server does not open may be empty.
      droppedLogs.push(file)
    } else if (one !== undefined && (one.lastZxid! > cut || (one.tail === 'damaged' && one.lastZxid === cut))) {
      truncatedLogs.push(file)
    } else if (file === start.refusal?.file && cut === start.picked?.snapshot?.nameZxid) {
      // The damage is before the truncation point, and would still make the start fail.
      covered.push(file)
    }
  }
  const snapshots = snapshotsIn(start.listings.snapshots, true).filter(({ nameZxid }) => nameZxid > cut)
  const plan = (logPaths: readonly string[], output: string) => planChop({ ...work, logPaths, toZxid: cut, output })
  const touched = files.filter((file) => truncatedLogs.includes(file) || droppedLogs.includes(file))
  const { loses } = (await plan(touched, join(directory, 'all'))).plan
  const cuts = truncatedLogs.length === 0 ? undefined : await plan(truncatedLogs, join(directory, 'logs'))
  if (cuts?.refused) return refusedPlan(cuts.refused, loses, cuts.findings)
  const writeSteps = (cuts?.plan.steps ?? []).map(({ n: _, ...step }) => step)
  const names = writeSteps.map(({ target }) => basename(target))
  const all = [...truncatedLogs, ...covered, ...droppedLogs, ...danglingLogs, ...copies.keys()]
  const conflict = nameConflict(names, all, serverPaths.logs)
  if (conflict !== undefined) return conflict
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
      return replacementChanges([...all, ...snapshots.map(({ file }) => file)], names, output, serverPaths.logs)
    },
  })
}

function isCopy({ stray, nameZxid }: NamedLog, logs: readonly NamedLog[]): boolean {
  return stray === 'copy' && logs.some((other) => other.stray === false && other.nameZxid === nameZxid)
}

/** Replaces a broken chain with one snapshot of the state that a replay reaches. */
export async function planRebuild(
  examination: Examination,
  work: ReadOptions,
  stagingPath: string,
): Promise<RepairPlan> {
  const { start, serverPaths, settings, result } = examination
  const plan = (output: string) =>
    planBuild({
      ...work,
      location: serverPaths.snapshots,
      logDir: serverPaths.logs,
      at: {},
      output,
      sessions: 'keep',
      zookeeper: settings.release.line,
      compression: 'none',
      acceptLoss: true,
      keepEpoch: true,
    })
  const change = await plan(join(stagingPath, 'built'))
  const { steps, loses: missing, base } = change.plan
  if (change.refused !== null) return refusedPlan(change.refused, missing, change.findings)
  const name = basename(steps.find(({ target }) => basename(target).startsWith('snapshot.'))!.target)
  const zxid = base.zxid as bigint
  const highestKnownZxid = (await namedZxids(examination)).reduce(maxOf, highestIntactZxid(start))
  const old = [...snapshotsIn(start.listings.snapshots, true), ...logsIn(start.listings.logs, true)]
  const toQuarantine = old.map(({ file }) => file).filter((file) => basename(file) !== name)
  return writingPlan({
    steps: [
      reversibleStep('write', join(serverPaths.snapshots, name), steps[0]!.detail),
      ...toQuarantine.map((file) => quarantineStep(file, `replaced by ${name}`)),
    ],
    loses: mergeLosses(missing, result.loss, zxid < highestKnownZxid ? [zxid + 1n, highestKnownZxid] : []),
    reaches: zxid,
    stageChanges: async (directory) => {
      const output = join(directory, 'built')
      await (await plan(output)).apply()
      return replacementChanges(toQuarantine, [name], join(output, 'version-2'), serverPaths.snapshots)
    },
  })
}

/** Everything in version-2 counts as data. In any other directory, only files with server-generated names do. */
function isData(name: string, stagingPath: string): boolean {
  if (name === UNDO_DIRECTORY || LEFTOVER.test(name)) return false
  return basename(realpathSync(stagingPath)) === 'version-2' || /^(log|snapshot)\.|Epoch(\.tmp)?$/.test(name)
}

/** Zxids in file names have no leading zeros, so a longer name has a higher zxid. */
function byKindAndZxid(a: string, b: string): number {
  const [kindA = '', zxidA = ''] = a.split('.')
  const [kindB = '', zxidB = ''] = b.split('.')
  return kindA.localeCompare(kindB) || zxidA.length - zxidB.length || a.localeCompare(b)
}

/** Merges the transactions that a replay finds missing with those that it does not reach. */
function mergeLosses(missing: Loss, losses: Examination['result']['loss'], unreachedRange: readonly bigint[]): Loss {
  const zxids = losses.flatMap(({ firstZxid, lastZxid }) => (firstZxid === null ? [] : [firstZxid, lastZxid!]))
  const all = [
    ...unreachedRange,
    ...zxids,
    ...(missing.firstZxid === null ? [] : [missing.firstZxid, missing.lastZxid ?? missing.firstZxid]),
  ]
  if (all.length === 0) return missing
  const first = all.reduce(minOf)
  const last = all.reduce(maxOf)
  const reportedTxns = losses.reduce((sum, { records }) => sum + (records ?? 0), 0)
  return { ...missing, firstZxid: first, lastZxid: last, txns: missing.txns > 0 ? missing.txns : reportedTxns }
}

/** Quarantines all data, so that the member starts empty. Its myid is kept. */
export async function planResync(
  examination: Examination,
  work: ReadOptions,
  proof: EnsembleProof | undefined,
): Promise<RepairPlan> {
  const { start, serverPaths, settings } = examination
  const { snapshots, logs } = start.listings
  const files = [...new Set([snapshots, logs].map(({ path }) => path))].flatMap((path) => {
    const names = (path === snapshots.path ? snapshots : logs).names ?? []
    return names
      .filter((name) => isData(name, path))
      .sort(byKindAndZxid)
      .map((name) => join(path, name))
  })
  const markers = [...new Set([snapshots.path, logs.path].map((path) => join(dirname(path), 'initialize')))]
  const marked = markers.filter((file) => basename(dirname(file)) !== 'version-2' && existsSync(file))
  const known = [...(await namedZxids(examination))]
  for (const log of logsIn(logs, true)) {
    const opened = start.replayed?.logs.some((one) => one.log.file === log.file)
    known.push(
      log.nameZxid,
      (opened ? null : await lastIntactZxid(log, { settings, signal: work.signal })) ?? log.nameZxid,
    )
  }
  // A resync is also the remedy for logs that cannot be opened; their names are the only evidence then.
  const { runs, znodes, bytes } = await omittedRecords(logsIn(logs, true), 0n, work).catch((error) => {
    if (isKind(error, 'input')) return { runs: [], znodes: [], bytes: 0 }
    throw error
  })
  for (const { lastZxid } of runs) known.push(lastZxid)
  const named = known.filter((zxid) => zxid >= 0n)
  const first = named.reduce(minOf, named[0] ?? 0n)
  const last = named.reduce(maxOf, highestIntactZxid(start))
  const { txns } = lossAfter(first - 1n, [...named, last])
  const proofResult = await proof?.({ lastZxid: last, examination })
  const toQuarantine = [...files, ...marked]
  const verifiedLoss = proofResult?.safe ? LOSES_NOTHING : proofResult?.lacking && lossOfWrites(proofResult.lacking)
  const steps = toQuarantine.map((file) =>
    quarantineStep(file, basename(file) === 'initialize' ? 'allows voting without data' : 'resynced from the leader'),
  )
  const message =
    proofResult?.evidence ??
    `safe only if a quorum without this member has its writes up to ${hex64(last)} and stays up until it has rejoined; a higher zxid does not prove that, but --connect checks it`
  const remedy =
    'Start the member with -Dzookeeper.db.autocreate=false (3.6 and later), so that it does not vote before it has the data. Remove the flag once the member is following.'
  return {
    ...movingPlan(steps, toQuarantine.map(removal)),
    loses:
      toQuarantine.length === 0 || last === 0n
        ? LOSES_NOTHING
        : (verifiedLoss ?? lossOf(first, last, { txns, znodes, bytes })),
    findings: [makeFinding('data.resync', 'warning', message, { file: serverPaths.dir, remedy })],
    ...(verifiedLoss && { stillSafe: recheckProof(proof!, { lastZxid: last, examination }, proofResult?.lacking) }),
  }
}
