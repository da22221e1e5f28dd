/* The base, the steps and the loss that the plan of a recovery shows. Pure. */

import { join } from 'node:path'
import type { Release } from '../../config/release.ts'
import { ascending } from '../../support/bigint.ts'
import { type Loss, type PlanBase, reversibleStep } from '../../support/change.ts'
import { distinctBy } from '../../support/group.ts'
import type { TreeDraft } from '../snapshot/build/draft.ts'
import type { GeneratedMember } from './generate.ts'
import type { OldMembers } from './old-members.ts'
import type { Survivors } from './survivors.ts'

export function baseOf(survivors: Survivors, tree: TreeDraft, release: Release, old: OldMembers): PlanBase {
  return {
    truth: survivors.truth!.location.directory,
    why: survivors.why,
    zxid: tree.content.zxid,
    timeMs: tree.source.timeMs,
    zookeeper: release.line,
    survivors: survivors.directories.map(({ directory, myid, currentEpoch, acceptedEpoch, lastZxid }) => {
      return { directory, myid, currentEpoch, acceptedEpoch, lastZxid }
    }),
    lost: old.lost,
    snapshot: tree.source.snapshot,
    logs: tree.source.logs,
    proof: tree.proof,
  }
}

export function stepsOf(
  generated: readonly GeneratedMember[],
  tree: TreeDraft,
  newEpoch: bigint,
  knownEpoch: bigint,
  output: string,
) {
  return [
    ...generated.map(({ own }, i) => {
      const target = join(output, String(own.id), 'version-2', tree.name)
      return reversibleStep('write', target, i === 0 ? tree.detail : 'identical copy')
    }),
    reversibleStep(
      'raise epoch',
      join(output, '*', 'version-2/acceptedEpoch'),
      `${newEpoch}: the highest epoch known to the survivors is ${knownEpoch}, and no lost member can have reached the new one`,
    ),
    ...generated.map(({ own, installer: { files } }) => {
      const names = files.map(({ name }) => name).join(', ')
      return reversibleStep('configure', join(output, String(own.id)), `server.${own.id}=${own.value} (${names})`)
    }),
  ]
}

/** The known loss. Unless a majority survived, an unknown number of transactions after the last zxid is lost too. */
export function lossOf({ loses, content }: TreeDraft, { droppedRanges }: Survivors, { majority }: OldMembers): Loss {
  // Two survivors may have the same range.
  const runs = distinctBy(droppedRanges, (run) => `${run.fromZxid} ${run.toZxid}`)
  const txns = runs.reduce((sum, { records }) => sum + records, loses.txns)
  const firstZxids = runs.map(({ fromZxid }) => fromZxid)
  const lastZxids = runs.map(({ toZxid }) => toZxid)
  if (loses.firstZxid !== null) {
    firstZxids.push(loses.firstZxid)
    lastZxids.push(loses.lastZxid!)
  }
  if (!majority) firstZxids.push(content.zxid + 1n)
  return {
    ...loses,
    txns,
    firstZxid: firstZxids.sort(ascending)[0] ?? null,
    lastZxid: majority ? (lastZxids.sort(ascending).at(-1) ?? null) : null,
  }
}
