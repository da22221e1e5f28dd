/* Writes each member's epoch files under its lock, keeps the old ones in an undo bundle, and verifies the result. */

import { readFile, realpath } from 'node:fs/promises'
import type { RunLocked } from '../../../change/files/change-lock.ts'
import { runningRefusalAt } from '../../../change/files/guard.ts'
import { type FileChange, prepareSwap } from '../../../change/files/prepare-swap.ts'
import { applySwap } from '../../../change/files/swap-files.ts'
import { type Bundle, undoCommand } from '../../../change/files/undo-bundle.ts'
import { rootOf } from '../../../datadir/data-files.ts'
import { readEpochFiles } from '../../../datadir/startup/epoch/files.ts'
import { simulateEpochCheck } from '../../../datadir/startup/epoch/start.ts'
import { type Check, throwIfRefused } from '../../../support/change.ts'
import { accessChecks } from '../access-check.ts'
import type { MemberEpochs } from './inspect.ts'
import type { EpochWrite } from './values.ts'

/** An epoch file, with the value to write. */
export interface EpochTarget extends EpochWrite {
  readonly member: MemberEpochs
  readonly file: string
}

export async function applyEpochRepair(
  targets: readonly EpochTarget[],
  locks: ReadonlyMap<MemberEpochs, RunLocked>,
  signal: AbortSignal,
) {
  const byMember = Map.groupBy(targets, ({ member }) => member)
  const bundles: Bundle[] = []
  for (const [member, memberTargets] of byMember) {
    const runLocked = locks.get(member)!
    bundles.push(await runLocked(() => writeEpochFiles(member, memberTargets, signal)))
  }

  const verified = await verifyEpochFiles(targets, [...byMember.keys()])
  const undo = bundles.map((bundle) => undoCommand(bundle)).join(' && ')
  return { stepsDone: targets.length, verified, journal: bundles.at(-1)?.directory ?? null, undo }
}

async function writeEpochFiles(
  member: MemberEpochs,
  targets: readonly EpochTarget[],
  signal: AbortSignal,
): Promise<Bundle> {
  throwIfRefused(await runningRefusalAt(member.location))
  const changes: FileChange[] = []
  for (const { file, value } of targets) {
    // Replace the target of a symbolic link, not the link.
    const target = await realpath(file).catch(() => file)
    changes.push({ kind: 'write', target, bytes: Buffer.from(String(value)) })
  }
  const bundle = await prepareSwap(rootOf(member.location.snapshots), 'epoch repair', changes, signal)
  await applySwap(bundle)
  return bundle
}

async function verifyEpochFiles(targets: readonly EpochTarget[], members: readonly MemberEpochs[]): Promise<Check[]> {
  const verified: Check[] = []
  for (const { file, value } of targets) {
    verified.push({ check: file, ok: (await readFile(file, 'utf8')) === String(value), detail: `contains ${value}` })
  }
  for (const { location, reach } of members) {
    const files = await readEpochFiles(location.snapshots)
    // 'tmp' selects the rules of current releases, which also read currentEpoch.tmp.
    const start = simulateEpochCheck(files, reach.lastZxid, 'tmp', location.snapshots)
    const detail = start.outcome === 'serves' ? `a member starts with epoch ${start.current}` : start.message
    verified.push({ check: `rules of a server for ${location.directory}`, ok: start.outcome === 'serves', detail })
    verified.push(...accessChecks(location, reach.lastZxid))
  }
  return verified
}
