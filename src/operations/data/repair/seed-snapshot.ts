/* Builds the snapshot of data seed in a staging directory, swaps it in, and verifies that a start loads it. */

import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { AssertUnchanged } from '../../../change/files/change-lock.ts'
import { runningRefusalAt } from '../../../change/files/guard.ts'
import { prepareSwap } from '../../../change/files/prepare-swap.ts'
import { applySwap } from '../../../change/files/swap-files.ts'
import { undoCommand } from '../../../change/files/undo-bundle.ts'
import { reachOf } from '../../../datadir/startup/reach.ts'
import { createVersionDirectory } from '../../../datadir/version-directory.ts'
import { temporaryDirectory } from '../../../io/temporary-directory.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Applied, type Change, type Plan, throwIfRefused } from '../../../support/change.ts'
import { quoted } from '../../../support/shell-words.ts'
import { planBuild } from '../../snapshot/build/build.ts'
import { accessChecks } from '../access-check.ts'
import { withStaging } from './apply.ts'
import { BUILD_IN_PLACE, replacementChanges } from './plan.ts'
import type { SeedOptions } from './seed.ts'

/** Plans a build from the logs alone, by passing an empty snapshot directory. */
export async function planBuildFromLogs(
  { location, zookeeper, ...work }: SeedOptions,
  output: string,
): Promise<Change> {
  await using emptySnapshots = await temporaryDirectory('zkops-seed-')
  return await planBuild({
    ...work,
    ...BUILD_IN_PLACE,
    location: emptySnapshots.directory,
    logDir: location.logs,
    output,
    zookeeper,
    acceptLoss: false,
    allTheSame: `"zkops snapshot build ${quoted(location.logs)} --accept-loss --output DIR" builds a snapshot from the usable records anyway`,
  })
}

export async function applySeed(
  plan: Plan,
  snapshotName: string,
  toQuarantine: readonly string[],
  root: string,
  { unchanged: assertUnchanged, ...options }: SeedOptions & { readonly unchanged: AssertUnchanged },
): Promise<Applied> {
  const { location, signal } = options
  throwIfRefused(await runningRefusalAt(location))
  return withStaging(root, async (stagingDir) => {
    const output = join(stagingDir, 'built')
    const snapshotBuild = await planBuildFromLogs(options, output)
    const { verified } = await snapshotBuild.apply()

    // The build may have taken a long time, so check again.
    throwIfRefused(await runningRefusalAt(location))
    await assertUnchanged()
    const createdDirectory = existsSync(location.snapshots) ? undefined : location.snapshots
    if (createdDirectory !== undefined) await createVersionDirectory(createdDirectory, dirname(createdDirectory))
    const changes = replacementChanges(toQuarantine, [snapshotName], join(output, 'version-2'), location.snapshots)
    const bundle = await prepareSwap(root, 'data seed', changes, signal, createdDirectory)
    await applySwap(bundle)

    const reach = await reachOf(location, { ...options, depth: 'whole' })
    const loadsNewSnapshot = reach.snapshot !== null && basename(reach.snapshot.file) === snapshotName
    const check = {
      check: 'next startup',
      ok: loadsNewSnapshot,
      detail: `loads ${snapshotName} and reaches ${hex64(reach.lastZxid)}`,
    }
    return {
      stepsDone: plan.steps.length,
      verified: [...verified, check, ...accessChecks(location, reach.lastZxid)],
      journal: bundle.directory,
      undo: undoCommand(bundle),
    }
  })
}
