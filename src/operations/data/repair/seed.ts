/*
 * data seed: creates the first snapshot for a directory whose logs begin with the first transaction.
 *
 * 1. It is refused if an intact snapshot exists, or if the logs do not begin with the first transaction of the first
 *    epoch, or have a gap, damage or a digest mismatch.
 * 2. The tree at the end of the logs is written as a snapshot and read back. Unreadable snapshots go into the undo
 *    bundle, because a server would try them first.
 *
 * Unlike this command, a server with snapshot.trust.empty does not notice missing logs.
 */

import { basename, join } from 'node:path'
import { changeLockFor, type RunLocked } from '../../../change/files/change-lock.ts'
import { type OfflineChange, runningRefusalAt } from '../../../change/files/guard.ts'
import { type NamedSnapshot, rootOf, type SnapshotFile } from '../../../datadir/data-files.ts'
import { examineSnapshot } from '../../../datadir/read/examine-snapshot.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { DataLocation } from '../../../datadir/resolve/input.ts'
import { logOnlyFindings, unknownRefusal } from '../../../datadir/resolve/layout-findings.ts'
import { isUnlistable, listDirectory, snapshotFilesIn } from '../../../datadir/startup/listing.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../../formats/txnlog/scan.ts'
import { isInitialZxid } from '../../../formats/zxid.ts'
import { temporaryDirectory } from '../../../io/temporary-directory.ts'
import { hex64 } from '../../../support/bigint.ts'
import {
  type Change,
  emptyPlan,
  makePlan,
  type Plan,
  type Refusal,
  refusal,
  refusedChange,
  reversibleStep,
  throwIfRefused,
} from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'
import { lossAfter } from '../../log/repair/omitted.ts'
import type { BuildProof } from '../../snapshot/build/proof.ts'
import { unfinishedRefusal } from '../doctor/checks/unfinished.ts'
import { stagingDirectory } from './apply.ts'
import { isLoss, needsConsent, rangeOf } from './consent.ts'
import { quarantineStep } from './plan.ts'
import { applySeed, planBuildFromLogs } from './seed-snapshot.ts'

export interface SeedOptions extends ReadOptions {
  readonly location: DataLocation
  /** The release line that will read the snapshot. */
  readonly zookeeper?: string | undefined
  readonly acceptLoss?: boolean
}

/** Throws `input.*` for an unreadable file or directory. */
export async function planSeed(options: SeedOptions): Promise<OfflineChange> {
  const serverRefusal = await runningRefusalAt(options.location)
  if (serverRefusal === undefined) return planOnStopped(options, stagingDirectory(rootOf(options.location.snapshots)))
  // A running server always causes a refusal. The seed is still planned, so that the user does not stop the server for
  // a seed that is impossible.
  const scratch = await temporaryDirectory('zkops-seed-')
  const { plan, refused } = await planOnStopped(options, scratch.directory).finally(() => scratch.remove())
  if (refused === null || !MISSING_TRANSACTION_CODES.has(refused.code)) return refusedChange(plan, serverRefusal)
  return refusedChange(plan, {
    ...refused,
    why: `do not stop the server for a seed: ${refused.why}; ${serverRefusal.why}`,
  })
}

const MISSING_TRANSACTION_CODES: ReadonlySet<string> = new Set([
  'refused.hole',
  'refused.incomplete',
  'refused.no-logs',
])

/** Plans the seed on the assumption that the server is stopped. */
async function planOnStopped(options: SeedOptions, stagingDir: string): Promise<OfflineChange> {
  const { location } = options
  const root = rootOf(location.snapshots)
  const runLocked = await changeLockFor(root, [location.snapshots, location.logs])
  const snapshots = listSnapshots(location)
  const basePlan = emptyPlan('data seed', {
    directory: location.directory,
    snapshots: location.snapshots,
    logs: location.logs,
  })
  const refuse = (refused: Refusal, findings: readonly Finding[] = []) => refusedChange(basePlan, refused, findings)
  const obstacle =
    (await unfinishedRefusal(root)) ??
    (await intactSnapshotRefusal(snapshots, options)) ??
    unknownRefusal(location.layout?.unknowns)
  if (obstacle !== undefined) return refuse(obstacle)

  const snapshotBuild = await planBuildFromLogs(options, join(stagingDir, 'built'))
  if (snapshotBuild.refused !== null) return refuse(snapshotBuild.refused, snapshotBuild.findings)
  const { fromZxid } = snapshotBuild.plan.base.proof as BuildProof
  const logsRefusal = incompleteLogsRefusal(location, fromZxid)
  if (logsRefusal !== undefined) return refuse(logsRefusal)

  return seedChange(snapshotBuild, snapshots, basePlan, runLocked, options)
}

/** A missing directory has no snapshots. Throws `input.unreadable` for one that cannot be listed. */
function listSnapshots({ snapshots: directory }: DataLocation): readonly NamedSnapshot[] {
  const listing = listDirectory(directory)
  if (isUnlistable(listing)) {
    throw new ZkopsError('input.unreadable', `cannot list ${directory}`, { file: directory })
  }
  return snapshotFilesIn(listing)
}

/** The change that puts the built snapshot in place of the damaged ones. A loss requires the user's consent. */
function seedChange(
  snapshotBuild: Change,
  damagedSnapshots: readonly NamedSnapshot[],
  basePlan: Plan,
  runLocked: RunLocked,
  options: SeedOptions,
): OfflineChange {
  const { location } = options
  const root = rootOf(location.snapshots)
  const proof = snapshotBuild.plan.base.proof as BuildProof
  const [writeStep] = snapshotBuild.plan.steps
  const snapshotName = basename(writeStep!.target)
  const toQuarantine = damagedSnapshots.filter(({ file }) => basename(file) !== snapshotName).map(({ file }) => file)

  // A damaged snapshot may be the only trace of transactions after the end of the logs.
  const snapshotZxids = damagedSnapshots.map(({ nameZxid }) => nameZxid)
  const loses = lossAfter(proof.toZxid, snapshotZxids)
  // The text that the user must type to accept the loss, or null if nothing is lost.
  const confirmation = isLoss(loses) ? rangeOf(loses, location.directory) : null
  const refused =
    confirmation === null || options.acceptLoss ? null : needsConsent(loses, confirmation, seedCommand(options))

  const plan = makePlan({
    kind: 'data seed',
    base: { ...basePlan.base, proof },
    steps: [
      reversibleStep('write', join(location.snapshots, snapshotName), writeStep!.detail),
      ...toQuarantine.map((file) => quarantineStep(file, 'no server can read this snapshot')),
    ],
    loses,
    undo: 'The logs are not changed; "zkops data undo" removes the new snapshot.',
  })
  return {
    plan,
    refused,
    typed: confirmation,
    directories: [location.snapshots, location.logs],
    findings: [...logOnlyFindings(location.layout), ...snapshotBuild.findings],
    apply: async () => {
      throwIfRefused(refused)
      return runLocked((assertUnchanged) =>
        applySeed(plan, snapshotName, toQuarantine, root, { ...options, unchanged: assertUnchanged }),
      )
    },
  }
}

async function intactSnapshotRefusal(
  snapshots: readonly SnapshotFile[],
  options: ReadOptions,
): Promise<Refusal | undefined> {
  for (const snapshot of snapshots) {
    const { file } = snapshot
    const { isIntact } = await examineSnapshot(snapshot, { ...options, digest: false })
    if (isIntact) return refusal('has-snapshot', `${file} is intact: there is nothing to seed`, { file })
  }
  return undefined
}

function seedCommand({ location: { snapshots, logs }, zookeeper, juteMaxbuffer }: SeedOptions): string {
  let command = `zkops data seed ${quoted(rootOf(snapshots))} --log-dir ${quoted(logs)}`
  if (zookeeper !== undefined) command += ` --zookeeper ${quoted(zookeeper)}`
  if (juteMaxbuffer !== DEFAULT_JUTE_MAXBUFFER) command += ` --jute-maxbuffer ${juteMaxbuffer}`
  return command
}

/** Refuses logs that do not begin with the first transaction, because the resulting tree would be incomplete. */
function incompleteLogsRefusal({ logs }: DataLocation, fromZxid: bigint | null): Refusal | undefined {
  if (fromZxid === null) return refusal('no-logs', `${logs} contains no transactions from which to build a snapshot`)
  if (isInitialZxid(fromZxid)) return undefined
  const why = `the logs begin with ${hex64(fromZxid)}, which is not the first transaction: earlier transactions are missing`
  return refusal('incomplete', why, { firstZxid: fromZxid })
}
