import { readJournal } from '../../change/ensemble/read-journal.ts'
import { type Access, denialText, locksOut } from '../../change/znodes/access.ts'
import { aclSummary, identityText, isMasked, PERM, sameAcl } from '../../change/znodes/acl.ts'
import { type AclEdit, editAcl } from '../../change/znodes/acl-edit.ts'
import { DELETED, RECREATED } from '../../change/znodes/conditions.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { earlierRuns } from '../../change/znodes/earlier.ts'
import { createEditList, type EditList } from '../../change/znodes/edit-list.ts'
import { type Acl, type Conflict, type FoundZnode, isFound, type LiveZnode } from '../../change/znodes/model.ts'
import { subjectOrderNotes } from '../../change/znodes/parse-acl.ts'
import { createPlanner } from '../../change/znodes/planner.ts'
import { readStats } from '../../change/znodes/read.ts'
import type { ZnodeJournal } from '../../change/znodes/records.ts'
import { record, recordAll } from '../../change/znodes/tally.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { warn } from '../../support/warn.ts'
import { noZnode } from '../../znodes/live/znode.ts'
import { walkSubtree } from '../../znodes/stream/live.ts'
import type { AclRequest } from './change/acl-input.ts'
import type { Notes } from './change/caveats.ts'
import { type ChangeOptions, openPlanContext, type PlanContext } from './change/plan-context.ts'
import { type PreparedZnodes, prepare } from './change/prepare.ts'

export interface SetAclOptions extends ChangeOptions {
  readonly path: string
  readonly request: AclRequest
  readonly recursive: boolean
}

const EMPTY = 'the ACL would be empty'

const isAclEdit = (request: AclRequest): request is AclEdit => 'add' in request

export async function planSetAcl(connection: Connection, options: SetAclOptions): Promise<PreparedZnodes> {
  const { path, request, recursive } = options
  const key = { ...request, recursive }
  const planning = await openPlanContext(connection, { kind: 'znode setacl', path, key }, options)
  const { access } = planning
  const isEdit = isAclEdit(request)
  // These entries are only validated and described. PERM.all stands in for perms that an edit copies znode by znode.
  const entries = isEdit ? request.add.map(({ scheme, id, perms = PERM.all }) => ({ perms, scheme, id })) : request.acl
  const summary = aclSummary(entries)

  const [root] = await readStats(connection, [path])
  if (root!.state === 'missing') throw noZnode(path)
  if (isFound(root!)) await checkServerAccepts(access, root, entries)

  // A whole ACL is checked for a lockout once. The result of an edit differs by znode, so `planAcls` checks it.
  const deniesCaller = !isEdit && !access.grants(entries, PERM.read | PERM.admin)
  if (deniesCaller && !options.accept.includes('lockout')) {
    return prepare(planning, { refused: lockoutRefusal(access, `the ACL ${summary}`) })
  }

  const unseenIdentities = new Set(isEdit ? request.remove.map(identityText) : [])
  const editLocksOut = await planAcls(planning, { request, recursive }, unseenIdentities)
  const mayLockOut = editLocksOut || deniesCaller
  for (const identity of unseenIdentities) warn(`no ACL that was read has the identity ${identity}.`)

  const assumesSha1 = options.digestAlgorithm === undefined && entries.some(({ scheme }) => scheme === 'digest')
  return prepare(planning, {
    refused: conflictRefusal(planning),
    ...(isEdit ? { base: { editsEntries: true } } : { detail: `: ${summary}` }),
    isHarmless: (conflict) => isHarmless(conflict, options),
    secondPass: isEdit && recursive ? (journalFile) => planSecondPass(planning, request, journalFile) : undefined,
    notes: [
      ...subjectOrderNotes(entries),
      ...scopeNotes(connection, root!, options),
      assumesSha1 && 'Passwords are hashed with SHA1. If the servers set another digestAlg, pass --digest-algorithm.',
      mayLockOut && 'The caller may be locked out. An undo then needs a user with ADMIN permission, or the superuser.',
    ],
  })
}

async function checkServerAccepts(access: Access, root: FoundZnode, entries: readonly Acl[]): Promise<void> {
  if (await access.acceptsAcl(root, entries)) return
  throw new ZkopsError('usage', `invalid ACL ${aclSummary(entries)}: the server rejects it`, {
    hint: 'Check that the servers have a provider for each scheme. The scheme auth needs a login, such as --auth-user.',
  })
}

/** Clients may delete descendants during the change. The second pass of an edit covers those that they recreate. */
function isHarmless(conflict: Conflict, { path, request }: SetAclOptions): boolean {
  if (conflict.path === path) return false
  return conflict.reason === DELETED || (isAclEdit(request) && conflict.reason === RECREATED)
}

function scopeNotes(connection: Connection, root: LiveZnode, { path, request, recursive }: SetAclOptions): Notes {
  if (!recursive) return [root.acl !== undefined && `The current ACL is ${aclSummary(root.acl)}.`]
  const isEdit = isAclEdit(request)
  return [
    !isEdit && 'Whole ACLs are replaced. To change one identity, pass --add, --remove or --replace.',
    isEdit && 'A second pass edits the znodes that clients create or change in the meantime.',
    connection.real(path) === '/' && `${connection.systemPath} is left out.`,
  ]
}

function conflictRefusal({ observed, access }: PlanContext): Refusal | undefined {
  const [conflict] = observed.conflicts.first
  if (conflict === undefined) return undefined
  const subject = `the new ACL of ${conflict.path}`
  if (conflict.reason !== EMPTY) return lockoutRefusal(access, subject)
  return refusal('empty-acl', `${subject} would be empty. Pass --add with another identity, or use --replace`)
}

function lockoutRefusal(access: Access, subject: string): Refusal {
  const caveat = access.identified ? '' : ' (servers before 3.7 do not report ip, SASL, TLS or superuser identities)'
  const why = `${subject} would lock out the caller: no entry is known to grant this session READ and ADMIN permission${caveat}. Add such an entry, or pass --accept lockout`
  return refusal('lockout', why)
}

/**
 * Returns whether the caller may be locked out. An empty ACL, or a lockout that is not accepted, is a conflict.
 * Each identity that occurs in an ACL is removed from `unseenIdentities`.
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: An asynchronous helper would add an await for every znode.
async function planAcls(
  planning: PlanContext,
  { request, recursive }: Pick<SetAclOptions, 'request' | 'recursive'>,
  unseenIdentities?: Set<string>,
): Promise<boolean> {
  const { connection, planner, access, earlier, data, accept } = planning
  const { conflicts, denied, unreadable } = planner.observed
  const names = namedIdentities(request, access)
  const znodes = recursive ? walkSubtree(connection, data.path) : await readStats(connection, [data.path])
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
    for (const entry of live.acl) unseenIdentities?.delete(identityText(entry))

    const acl = newAcl(live.acl, request)
    // A masked hash may or may not be the named one, so an ACL that seems unchanged proves nothing.
    const isNamedHashMasked = isMasked(live.acl.filter((entry) => names.has(identityText(entry))))
    const isLockout = isAclEdit(request) && locksOut(access, live.acl, acl)
    // In both cases, a missing ADMIN permission is the real obstacle, so it is reported first.
    if ((isNamedHashMasked || isLockout) && !(await access.allows('admin', path, live.acl))) {
      record(denied, { path, reason: denialText('admin', path, live.acl) })
    } else if (acl.length === 0) {
      record(conflicts, { path, reason: EMPTY })
    } else if (isLockout && !accept.includes('lockout')) {
      record(conflicts, { path, reason: 'the caller would be locked out' })
    } else {
      await planner.update(live, { acl })
    }
    mayLockOut ||= isLockout
  }
  return mayLockOut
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
async function planSecondPass(firstPass: PlanContext, edit: AclEdit, journalFile: string): Promise<EditList> {
  const { connection, access, observed } = firstPass
  const edits = createEditList()
  const planner = createPlanner(connection, access, edits, firstPass)
  const earlier = await earlierRuns((await readJournal(journalFile)) as ZnodeJournal, access, connection.signal)
  await planAcls({ ...firstPass, planner, earlier }, { request: edit, recursive: true })
  await planner.finish()
  const { conflicts, denied, unreadable } = planner.observed
  for (const problems of [conflicts, denied]) recordAll(observed.conflicts, problems, (conflict) => conflict)
  recordAll(observed.conflicts, unreadable, (path) => ({ path, reason: 'permission denied' }))
  return edits
}
