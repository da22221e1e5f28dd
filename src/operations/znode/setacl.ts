import { readJournal } from '../../change/ensemble/journal.ts'
import { type Access, denialText, locksOut } from '../../change/znodes/access.ts'
import { aclSummary, identityText, isMasked, PERM, sameAcl, subjectOrderNotes } from '../../change/znodes/acl.ts'
import { type AclEdit, editAcl } from '../../change/znodes/acl-edit.ts'
import { DELETED, RECREATED } from '../../change/znodes/conditions.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { earlierRuns } from '../../change/znodes/earlier.ts'
import { createEditList, type EditList } from '../../change/znodes/edits.ts'
import { isFound, record, recordAll } from '../../change/znodes/model.ts'
import { createPlanner } from '../../change/znodes/planner.ts'
import { readStats } from '../../change/znodes/read.ts'
import type { ZnodeJournal } from '../../change/znodes/records.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { warn } from '../../support/warn.ts'
import { noZnode } from '../../znodes/live/znode.ts'
import { walkSubtree } from '../../znodes/stream/live.ts'
import type { AclRequest } from './change/acl-input.ts'
import { type ChangeOptions, openPlanContext, type PlanContext } from './change/plan-context.ts'
import { type PreparedZnodes, prepare } from './change/prepare.ts'

export interface SetAclOptions extends ChangeOptions {
  readonly path: string
  readonly request: AclRequest
  readonly recursive: boolean
}

const EMPTY = 'the ACL would be empty'

export async function planSetAcl(connection: Connection, options: SetAclOptions): Promise<PreparedZnodes> {
  const { path, request, recursive } = options
  const key = { ...request, recursive }
  const planning = await openPlanContext(connection, { kind: 'znode setacl', path, key }, options)
  const { access, observed } = planning
  const isEdit = 'add' in request
  const entries = isEdit ? request.add.map(({ scheme, id, perms = PERM.all }) => ({ perms, scheme, id })) : request.acl
  const summary = aclSummary(entries)
  const [root] = await readStats(connection, [path])
  if (root!.state === 'missing') throw noZnode(path)
  if (isFound(root!) && !(await access.acceptsAcl(root, entries))) {
    throw new ZkopsError('usage', `invalid ACL ${summary}: the server rejects it`, {
      hint: 'Check that the servers have a provider for each scheme. The scheme auth needs a login, such as --auth-user.',
    })
  }
  const deniesCaller = !isEdit && !access.grants(entries, PERM.read | PERM.admin)
  if (deniesCaller && !options.accept.includes('lockout')) {
    return prepare(planning, { refused: lockoutRefusal(access, `the ACL ${summary}`) })
  }
  const unseen = new Set(isEdit ? request.remove.map(identityText) : [])
  const mayLockOut = (await planAcls(planning, request, recursive, unseen)) || deniesCaller
  for (const identity of unseen) warn(`no ACL that was read has the identity ${identity}.`)
  const [first] = observed.conflicts.first
  const subject = `the new ACL of ${first?.path}`
  const empty = refusal('empty-acl', `${subject} would be empty. Pass --add with another identity, or use --replace`)
  const assumesSha1 = options.digestAlgorithm === undefined && entries.some(({ scheme }) => scheme === 'digest')
  return prepare(planning, {
    refused: first && (first.reason === EMPTY ? empty : lockoutRefusal(access, subject)),
    ...(isEdit ? { base: { editsEntries: true } } : { detail: `: ${summary}` }),
    isHarmless: (conflict) =>
      conflict.path !== path && (conflict.reason === DELETED || (isEdit && conflict.reason === RECREATED)),
    secondPass: isEdit && recursive ? (journalFile) => planSecondPass(planning, request, journalFile) : undefined,
    notes: [
      ...subjectOrderNotes(entries),
      !recursive && root!.acl !== undefined && `The current ACL is ${aclSummary(root!.acl)}.`,
      recursive && !isEdit && 'Whole ACLs are replaced. To change one identity, pass --add, --remove or --replace.',
      recursive && isEdit && 'A second pass edits the znodes that clients create or change in the meantime.',
      recursive && connection.real(path) === '/' && `${connection.systemPath} is left out.`,
      assumesSha1 && 'Passwords are hashed with SHA1. If the servers set another digestAlg, pass --digest-algorithm.',
      mayLockOut && 'The caller may be locked out. An undo then needs a user with ADMIN permission, or the superuser.',
    ],
  })
}

function lockoutRefusal(access: Access, subject: string): Refusal {
  const caveat = access.identified ? '' : ' (servers before 3.7 do not report ip, SASL, TLS or superuser identities)'
  const why = `${subject} would lock out the caller: no entry is known to grant this session READ and ADMIN permission${caveat}. Add such an entry, or pass --accept lockout`
  return refusal('lockout', why)
}

/** Returns whether the caller may be locked out. An empty ACL, or a lockout that is not accepted, is a conflict. */
async function planAcls(
  planning: PlanContext,
  request: AclRequest,
  recursive: boolean,
  unseen?: Set<string>,
): Promise<boolean> {
  const { connection, planner, access, earlier, data } = planning
  const { conflicts, denied, unreadable } = planner.observed
  let mayLockOut = false
  const named =
    'acl' in request ? access.expand(request.acl) : [...request.remove, ...request.add.map((one) => one.like ?? one)]
  const names = new Set(named.map(identityText))
  for await (const live of recursive ? walkSubtree(connection, data.path) : await readStats(connection, [data.path])) {
    planning.tick()
    const { path } = live
    if (live.unreadable && !earlier.hasRestrictiveAcl(path)) record(unreadable, path)
    // The hashes are masked where an earlier write of this change has locked the caller out.
    if (!isFound(live) || (isMasked(live.acl) && earlier.hasRestrictiveAcl(path, PERM.admin))) {
      await planner.keep(live)
      continue
    }
    for (const entry of live.acl) unseen?.delete(identityText(entry))
    const acl = 'acl' in request ? request.acl : editAcl(live.acl, request)
    // The second pass and a resumed run apply the edit to its own result.
    if ('add' in request && !sameAcl(acl, editAcl(acl, request))) {
      throw new ZkopsError('usage', 'cannot add an identity and also copy or replace it: run two commands')
    }
    // A masked hash may or may not be the named one, so an ACL that seems unchanged proves nothing.
    const isUnknown = isMasked(live.acl.filter((entry) => names.has(identityText(entry))))
    const isLockout = 'add' in request && locksOut(access, live.acl, acl)
    if ((isUnknown || isLockout) && !(await access.allows('admin', path, live.acl))) {
      record(denied, { path, reason: denialText('admin', path, live.acl) })
    } else if (acl.length === 0 || (isLockout && !planning.accept.includes('lockout'))) {
      record(conflicts, { path, reason: acl.length === 0 ? EMPTY : 'the caller would be locked out' })
    } else {
      await planner.update(live, { acl })
    }
    mayLockOut ||= isLockout
  }
  return mayLockOut
}

/** Plans the edit again after its writes. What would have refused the plan is now a conflict. */
async function planSecondPass(first: PlanContext, edit: AclEdit, journalFile: string): Promise<EditList> {
  const { connection, access, observed } = first
  const edits = createEditList()
  const planner = createPlanner(connection, access, edits, first)
  const earlier = await earlierRuns((await readJournal(journalFile)) as ZnodeJournal, access, connection.signal)
  await planAcls({ ...first, planner, earlier }, edit, true)
  await planner.finish()
  const { conflicts, denied, unreadable } = planner.observed
  for (const found of [conflicts, denied]) recordAll(observed.conflicts, found, (conflict) => conflict)
  recordAll(observed.conflicts, unreadable, (path) => ({ path, reason: 'permission denied' }))
  return edits
}
