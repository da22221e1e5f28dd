/* The remedy that replaces all current data with one rebuilt snapshot. */

import { basename, join } from 'node:path'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { logsIn, snapshotsIn } from '../../../datadir/startup/listing.ts'
import { maxOf, minOf } from '../../../support/bigint.ts'
import { type Loss, reversibleStep } from '../../../support/change.ts'
import { planBuild } from '../../snapshot/build/build.ts'
import { highestIntactZxid } from '../doctor/checks/log-chain.ts'
import type { Examination } from '../doctor/examine.ts'
import { namedZxids } from './named-zxids.ts'
import {
  BUILD_IN_PLACE,
  quarantineStep,
  type RepairPlan,
  refusedPlan,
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
  const planBuildInto = (output: string) =>
    planBuild({
      ...work,
      ...BUILD_IN_PLACE,
      location: serverPaths.snapshots,
      logDir: serverPaths.logs,
      output,
      zookeeper: settings.release.line,
      acceptLoss: true,
    })
  const change = await planBuildInto(join(stagingPath, 'built'))
  const { steps, loses: replayLoss, base } = change.plan
  if (change.refused !== null) return refusedPlan(change.refused, replayLoss, change.findings)
  const name = basename(steps.find(({ target }) => basename(target).startsWith('snapshot.'))!.target)
  const zxid = base.zxid as bigint
  const highestKnownZxid = (await namedZxids(examination)).reduce(maxOf, highestIntactZxid(start))
  const oldFiles = [...snapshotsIn(start.listings.snapshots, true), ...logsIn(start.listings.logs, true)]
  const toQuarantine = oldFiles.map(({ file }) => file).filter((file) => basename(file) !== name)
  return writingPlan({
    steps: [
      reversibleStep('write', join(serverPaths.snapshots, name), steps[0]!.detail),
      ...toQuarantine.map((file) => quarantineStep(file, `replaced by ${name}`)),
    ],
    loses: mergeLosses(replayLoss, result.loss, zxid < highestKnownZxid ? [zxid + 1n, highestKnownZxid] : []),
    reaches: zxid,
    stageChanges: async (directory) => {
      const output = join(directory, 'built')
      const build = await planBuildInto(output)
      await build.apply()
      return replacementChanges(toQuarantine, [name], join(output, 'version-2'), serverPaths.snapshots)
    },
  })
}

/** Merges the transactions that a replay finds missing with those that it does not reach. */
function mergeLosses(replayLoss: Loss, losses: Examination['result']['loss'], unreachedRange: readonly bigint[]): Loss {
  const zxids = losses.flatMap(({ firstZxid, lastZxid }) => (firstZxid === null ? [] : [firstZxid, lastZxid!]))
  const lostZxids = [
    ...unreachedRange,
    ...zxids,
    ...(replayLoss.firstZxid === null ? [] : [replayLoss.firstZxid, replayLoss.lastZxid ?? replayLoss.firstZxid]),
  ]
  if (lostZxids.length === 0) return replayLoss
  const first = lostZxids.reduce(minOf)
  const last = lostZxids.reduce(maxOf)
  const reportedTxns = losses.reduce((sum, { records }) => sum + (records ?? 0), 0)
  return { ...replayLoss, firstZxid: first, lastZxid: last, txns: replayLoss.txns > 0 ? replayLoss.txns : reportedTxns }
}
