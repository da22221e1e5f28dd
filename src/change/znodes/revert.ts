/*
 * Plans the undo of the writes to one znode. It compares states, so it does not matter whether the change or an
 * earlier undo was interrupted. A value or ACL is reverted only while it is still the one that the change wrote.
 */

import { hex64 } from '../../support/bigint.ts'
import { type Access, locksOut } from './access.ts'
import { isMasked, isStoredAs, sameAcl, withoutMasked } from './acl.ts'
import { revertEdit } from './acl-edit.ts'
import type { EarlierRuns } from './earlier.ts'
import { decodeAcl, decodeData } from './json.ts'
import { type Acl, type FoundZnode, isEphemeral, isFound, type LiveZnode, sameData } from './model.ts'
import type { Planner } from './planner.ts'
import { record } from './tally.ts'
import { dataHash } from './undo-file.ts'
import type { LoggedWrite, PathHistory } from './undo-index.ts'

type Write<Op extends LoggedWrite['op']> = Extract<LoggedWrite, { op: Op }>

const writesOfType = <Op extends LoggedWrite['op']>(writes: readonly LoggedWrite[], op: Op) =>
  writes.filter((write): write is Write<Op> => write.op === op)

const VALUE_CHANGED = 'the value was changed by another client'
const ACL_CHANGED = 'the ACL was changed by another client'

export async function revert(
  planner: Planner,
  history: PathHistory,
  live: LiveZnode,
  earlier: EarlierRuns,
): Promise<void> {
  const { path, writes } = history
  const deletedExisting = writes.at(-1)!.op === 'delete' && writes[0]!.op !== 'create'
  if (deletedExisting) return revertDelete(planner, history, live, earlier)

  const wasCreated = writes.some(({ op }) => op === 'create')
  if (live.state === 'missing') {
    if (!wasCreated) record(planner.observed.conflicts, { path, reason: 'deleted by another client' })
    return
  }
  // An unreadable value matters only if the change wrote more than the ACL. A denial is no conflict if an earlier run
  // set the ACL that causes it.
  if (!isFound(live) || (live.unreadable && writes.some(({ op }) => op !== 'setacl'))) {
    return earlier.hasRestrictiveAcl(path) ? planner.keep(live) : keepAsConflict(planner, live, 'permission denied')
  }
  return wasCreated ? revertCreate(planner, history, live) : revertUpdate(planner, history, live)
}

function keepAsConflict(planner: Planner, live: LiveZnode, reason: string): Promise<void> {
  record(planner.observed.conflicts, { path: live.path, reason })
  return planner.keep(live)
}

function revertDelete(
  planner: Planner,
  { path, writes }: PathHistory,
  live: LiveZnode,
  earlier: EarlierRuns,
): Promise<void> {
  const deletes = writesOfType(writes, 'delete')
  // A resumed run may have logged the same znode again with a newer value, or a znode recreated at the same path.
  const { before } = deletes.findLast((write) => write.before.czxid === deletes[0]!.before.czxid)!
  // The same creation zxid means the same znode: the delete was logged, but never applied.
  if (live.stat !== undefined && hex64(live.stat.czxid) === before.czxid) return planner.keep(live)
  if (before.ephemeral) return planner.skipEphemeral(path)

  const counter = { value: before.counter ?? null }
  const content = { data: decodeData(before.data)!, acl: decodeAcl(before.acl)!, counter, version: before.version }
  if (live.state === 'missing') return planner.create(path, { ...content, type: 'persistent' })
  if (!isFound(live) || live.unreadable) {
    if (earlier.hasRestrictiveAcl(path)) return planner.keep(live)
    return keepAsConflict(planner, live, 'exists again, and may not be read')
  }
  if (earlier.isProvisional(live)) return planner.update(live, content)

  const hasOldContent = sameData(live.data, content.data) && sameAcl(withoutMasked(content.acl), live.acl)
  if (!hasOldContent || isEphemeral(live)) {
    record(planner.observed.conflicts, { path, reason: 'created again by another client' })
  }
  return planner.keep(live, content)
}

function revertCreate(planner: Planner, history: PathHistory, live: FoundZnode): Promise<void> {
  if (isEphemeral(live) || !hasOurValue(history, live)) return keepAsConflict(planner, live, VALUE_CHANGED)
  if (!hasOurAcl(history, live)) return keepAsConflict(planner, live, ACL_CHANGED)
  return planner.remove(live)
}

/** The value and the ACL are reverted independently of each other. */
function revertUpdate(planner: Planner, history: PathHistory, live: FoundZnode): Promise<void> {
  const { path, writes } = history
  const wanted: { data?: Uint8Array | null; acl?: readonly Acl[]; version?: number } = {}
  const reasons: string[] = []
  const lastSet = writesOfType(writes, 'set').at(-1)
  const data = lastSet === undefined ? undefined : decodeData(lastSet.before.data)
  if (data !== undefined && !sameData(data, live.data)) {
    if (hasOurValue(history, live)) {
      wanted.data = data
      wanted.version = writesOfType(writes, 'set')[0]!.before.version
    } else {
      reasons.push(VALUE_CHANGED)
    }
  }

  const lastSetAcl = writesOfType(writes, 'setacl').at(-1)
  const acl = lastSetAcl === undefined ? undefined : decodeAcl(lastSetAcl.before.acl)
  if (acl !== undefined && !sameAcl(acl, live.acl)) {
    if (hasOurAcl(history, live)) wanted.acl = acl
    else reasons.push(ACL_CHANGED)
  }

  if (reasons.length > 0) record(planner.observed.conflicts, { path, reason: reasons.join('; ') })
  return planner.update(live, wanted)
}

/** Reverts only the identities that an edit of ACL entries has changed. A znode that is gone needs no undo. */
export async function revertEntries(planner: Planner, history: PathHistory, live: LiveZnode, access: Access) {
  const recordConflict = (reason: string): void => record(planner.observed.conflicts, { path: live.path, reason })
  if (live.state === 'missing') return
  if (!isFound(live) || (isMasked(live.acl) && !(await access.allows('admin', live.path, live.acl)))) {
    return recordConflict('permission denied')
  }

  // If the ACL has not changed since, the old one is restored whole. Otherwise only the edited entries are
  // reverted, and only on the same znode (czxid), not on one that was recreated at its path.
  const isUntouched = hasOurAcl(history, live)
  const writes = writesOfType(history.writes, 'setacl')
  const write = writes.findLast(({ before }) => isUntouched || before.czxid === hex64(live.stat.czxid))
  if (write === undefined) return
  const before = decodeAcl(write.before.acl)!
  const acl = isUntouched ? before : revertEdit(live.acl, before, decodeAcl(write.after.acl)!)
  if (acl === undefined || acl.length === 0) return recordConflict(ACL_CHANGED)
  if (!isUntouched && locksOut(access, live.acl, acl)) return recordConflict(ACL_CHANGED)
  return planner.update(live, { acl })
}

/** Whether the value is the one that the change wrote, and was last written by the change or by a later undo. */
function hasOurValue({ writes, later }: PathHistory, { stat, data }: FoundZnode): boolean {
  const hash = dataHash(data ?? null)
  const sameContent = (write: LoggedWrite) =>
    (write.op === 'create' || write.op === 'set') && write.after.sha256 === hash
  const isLatestWrite = (write: LoggedWrite): boolean => {
    if (write.zxid !== null) return write.zxid === hex64(stat.mzxid)
    // The zxid was not recorded, so the versions have to show that no other write followed.
    if (write.op !== 'set') return stat.version === 0
    return write.before.czxid === hex64(stat.czxid) && stat.version === write.before.version + (write.after.times ?? 1)
  }
  return writes.some(sameContent) && [...writes, ...later].filter(sameContent).some(isLatestWrite)
}

/** Like `hasOurValue`. A znode records no zxid for an ACL change, so its ACL version identifies the write. */
function hasOurAcl({ writes, later }: PathHistory, { stat, acl }: FoundZnode): boolean {
  const sameContent = (write: LoggedWrite) =>
    (write.op === 'create' || write.op === 'setacl') && isStoredAs(decodeAcl(write.after.acl)!, acl)
  const isLatestWrite = (write: LoggedWrite): boolean => {
    if (write.op !== 'setacl') return stat.aversion === 0 && (write.zxid === null || write.zxid === hex64(stat.czxid))
    return write.before.czxid === hex64(stat.czxid) && stat.aversion === write.before.aversion + 1
  }
  return writes.some(sameContent) && [...writes, ...later].filter(sameContent).some(isLatestWrite)
}
