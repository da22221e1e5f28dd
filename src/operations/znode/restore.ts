/*
 * Plans "znode restore", which returns a live subtree to its state in an offline tree. The tree is first checked for
 * errors and missing changes. The ancestors of the subtree are planned next, and then the subtree itself.
 */

import { existsSync } from 'node:fs'
import { type CheckedDeletion, checkDeletion } from '../../backup/later-deletion.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { tallyWarning } from '../../change/znodes/findings.ts'
import { type Content, isFound } from '../../change/znodes/model.ts'
import { readZnode } from '../../change/znodes/read.ts'
import { counterOf, NO_SEQUENCE, sequenceOf } from '../../change/znodes/sequence.ts'
import { tallyText } from '../../change/znodes/tally.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { isCode, nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'
import { isoTime } from '../../support/time.ts'
import { parentPath } from '../../support/znode-path.ts'
import type { OfflineTree } from '../../znodes/offline.ts'
import { requireFound } from '../../znodes/source.ts'
import { looksLikeExport } from '../../znodes/stream/export-read.ts'
import { walkSubtree, wasUnchangedAt } from '../../znodes/stream/live.ts'
import { aclAt, offlineRecords } from '../../znodes/stream/offline.ts'
import { ownerFindings } from './change/owners.ts'
import { type ChangeOptions, openPlanContext, type PlanContext, systemRefusal } from './change/plan-context.ts'
import { type PreparedZnodes, prepare } from './change/prepare.ts'
import { type ValueDiff, valueDiff } from './change/value-diff.ts'
import { EXACT_COPY } from './import.ts'
import { otherOriginReason } from './restore-origin.ts'
import { restorableContent, SubtreeRestore } from './subtree-restore.ts'

export interface RestoreOptions extends ChangeOptions {
  readonly path: string
  readonly tree: OfflineTree
  /** The hosts that a backup was read from. */
  readonly sourceHosts?: readonly string[] | undefined
  readonly prune: boolean
  readonly showSecrets?: boolean
}

/** An export, or a path on a member, is easily mistaken for a restore source. The error then says what to do instead. */
export async function rethrowSourceError(error: unknown, from: string | undefined): Promise<never> {
  if (isCode(error, 'input.missing') && from !== undefined && !existsSync(from)) {
    const hint = error.hint ?? '--from names a path on this machine. To read the files of a member, omit it.'
    throw new ZkopsError(error.code, error.message, { file: error.file, hint })
  }
  if (!isCode(error, 'input.damaged-snapshot') || from === undefined || !(await looksLikeExport(from))) throw error
  const hint = `If the file was written by "zkops znode export", load it with "zkops znode import". ${EXACT_COPY}`
  throw new ZkopsError(error.code, error.message, { file: error.file, offset: error.offset, hint })
}

export async function planRestore(connection: Connection, options: RestoreOptions): Promise<PreparedZnodes> {
  const { path, tree, prune, showSecrets = false } = options
  const realPath = connection.real(path)
  await requireStored(tree, realPath, path)
  const zxid = tree.zxid === null ? null : hex64(tree.zxid)
  const parentContentOf = (parent: string) => storedParent(tree, connection.real(parent))
  const planning = await openPlanContext(
    connection,
    { kind: 'znode restore', path, key: zxid, parents: parentContentOf },
    options,
  )

  // The first run was checked, and its own writes have changed the live stats since.
  const isFirstRun = planning.resumed === undefined
  const whyForeign = isFirstRun ? await otherOriginReason(connection, options) : undefined
  const isComparable = isFirstRun && whyForeign === undefined
  const { findings, objection } = await checkedDeletion(connection, tree, isComparable)
  const whyOutdated = isFirstRun ? (objection ?? (await outdatedReason(connection, options))) : undefined
  const refused =
    systemRefusal(connection, path) ?? originRefusal(options, whyForeign) ?? unverifiedRefusal(options, whyOutdated)
  if (refused !== undefined) return prepare(planning, { refused, findings })

  await planAncestors(planning, parentContentOf)
  const restore = new SubtreeRestore(planning, options)
  await restore.plan()
  await planning.planner.finish()

  const { newerZnodes, keptEphemerals, changedValue } = restore
  const keptMessage = `--prune keeps ${tallyText(keptEphemerals, 'ephemeral znode')} of running sessions`
  return prepare(planning, {
    base: { zxid, prune },
    diff: singleValueDiff(planning, changedValue, showSecrets),
    findings: [
      ...findings,
      ...tallyWarning('znode.kept', keptEphemerals, keptMessage),
      ...(planning.edits.phases.delete.count === 0 ? [] : await ownerFindings(planning)),
    ],
    notes: [
      `${realPath} is restored to its state ${restorePointText(tree)}.`,
      newerZnodes.count > 0 &&
        `This keeps ${tallyText(newerZnodes)}, created since. Pass --prune to delete such znodes.`,
      realPath === '/' && `${connection.systemPath} and /zkops are left out.`,
    ],
  })
}

/** The latest tree lacks a deleted subtree, and that is what most users want to restore. */
async function requireStored(tree: OfflineTree, realPath: string, path: string): Promise<void> {
  if ((await tree.stat(realPath)) !== 'missing') return
  const error = tree.error(realPath, 'missing')
  const hasOtherCause = tree.deletion !== undefined || tree.findings.some(({ code }) => code === 'backup.rolled-back')
  if (hasOtherCause) throw error
  const hint = `If it was deleted, pass --at ${quoted(`before delete ${path}`)}. ${error.hint}`
  throw new ZkopsError(error.code, error.message, { hint })
}

/** The findings of the tree stay as they are if the ensemble cannot show whether it has had a later deletion. */
async function checkedDeletion(
  connection: Connection,
  { deletion, findings }: OfflineTree,
  isComparable: boolean,
): Promise<CheckedDeletion> {
  const unchecked = { findings, objection: undefined }
  if (deletion === undefined || !isComparable) return unchecked
  return (await checkDeletion(connection, deletion, findings).catch(nullUnlessFatal)) ?? unchecked
}

function restorePointText({ zxid, timeMs }: OfflineTree): string {
  const point = zxid === null ? 'in the snapshot' : `after ${hex64(zxid)}`
  return timeMs === null ? point : `${point} (${isoTime(timeMs)})`
}

/** The plan shows the old and the new value only if that value is all that the restore writes. */
function singleValueDiff(
  { connection, edits }: PlanContext,
  changedValue: SubtreeRestore['changedValue'],
  showSecrets: boolean,
): ValueDiff | undefined {
  const writes = Object.values(edits.phases).reduce((sum, { count }) => sum + count, 0)
  if (changedValue === undefined || writes !== 1 || edits.phases.set.count !== 1) return undefined
  const { live, data } = changedValue
  return valueDiff(connection.real(live.path), live.data ?? null, data, showSecrets)
}

async function planAncestors(
  planning: PlanContext,
  parentContentOf: (path: string) => Promise<Content>,
): Promise<void> {
  const { connection, planner, earlier } = planning
  const { path } = planning.data

  // An interrupted run may have left the ancestors that it created without their counters and final ACLs.
  for (const ancestor of earlier.ancestors) {
    const live = await readZnode(connection, ancestor)
    const content = await parentContentOf(ancestor)
    if (live.state === 'missing') break
    if (isFound(live) && earlier.isProvisional(live)) await planner.update(live, content)
    else await planner.keep(live, content)
  }

  // The sequence counter of a sequential znode is on its parent, outside the restored subtree.
  if (sequenceOf(path) !== NO_SEQUENCE && !earlier.ancestors.includes(parentPath(path))) {
    const live = await readZnode(connection, parentPath(path))
    if (isFound(live)) await planner.keep(live, await parentContentOf(live.path))
  }
}

function originRefusal({ accept }: RestoreOptions, whyForeign: string | undefined): Refusal | undefined {
  if (whyForeign === undefined || accept.includes('wrong-ensemble')) return undefined
  const advice = 'Use the files of this ensemble, or pass --accept wrong-ensemble if its data has moved here'
  return refusal('wrong-ensemble', `${whyForeign}. ${advice}`)
}

/** Restoring from an inconsistent or incomplete tree would write wrong data, and --prune would delete valid znodes. */
function unverifiedRefusal({ tree, accept }: RestoreOptions, whyOutdated: string | undefined): Refusal | undefined {
  const cause = tree.findings.find(({ severity }) => severity === 'error')?.message ?? whyOutdated
  if (cause === undefined || accept.includes('not-proved')) return undefined
  return refusal('not-proved', `${cause}. Pass --accept not-proved to restore from this tree anyway`)
}

/** Files that may end too early are usable if the ensemble shows that the subtree did not change in between. */
async function outdatedReason(connection: Connection, { tree, path }: RestoreOptions): Promise<string | undefined> {
  const { reach } = tree
  if (reach.answer === 'yes') return undefined
  if (reach.answer === 'no') return reach.why
  const stored = offlineRecords(tree, connection.real(path), path)
  // Without a time to restore to, the subtree must be unchanged up to now.
  const isCurrent = await wasUnchangedAt(reach.timeMs ?? Infinity, stored, walkSubtree(connection, path))
  return isCurrent ? undefined : `${reach.why}; they may lack changes to ${path}`
}

/** A missing ancestor is recreated as it was, without its other children. */
async function storedParent(tree: OfflineTree, path: string): Promise<Content> {
  const { type, ttlMs, aclRef, stat, children } = requireFound(tree, path, await tree.stat(path))
  const data = requireFound(tree, path, await tree.data(path))
  const counter = { value: counterOf({ cversion: stat.cversion, numChildren: children }) }
  return restorableContent(tree, { path, type, ttlMs: ttlMs ?? undefined, data, acl: aclAt(tree, aclRef), counter })
}
