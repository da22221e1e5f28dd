import { readJournal } from '../../change/ensemble/journal.ts'
import { type Access, locksOut } from '../../change/znodes/access.ts'
import { type AclPattern, aclSummary, identityText, isMasked, PERM } from '../../change/znodes/acl.ts'
import { type AclEdit, editAcl } from '../../change/znodes/acl-edit.ts'
import { DELETED, RECREATED } from '../../change/znodes/conditions.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { earlierRuns } from '../../change/znodes/earlier.ts'
import { createEditList, type EditList } from '../../change/znodes/edits.ts'
import { isFound, record, recordAll, type Tally, tally, tallyText } from '../../change/znodes/model.ts'
import { createPlanner } from '../../change/znodes/planner.ts'
import { readStats } from '../../change/znodes/read.ts'
import type { ZnodeJournal } from '../../change/znodes/records.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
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

interface Risks {
  readonly emptied: Tally<string>
  readonly lockedOut: Tally<string>
}

export async function planSetAcl(connection: Connection, options: SetAclOptions): Promise<PreparedZnodes> {
  const { path, recursive } = options
  const key = { ...options.request, recursive }
  const planning = await openPlanContext(connection, { kind: 'znode setacl', path, key }, options)
  const { access } = planning
  const request = 'acl' in options.request ? options.request : expandAuth(options.request, access)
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
  let refused = deniesCaller ? lockoutRefusal(planning, `the ACL ${summary}`) : undefined
  if (refused !== undefined) return prepare(planning, { refused })
  const { emptied, lockedOut } = await planAcls(planning, request, recursive)
  if (emptied.count > 0) {
    const why = `the ACL of ${tallyText(emptied)} would be empty. Pass --add with another identity, or use --replace`
    refused = refusal('empty-acl', why)
  } else if (lockedOut.count > 0) refused = lockoutRefusal(planning, `the new ACL of ${tallyText(lockedOut)}`)
  return prepare(planning, {
    refused,
    ...(isEdit ? { base: { editsEntries: true } } : { detail: `: ${summary}` }),
    isHarmless: (conflict) =>
      conflict.path !== path && (conflict.reason === DELETED || (isEdit && conflict.reason === RECREATED)),
    secondPass: isEdit && recursive ? (journalFile) => planSecondPass(planning, request, journalFile) : undefined,
    notes: [
      !recursive && root!.acl !== undefined && `The current ACL is ${aclSummary(root!.acl)}.`,
      recursive && !isEdit && 'Whole ACLs are replaced. To change one identity, pass --add, --remove or --replace.',
      recursive && isEdit && 'A second pass edits the znodes that clients create or change in the meantime.',
      recursive && connection.real(path) === '/' && `${connection.systemPath} is left out.`,
      options.digestAlgorithm === undefined &&
        isEdit &&
        entries.some(({ scheme }) => scheme === 'digest') &&
        'Passwords are hashed with SHA1. If the servers set another digestAlg, pass --digest-algorithm.',
      (deniesCaller || lockedOut.count > 0) &&
        'The caller may be locked out. An undo then needs a user with ADMIN permission, or the superuser.',
    ],
  })
}

function lockoutRefusal({ access, accept }: PlanContext, subject: string): Refusal | undefined {
  const caveat = access.identified ? '' : ' (servers before 3.7 do not report ip, SASL, TLS or superuser identities)'
  const why = `${subject} would lock out the caller: no entry is known to grant this session READ and ADMIN permission${caveat}. Add such an entry, or pass --accept lockout`
  return accept.includes('lockout') ? undefined : refusal('lockout', why)
}

/** An edit is compared with stored ACLs, which never have the scheme `auth`. */
function expandAuth({ add, remove }: AclEdit, access: Access): AclEdit {
  const expand = <Entry extends AclPattern>(entries: readonly Entry[]): readonly Entry[] => {
    if (access.expand(entries).every(({ scheme }) => scheme !== 'auth')) return access.expand(entries)
    throw new ZkopsError('usage', 'cannot resolve the scheme auth: this session has no known login. Name the identity')
  }
  return {
    remove: expand(remove),
    add: expand(add).flatMap((one) => (one.like ? expand([one.like]).map((like) => ({ ...one, like })) : one)),
  }
}

async function planAcls(planning: PlanContext, request: AclRequest, recursive: boolean): Promise<Risks> {
  const { connection, planner, access, earlier, data } = planning
  const risks: Risks = { emptied: tally(), lockedOut: tally() }
  const acceptsLockout = planning.accept.includes('lockout')
  const named = 'acl' in request ? request.acl : [...request.remove, ...request.add.map((one) => one.like ?? one)]
  const names = new Set(access.expand(named).map(identityText))
  for await (const live of recursive ? walkSubtree(connection, data.path) : await readStats(connection, [data.path])) {
    planning.tick()
    const { path } = live
    if (live.unreadable && !earlier.hasRestrictiveAcl(path)) record(planner.observed.unreadable, path)
    // The hashes are masked where an earlier write of this change has locked the caller out.
    if (!isFound(live) || (isMasked(live.acl) && earlier.hasRestrictiveAcl(path, PERM.admin))) {
      await planner.keep(live)
      continue
    }
    const acl = 'acl' in request ? request.acl : editAcl(live.acl, request)
    // A masked hash may or may not be the named one, so an ACL that seems unchanged proves nothing.
    const isUnknown = isMasked(live.acl.filter((entry) => names.has(identityText(entry))))
    const isLockout = 'add' in request && locksOut(access, live.acl, acl)
    if ((isUnknown || isLockout) && !(await access.allows('admin', path, live.acl))) {
      record(planner.observed.denied, { path, reason: `no ADMIN permission on ${path}` })
    } else if (acl.length === 0) record(risks.emptied, path)
    else {
      if (isLockout) record(risks.lockedOut, path)
      if (!isLockout || acceptsLockout) await planner.update(live, { acl })
    }
  }
  return risks
}

/** Plans the edit again after its writes. What would have refused the plan is now a conflict. */
async function planSecondPass(first: PlanContext, edit: AclEdit, journalFile: string): Promise<EditList> {
  const { connection, access, accept, observed } = first
  const edits = createEditList()
  const planner = createPlanner(connection, access, edits, first)
  const earlier = await earlierRuns((await readJournal(journalFile)) as ZnodeJournal, access, connection.signal)
  const { emptied, lockedOut } = await planAcls({ ...first, planner, earlier }, edit, true)
  await planner.finish()
  const { unreadable, denied } = planner.observed
  recordAll(observed.conflicts, denied, (conflict) => conflict)
  recordAll(observed.conflicts, unreadable, (path) => ({ path, reason: 'permission denied' }))
  recordAll(observed.conflicts, emptied, (path) => ({ path, reason: 'the ACL would be empty' }))
  if (!accept.includes('lockout'))
    recordAll(observed.conflicts, lockedOut, (path) => ({ path, reason: 'the caller would be locked out' }))
  return edits
}
