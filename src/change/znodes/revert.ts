/*
 * Plans the undo of the writes to one znode. It compares states, so it does not matter whether the change or an
 * earlier undo was interrupted. A value or ACL is reverted only while it is still the one that the change wrote.
 */

import { hex64 } from '../../support/bigint.ts'
import { type Access, locksOut } from './access.ts'
import { isMasked, sameAcl, withoutMasked } from './acl.ts'
import { revertEdit } from './acl-edit.ts'
import { ACL_CHANGED, DELETED, DENIED, VALUE_CHANGED } from './conditions.ts'
import type { EarlierRuns } from './earlier.ts'
import { decodeAcl, decodeData } from './json.ts'
import { hasOurAcl, hasOurValue } from './last-writer.ts'
import { type Acl, type FoundZnode, isEphemeral, isFound, type LiveZnode, sameData } from './model.ts'
import type { Planner } from './planner.ts'
import { record } from './tally.ts'
import type { LoggedWrite, PathHistory } from './undo-index.ts'

type Write<Op extends LoggedWrite['op']> = Extract<LoggedWrite, { op: Op }>

const writesOfType = <Op extends LoggedWrite['op']>(writes: readonly LoggedWrite[], op: Op) =>
  writes.filter((write): write is Write<Op> => write.op === op)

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
    if (!wasCreated) recordConflict(planner, path, DELETED)
    return
  }
  if (!isFound(live) || (live.unreadable && wroteMoreThanAcl(writes))) {
    // A denial is no conflict if an earlier run set the ACL that causes it.
    if (earlier.hasRestrictiveAcl(path)) return planner.keep(live)
    return keepAsConflict(planner, live, DENIED)
  }
  return wasCreated ? revertCreate(planner, history, live) : revertUpdate(planner, history, live)
}

const wroteMoreThanAcl = (writes: readonly LoggedWrite[]): boolean => writes.some(({ op }) => op !== 'setacl')

function recordConflict(planner: Planner, path: string, reason: string): void {
  record(planner.observed.conflicts, { path, reason })
}

function keepAsConflict(planner: Planner, live: LiveZnode, reason: string): Promise<void> {
  recordConflict(planner, live.path, reason)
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
    recordConflict(planner, path, 'created again by another client')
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

  if (reasons.length > 0) recordConflict(planner, path, reasons.join('; '))
  return planner.update(live, wanted)
}

/** Reverts only the identities that an edit of ACL entries has changed. A znode that is gone needs no undo. */
export async function revertEntries(planner: Planner, history: PathHistory, live: LiveZnode, access: Access) {
  if (live.state === 'missing') return
  if (!isFound(live) || (isMasked(live.acl) && !(await access.allows('admin', live.path, live.acl)))) {
    return recordConflict(planner, live.path, DENIED)
  }

  const writes = writesOfType(history.writes, 'setacl')
  if (hasOurAcl(history, live)) return restoreOldAcl(planner, writes, live)
  return revertEditedEntries(planner, writes, live, access)
}

/** For an ACL that no other client has changed since. */
function restoreOldAcl(planner: Planner, writes: readonly Write<'setacl'>[], live: FoundZnode): Promise<void> | void {
  const write = writes.at(-1)
  if (write === undefined) return
  const acl = decodeAcl(write.before.acl)
  if (acl === undefined || acl.length === 0) return recordConflict(planner, live.path, ACL_CHANGED)
  return planner.update(live, { acl })
}

/** For an ACL that another client has changed since. The entries of that client are kept. */
function revertEditedEntries(
  planner: Planner,
  writes: readonly Write<'setacl'>[],
  live: FoundZnode,
  access: Access,
): Promise<void> | void {
  // A znode that was recreated at the same path has another czxid, and was not edited.
  const write = writes.findLast(({ before }) => before.czxid === hex64(live.stat.czxid))
  if (write === undefined) return
  const acl = revertEdit(live.acl, decodeAcl(write.before.acl)!, decodeAcl(write.after.acl)!)
  const isUsable = acl !== undefined && acl.length > 0 && !locksOut(access, live.acl, acl)
  if (!isUsable) return recordConflict(planner, live.path, ACL_CHANGED)
  return planner.update(live, { acl })
}
