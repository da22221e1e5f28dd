/* Refuses, while it is planned, a change to a data directory that the user of zkops could not apply. */

import { dirname, join } from 'node:path'
import { rootOf } from '../../datadir/data-files.ts'
import { purgeAdvice } from '../../datadir/disk-full.ts'
import { outputRefusal } from '../../datadir/output-refusal.ts'
import { statOf } from '../../datadir/resolve/stores.ts'
import { allocatedBytesOf } from '../../io/disk-size.ts'
import { type Change, type PlanStep, type Refusal, refusal, refusedPreview } from '../../support/change.ts'
import type { OfflineChange } from './guard.ts'
import { BUNDLE_FILE, UNDO_DIRECTORY } from './undo-bundle.ts'

export function checkCaller(change: OfflineChange): Change {
  const { plan, findings, directories = [] } = change
  // Consent to a loss is asked for last, so that the command which gives it is not refused.
  const isRefused = change.refused !== null && change.refused.code !== 'refused.loss'
  if (isRefused || plan.steps.length === 0 || directories.length === 0) return change
  const [snapshots, logs = snapshots] = directories as [snapshots: string, logs?: string]
  const root = rootOf(snapshots)
  const refused = stepsRefusal(plan.steps, root)
  if (refused === null) return change

  const isFull = refused.counterexample?.neededBytes !== undefined
  const why = isFull ? `${refused.why}. ${purgeAdvice(root, snapshots, logs)}` : refused.why
  return refusedPreview(plan, { ...refused, why }, findings)
}

/** Checks the permissions, the free space and the owners that the steps and their undo bundle in `root` need. */
function stepsRefusal(steps: readonly PlanStep[], root: string): Refusal | null {
  const files = steps.map(fileOf)
  const writtenFiles = steps.filter(({ action }) => action === 'write').map(fileOf)
  const bundle = { path: join(root, UNDO_DIRECTORY, BUNDLE_FILE), bytes: 0 }
  const owners = files.map(({ path }) => ({ path, uid: (statOf(path) ?? statOf(dirname(path)))?.uid }))

  const isInPlace = true
  const unlimitedSpace = Number.POSITIVE_INFINITY
  const permissionRefusal = outputRefusal([...files, bundle], unlimitedSpace, isInPlace)
  if (permissionRefusal !== null) return permissionRefusal

  // Deleting files needs no space, and leaves no file with the wrong owner.
  if (steps.every(({ action }) => action === 'delete')) return null

  const reclaimedBytes = 0
  const spaceRefusal = outputRefusal([...writtenFiles, bundle], reclaimedBytes, isInPlace)
  return spaceRefusal ?? ownerRefusal(owners, process.geteuid?.() ?? 0)
}

const fileOf = ({ target: path }: PlanStep) => ({ path, bytes: allocatedBytesOf(statOf(path)) })

/** Only root can give a new file the owner of the old one. */
export function ownerRefusal(
  files: readonly { path: string; uid: number | undefined }[],
  callerUid: number,
): Refusal | null {
  const foreignFile = files.find(({ uid }) => callerUid !== 0 && uid !== undefined && uid !== callerUid)
  if (foreignFile === undefined) return null
  return refusal(
    'other-user',
    `${foreignFile.path} belongs to uid ${foreignFile.uid}. Run the command as that user or as root`,
  )
}
