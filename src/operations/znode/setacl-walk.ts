/*
 * Plans the new ACL of each znode for "znode setacl". Servers mask the password hashes in an ACL for a caller without
 * ADMIN permission, so a masked ACL cannot be compared with the request.
 */

import { readJournal } from '../../change/ensemble/read-journal.ts'
import { type Access, denialText, locksOut } from '../../change/znodes/access.ts'
import { identityText, isMasked, sameAcl } from '../../change/znodes/acl.ts'
import { type AclEdit, editAcl } from '../../change/znodes/acl-edit.ts'
import { DENIED } from '../../change/znodes/conditions.ts'
import { earlierRuns } from '../../change/znodes/earlier.ts'
import { createEditList, type EditList } from '../../change/znodes/edit-list.ts'
import { type Acl, isFound } from '../../change/znodes/model.ts'
import { createPlanner } from '../../change/znodes/planner.ts'
import { readStats } from '../../change/znodes/read.ts'
import type { ZnodeJournal } from '../../change/znodes/records.ts'
import { record, recordAll } from '../../change/znodes/tally.ts'
import { walk } from '../../change/znodes/walk.ts'
import { PERM } from '../../formats/txnlog/perms.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { AclRequest } from './change/acl-input.ts'
import type { PlanContext } from './change/plan-context.ts'
import type { SetAclOptions } from './setacl.ts'

/** The reason that is recorded with the conflict if an edit removes the last entry. */
export const EMPTY_ACL = 'the ACL would be empty'

export const isAclEdit = (request: AclRequest): request is AclEdit => 'add' in request

interface WalkOutcome {
  /** Whether an edit may lock the caller out of some znode. */
  readonly mayLockOut: boolean
  /** The identities that an edit removes, but that occur in no ACL. */
  readonly unseenIdentities: ReadonlySet<string>
}

/** An empty ACL, or a lockout that is not accepted, is recorded as a conflict. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: An asynchronous helper would add an await for every znode.
export async function planAcls(
  planning: PlanContext,
  { request, recursive }: Pick<SetAclOptions, 'request' | 'recursive'>,
): Promise<WalkOutcome> {
  const { connection, planner, access, earlier, data, accept } = planning
  const { conflicts, denied, unreadable } = planner.observed
  const names = namedIdentities(request, access)
  // Unlike other walks, this one includes /zkops, or anyone could still silence the alerts of a protected ensemble.
  const skip = connection.chroot === null ? [connection.systemPath] : []
  const znodes = recursive ? walk(connection, data.path, { skip }) : await readStats(connection, [data.path])
  const unseenIdentities = new Set(isAclEdit(request) ? request.remove.map(identityText) : [])
  let mayLockOut = false

  for await (const live of znodes) {
    planning.tick()
    const { path } = live
    if (live.unreadable && !earlier.hasRestrictiveAcl(path)) record(unreadable, path)
    // The hashes are masked where an earlier write of this change has locked the caller out.
    if (!isFound(live) || (isMasked(live.acl) && earlier.hasRestrictiveAcl(path, PERM.admin))) {
      await planner.keep(live)
      continue
    }
    if (unseenIdentities.size > 0) {
      for (const entry of live.acl) unseenIdentities.delete(identityText(entry))
    }

    const acl = newAcl(live.acl, request)
    // A masked hash may or may not be the named one, so an ACL that seems unchanged proves nothing.
    const isNamedHashMasked = isMasked(live.acl.filter((entry) => names.has(identityText(entry))))
    const isLockout = isAclEdit(request) && locksOut(access, live.acl, acl)
    // In all these cases, a missing ADMIN permission is the real obstacle, so it is reported first.
    if ((isNamedHashMasked || isLockout || acl.length === 0) && !(await access.allows('admin', path, live.acl))) {
      record(denied, { path, reason: denialText('admin', path, live.acl) })
    } else if (acl.length === 0) {
      record(conflicts, { path, reason: EMPTY_ACL })
    } else if (isLockout && !accept.includes('lockout')) {
      record(conflicts, { path, reason: 'the caller would be locked out' })
    } else {
      await planner.update(live, { acl })
    }
    mayLockOut ||= isLockout
  }
  return { mayLockOut, unseenIdentities }
}

function namedIdentities(request: AclRequest, access: Access): ReadonlySet<string> {
  if ('acl' in request) return new Set(access.expand(request.acl).map(identityText))
  const added = request.add.map((entry) => entry.like ?? entry)
  return new Set([...request.remove, ...added].map(identityText))
}

function newAcl(current: readonly Acl[], request: AclRequest): readonly Acl[] {
  if ('acl' in request) return request.acl
  const acl = editAcl(current, request)
  // The second pass and a resumed run apply the edit to its own result.
  if (!sameAcl(acl, editAcl(acl, request))) {
    throw new ZkopsError('usage', 'cannot add an identity and also copy or replace it: run two commands')
  }
  return acl
}

/** Plans the edit again after its writes. What would have refused the plan is now a conflict. */
export async function planSecondPass(firstPass: PlanContext, edit: AclEdit, journalFile: string): Promise<EditList> {
  const { connection, access, observed } = firstPass
  const edits = createEditList()
  const planner = createPlanner(connection, access, edits, firstPass)
  const earlier = await earlierRuns((await readJournal(journalFile)) as ZnodeJournal, access, connection.signal)
  await planAcls({ ...firstPass, planner, earlier }, { request: edit, recursive: true })
  await planner.finish()
  const { conflicts, denied, unreadable } = planner.observed
  for (const problems of [conflicts, denied]) recordAll(observed.conflicts, problems, (conflict) => conflict)
  recordAll(observed.conflicts, unreadable, (path) => ({ path, reason: DENIED }))
  return edits
}
