/*
 * data undo: reverts a change to a data directory byte for byte, including modes, owners and times. It also lists the
 * changes that can be undone.
 */

import { join } from 'node:path'
import { changeLockFor } from '../../../change/files/change-lock.ts'
import { type OfflineChange, runningServerRefusal } from '../../../change/files/guard.ts'
import { listBundles, type UnreadableBundle, unreadableBundles } from '../../../change/files/read-bundles.ts'
import {
  type Bundle,
  isEnsembleBundle,
  rootOfBundle,
  staleOutsideTarget,
  UNDO_DIRECTORY,
  undoCommand,
} from '../../../change/files/undo-bundle.ts'
import { removeBundle, undoObstacle, undoSwap } from '../../../change/files/undo-files.ts'
import { bundleState, findChangedSibling } from '../../../change/files/undo-state.ts'
import {
  emptyPlan,
  idleChange,
  LOSES_NOTHING,
  makePlan,
  type Refusal,
  refusal,
  refusedChange,
  throwIfRefused,
} from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Count } from '../../../support/json-types.ts'
import { plural } from '../../../support/plural.ts'
import { quoted } from '../../../support/shell-words.ts'
import { resolveUndoTarget, type UndoTarget } from './undo-target.ts'

export interface UndoListing {
  readonly directory: string
  readonly bundles: readonly {
    readonly id: string
    /** @description The command that created the bundle. */
    readonly kind: string
    readonly time: string
    readonly files: Count
    /** `changed`: the change cannot be undone, because files were modified after it. */
    readonly state: 'done' | 'unfinished' | 'changed'
    /** @description The command that undoes the change. */
    readonly undo: string
  }[]
  /** @description Bundles that are damaged or have an unsupported format version. */
  readonly unreadable: readonly UnreadableBundle[]
}

/** Throws `input.*`. */
export async function listUndo(undoTarget: UndoTarget): Promise<UndoListing> {
  const { directory } = await resolveUndoTarget(undoTarget)
  const bundles: UndoListing['bundles'][number][] = []
  for (const bundle of await listBundles(directory)) {
    bundles.push({
      id: bundle.id,
      kind: bundle.kind,
      time: bundle.time,
      files: bundle.entries.length,
      state: await listedState(bundle),
      undo: undoCommand(bundle),
    })
  }
  return { directory, bundles, unreadable: await unreadableBundles(directory) }
}

/**
 * Maps the state of the files to that of the change. They are all `new` after a complete change, and `other` if a file
 * matches neither version. A change to a whole ensemble is always listed as done.
 */
async function listedState(bundle: Bundle): Promise<UndoListing['bundles'][number]['state']> {
  const { state } = await bundleState(bundle)
  const isChanged =
    state === 'other' ||
    (await staleOutsideTarget(bundle)) !== undefined ||
    (await findChangedSibling(bundle)) !== undefined
  if (isEnsembleBundle(bundle.id)) return 'done'
  if (isChanged) return 'changed'
  return state === 'new' ? 'done' : 'unfinished'
}

/** Throws `usage` for an unknown bundle id, and `input.*`. */
export async function planUndo(undoTarget: UndoTarget): Promise<OfflineChange> {
  const { directory, id } = await resolveUndoTarget(undoTarget)
  const runLocked = await changeLockFor(directory, [], { undoing: true })
  const bundles = await listBundles(directory)
  const bundle = id === undefined ? bundles.at(-1) : bundles.find((candidate) => candidate.id === id)
  // Changes are undone newest first, so an unreadable bundle blocks the undo unless it is older. Ids sort by time.
  const selectedId = id ?? bundle?.id
  const unreadableBundle = (await unreadableBundles(directory)).findLast(
    (other) => selectedId === undefined || other.id >= selectedId,
  )
  if (unreadableBundle !== undefined) {
    throw new ZkopsError('input.undo-bundle', unreadableBundle.why, {
      file: unreadableBundle.directory,
      hint: unreadableBundle.hint,
    })
  }
  if (bundle === undefined) {
    if (id === undefined) return idleChange(emptyPlan('data undo', { directory }))
    throw new ZkopsError('usage', `undo bundle ${id} not found in ${join(directory, UNDO_DIRECTORY)}`, {
      hint: `List the bundles: zkops data undo --list ${quoted(directory)}`,
    })
  }

  const plan = makePlan({
    kind: 'data undo',
    base: { directory, bundle: bundle.id, of: bundle.kind, time: bundle.time },
    steps: bundle.entries.map(({ target, old }) => ({
      action: old === null ? 'remove' : 'put back',
      target,
      detail: old === null ? `created by ${bundle.kind}` : `${old.bytes} B, sha256 ${old.sha256.slice(0, 16)}`,
      reversible: false,
    })),
    loses: LOSES_NOTHING,
    undo: `Run the same ${bundle.kind} again.`,
  })
  const refused = await findUndoRefusal(bundle)
  if (refused !== undefined) {
    const newestBundle = bundles.at(-1)!
    const isBlockedByNewerChange = refused.code === 'refused.changed' && newestBundle !== bundle
    const why = `${refused.why}; undo the newest change first: ${undoCommand(newestBundle)}`
    return refusedChange(plan, isBlockedByNewerChange ? { ...refused, why } : refused)
  }
  const directories = bundle.folders.map(({ folder }) => folder)
  return { plan, refused: null, findings: [], directories, apply: () => runLocked(() => applyUndo(bundle)) }
}

async function findUndoRefusal(bundle: Bundle): Promise<Refusal | undefined> {
  if (isEnsembleBundle(bundle.id)) {
    return refusal('other-command', `${bundle.kind} has changed all members. To undo it, run: ${undoCommand(bundle)}`)
  }
  const bundleDirectories = bundle.folders.map(({ folder }) => folder)
  const serverRefusal = await runningServerRefusal(rootOfBundle(bundle), bundleDirectories)
  if (serverRefusal !== undefined) return serverRefusal
  const obstacle = await undoObstacle(bundle)
  if (obstacle === undefined) return undefined
  const why = `${obstacle.why}. A change can be undone only until its files are written again, as by a server. The original files remain in ${bundle.directory}`
  return { code: 'refused.changed', why, counterexample: { file: obstacle.file } }
}

async function applyUndo(bundle: Bundle) {
  throwIfRefused(await findUndoRefusal(bundle))
  const stepsDone = await undoSwap(bundle)
  const { state } = await bundleState(bundle)
  const isRestored = state === 'old'
  // After a failed undo, the bundle may have the only copy of an original, so it is removed only on success.
  if (isRestored) await removeBundle(bundle)
  const detail = isRestored
    ? `the SHA-256 checksums match the originals (${plural(bundle.entries.length, 'file')})`
    : `a file differs from its original, which remains in ${bundle.directory}`
  return { stepsDone, verified: [{ check: 'contents', ok: isRestored, detail }], journal: null, undo: null }
}
