/* The remedy that empties a member, so that it receives a full copy from the leader. */

import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { LEFTOVER, UNDO_DIRECTORY } from '../../../change/files/undo-bundle.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { logsIn } from '../../../datadir/startup/listing.ts'
import { lastIntactZxid } from '../../../datadir/startup/log-scan.ts'
import { distinctListings } from '../../../datadir/startup/loss.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import { hex64, maxOf, minOf } from '../../../support/bigint.ts'
import { LOSES_NOTHING, type Loss } from '../../../support/change.ts'
import { isKind } from '../../../support/errors.ts'
import { makeFinding } from '../../../support/finding.ts'
import { lossAfter, omittedRecords } from '../../log/repair/omitted.ts'
import { highestIntactZxid } from '../doctor/checks/log-chain.ts'
import type { Examination } from '../doctor/examine.ts'
import type { EnsembleEvidence, EnsembleProof } from './ensemble-proof.ts'
import { namedZxids } from './named-zxids.ts'
import { lossOf, lossOfWrites, movingPlan, quarantineStep, type RepairPlan, recheckProof, removal } from './plan.ts'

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

/** The data files, and the markers that would let the emptied member vote. */
function filesToDiscard(listings: Start['listings']): readonly string[] {
  const directories = distinctListings(listings)
  const files = directories.flatMap(({ path, names }) => {
    return (names ?? [])
      .filter((name) => isData(name, path))
      .sort(byKindAndZxid)
      .map((name) => join(path, name))
  })
  // A file named "initialize" beside version-2 tells a server that its empty database is valid.
  const markers = [...new Set(directories.map(({ path }) => join(dirname(path), 'initialize')))]
  const existingMarkers = markers.filter((file) => basename(dirname(file)) !== 'version-2' && existsSync(file))
  return [...files, ...existingMarkers]
}

/** The last zxid in the member's files, and the loss if no other member has their transactions. */
async function discardedHistory(
  examination: Examination,
  work: ReadOptions,
): Promise<{ readonly last: bigint; readonly loss: Loss }> {
  const { start, settings } = examination
  const { logs } = start.listings
  const knownZxids = [...(await namedZxids(examination))]
  for (const log of logsIn(logs, true)) {
    // The simulated start has already found the end of each log that it replayed.
    const isReplayed = start.replayed?.logs.some((read) => read.log.file === log.file)
    const lastZxid = isReplayed ? null : await lastIntactZxid(log, { settings, signal: work.signal })
    knownZxids.push(log.nameZxid, lastZxid ?? log.nameZxid)
  }
  // A resync is also the remedy for logs that cannot be opened; their names are the only evidence then.
  const { runs, znodes, bytes } = await omittedRecords(logsIn(logs, true), 0n, work).catch((error) => {
    if (isKind(error, 'input')) return { runs: [], znodes: [], bytes: 0 }
    throw error
  })
  for (const { lastZxid } of runs) knownZxids.push(lastZxid)

  // A file whose name has no valid zxid is listed with a negative one.
  const validZxids = knownZxids.filter((zxid) => zxid >= 0n)
  const firstZxid = validZxids.reduce(minOf, validZxids[0] ?? 0n)
  const last = validZxids.reduce(maxOf, highestIntactZxid(start))
  // The count excludes its starting point, and the first transaction is lost as well.
  const { txns } = lossAfter(firstZxid - 1n, [...validZxids, last])
  return { last, loss: lossOf(firstZxid, last, { txns, znodes, bytes }) }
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
  const verifiedLoss = provenLoss(proofResult)

  const steps = toQuarantine.map((file) =>
    quarantineStep(file, basename(file) === 'initialize' ? 'allows voting without data' : 'resynced from the leader'),
  )
  const message =
    proofResult?.evidence ??
    `safe only if a quorum without this member has its writes up to ${hex64(last)} and stays up until it has rejoined; a higher zxid does not prove that, but --connect checks it`
  const startAdvice =
    'Start the member with -Dzookeeper.db.autocreate=false (3.6 and later), so that it does not vote before it has the data. Remove the flag once the member is following.'
  const remedy = proofResult?.remedy === undefined ? startAdvice : `${proofResult.remedy} ${startAdvice}`
  const resyncPlan = {
    ...movingPlan(steps, toQuarantine.map(removal)),
    loses: hasNoData ? LOSES_NOTHING : (verifiedLoss ?? loss),
    findings: [makeFinding('data.resync', 'warning', message, { file: serverPaths.dir, remedy })],
  }
  if (verifiedLoss === undefined) return resyncPlan
  return { ...resyncPlan, stillSafe: recheckProof(proof!, { lastZxid: last, examination }, proofResult?.lacking) }
}

/** Undefined if the other members were not checked, or if the check could not determine what they lack. */
function provenLoss(evidence: EnsembleEvidence | undefined): Loss | undefined {
  if (evidence?.safe) return LOSES_NOTHING
  return evidence?.lacking === undefined ? undefined : lossOfWrites(evidence.lacking)
}
