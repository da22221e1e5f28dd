/* Remedies that replace all current data: a rebuild from one snapshot, or a resync. */

import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { LEFTOVER, UNDO_DIRECTORY } from '../../../change/files/undo-bundle.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { logsIn, snapshotsIn } from '../../../datadir/startup/listing.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import { lastIntactZxid } from '../../../datadir/startup/unread-logs.ts'
import { hex64, maxOf, minOf } from '../../../support/bigint.ts'
import { LOSES_NOTHING, type Loss, reversibleStep } from '../../../support/change.ts'
import { isKind } from '../../../support/errors.ts'
import { makeFinding } from '../../../support/finding.ts'
import { lossAfter, omittedRecords } from '../../log/repair/omitted.ts'
import { planBuild } from '../../snapshot/build/build.ts'
import type { Examination } from '../doctor/doctor.ts'
import { highestIntactZxid } from '../doctor/proposals.ts'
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
function isData(name: string, directory: string): boolean {
  if (name === UNDO_DIRECTORY || LEFTOVER.test(name)) return false
  return basename(realpathSync(directory)) === 'version-2' || /^(log|snapshot)\.|Epoch(\.tmp)?$/.test(name)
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

/** The data files, and the markers that would let the emptied member vote. */
function filesToDiscard({ snapshots, logs }: Start['listings']): readonly string[] {
  const files = [...new Set([snapshots, logs].map(({ path }) => path))].flatMap((path) => {
    const names = (path === snapshots.path ? snapshots : logs).names ?? []
    return names
      .filter((name) => isData(name, path))
      .sort(byKindAndZxid)
      .map((name) => join(path, name))
  })
  const markers = [...new Set([snapshots.path, logs.path].map((path) => join(dirname(path), 'initialize')))]
  const marked = markers.filter((file) => basename(dirname(file)) !== 'version-2' && existsSync(file))
  return [...files, ...marked]
}

/** The last zxid in the member's files, and the loss if no other member has their transactions. */
async function discardedHistory(
  examination: Examination,
  work: ReadOptions,
): Promise<{ readonly last: bigint; readonly loss: Loss }> {
  const { start, settings } = examination
  const { logs } = start.listings
  const known = [...(await namedZxids(examination))]
  for (const log of logsIn(logs, true)) {
    const opened = start.replayed?.logs.some((read) => read.log.file === log.file)
    const lastZxid = opened ? null : await lastIntactZxid(log, { settings, signal: work.signal })
    known.push(log.nameZxid, lastZxid ?? log.nameZxid)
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
  return { last, loss: lossOf(first, last, { txns, znodes, bytes }) }
}

/** Quarantines all data, so that the member starts empty. Its myid is kept. */
export async function planResync(
  examination: Examination,
  work: ReadOptions,
  proof: EnsembleProof | undefined,
): Promise<RepairPlan> {
  const { start, serverPaths } = examination
  const toQuarantine = filesToDiscard(start.listings)
  const { last, loss } = await discardedHistory(examination, work)
  const hasNoData = toQuarantine.length === 0 || last === 0n
  const proofResult = await proof?.({ lastZxid: last, examination })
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
    loses: hasNoData ? LOSES_NOTHING : (verifiedLoss ?? loss),
    findings: [makeFinding('data.resync', 'warning', message, { file: serverPaths.dir, remedy })],
    ...(verifiedLoss && { stillSafe: recheckProof(proof!, { lastZxid: last, examination }, proofResult?.lacking) }),
  }
}
