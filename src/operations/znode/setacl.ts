/*
 * Plans "znode setacl". A request either replaces whole ACLs, or is an edit that adds and removes entries. A lockout
 * is a new ACL that is not known to grant the caller READ and ADMIN permission.
 */

import type { Access } from '../../change/znodes/access.ts'
import { aclSummary } from '../../change/znodes/acl.ts'
import { DELETED, RECREATED } from '../../change/znodes/conditions.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { findDenial } from '../../change/znodes/denial.ts'
import { type Acl, type Conflict, isFound, type LiveZnode } from '../../change/znodes/model.ts'
import { subjectOrderNotes } from '../../change/znodes/parse-acl.ts'
import { readStats } from '../../change/znodes/read.ts'
import { PERM } from '../../formats/txnlog/perms.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { warn } from '../../support/warn.ts'
import { noZnode } from '../../znodes/live/znode.ts'
import type { AclRequest } from './change/acl-input.ts'
import type { Notes } from './change/caveats.ts'
import { type ChangeOptions, openPlanContext, type PlanContext } from './change/plan-context.ts'
import { type PreparedZnodes, prepare } from './change/prepare.ts'
import { EMPTY_ACL, isAclEdit, planAcls, planSecondPass } from './setacl-walk.ts'

export interface SetAclOptions extends ChangeOptions {
  readonly path: string
  readonly request: AclRequest
  readonly recursive: boolean
}

export async function planSetAcl(connection: Connection, options: SetAclOptions): Promise<PreparedZnodes> {
  const { path, request, recursive } = options
  const key = { ...request, recursive }
  const planning = await openPlanContext(connection, { kind: 'znode setacl', path, key }, options)
  const { access } = planning
  const isEdit = isAclEdit(request)
  const entries = requestedEntries(request)
  const summary = aclSummary(entries)

  const root = (await readStats(connection, [path]))[0]!
  if (root.state === 'missing') throw noZnode(path)
  const isInvalid = isFound(root) && !(await access.acceptsAcl(root, entries))
  if (isInvalid) return prepare(planning, { refused: await denialOfInvalidAcl(planning, entries) })

  // A whole ACL is checked for a lockout once. The result of an edit differs by znode, so `planAcls` checks it.
  const deniesCaller = !isEdit && !access.grants(entries, PERM.read | PERM.admin)
  const isLockout = deniesCaller && !options.accept.includes('lockout')

  const walk = await planAcls(planning, { request, recursive })
  const mayLockOut = walk.mayLockOut || deniesCaller
  for (const identity of walk.unseenIdentities) warn(`no ACL that was read has the identity ${identity}.`)

  const assumesSha1 = options.digestAlgorithm === undefined && entries.some(({ scheme }) => scheme === 'digest')
  return prepare(planning, {
    refused: isLockout ? lockoutRefusal(access, `the ACL ${summary}`) : conflictRefusal(planning),
    ...(isEdit ? { base: { editsEntries: true } } : { detail: `: ${summary}` }),
    isHarmless: (conflict) => isHarmless(conflict, options),
    secondPass: isEdit && recursive ? (journalFile) => planSecondPass(planning, request, journalFile) : undefined,
    notes: [
      ...subjectOrderNotes(entries),
      ...scopeNotes(connection, root, options),
      assumesSha1 && 'Passwords are hashed with SHA1. If the servers set another digestAlg, pass --digest-algorithm.',
      mayLockOut && 'The caller may be locked out. An undo then needs a user with ADMIN permission, or the superuser.',
    ],
  })
}

/** The entries to validate and describe. PERM.all stands in for permissions that an edit copies znode by znode. */
function requestedEntries(request: AclRequest): readonly Acl[] {
  if (!isAclEdit(request)) return request.acl
  return request.add.map(({ scheme, id, perms = PERM.all }) => ({ perms, scheme, id }))
}

/** The server validates an ACL before it checks the permission. Throws `usage` if the caller has that permission. */
async function denialOfInvalidAcl(planning: PlanContext, entries: readonly Acl[]): Promise<Refusal> {
  const denial = await findDenial(planning, 'admin', planning.data.path)
  if (denial !== undefined) return denial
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
  if (conflict.reason !== EMPTY_ACL) return lockoutRefusal(access, subject)
  return refusal('empty-acl', `${subject} would be empty. Pass --add with another identity, or use --replace`)
}

function lockoutRefusal(access: Access, subject: string): Refusal {
  const caveat = access.identified ? '' : ' (servers before 3.7 do not report ip, SASL, TLS or superuser identities)'
  const why = `${subject} would lock out the caller: no entry is known to grant this session READ and ADMIN permission${caveat}. Add such an entry, or pass --accept lockout`
  return refusal('lockout', why)
}
