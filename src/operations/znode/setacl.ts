import { aclSummary, isStoredAs, PERM } from '../../change/znodes/acl.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { type Acl, isFound, record, tally, tallyText } from '../../change/znodes/model.ts'
import { readStats } from '../../change/znodes/read.ts'
import { refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { noZnode } from '../../znodes/live/znode.ts'
import { walkSubtree } from '../../znodes/stream/live.ts'
import { type ChangeOptions, openPlanContext } from './change/plan-context.ts'
import { type PreparedZnodes, prepare } from './change/prepare.ts'

export interface SetAclOptions extends ChangeOptions {
  readonly path: string
  readonly acl: readonly Acl[]
  readonly recursive: boolean
}

const MAX_NAMED = 5

export async function planSetAcl(connection: Connection, options: SetAclOptions): Promise<PreparedZnodes> {
  const { path, acl, recursive } = options
  const planning = await openPlanContext(connection, { kind: 'znode setacl', path, key: { acl, recursive } }, options)
  const { planner, access, earlier } = planning
  const summary = aclSummary(acl)
  const [root] = await readStats(connection, [path])
  if (root!.state === 'missing') throw noZnode(path)
  if (isFound(root!) && !(await access.acceptsAcl(root, acl))) {
    throw new ZkopsError('usage', `invalid ACL ${summary}: the server rejects it`, {
      hint: 'Check that the servers have a provider for each scheme. The scheme auth needs a login, such as --auth-user.',
    })
  }
  const locksOut = !access.grants(acl, PERM.read | PERM.admin)
  if (locksOut && !options.accept.includes('lockout')) {
    const caveat = access.identified ? '' : ' (servers before 3.7 do not report ip, SASL, TLS or superuser identities)'
    const why = `the ACL ${summary} would lock out the caller: no entry is known to grant this session READ and ADMIN permission${caveat}. Add such an entry, or pass --accept lockout`
    return prepare(planning, { refused: refusal('lockout', why) })
  }
  const dropping = tally<string>()
  const dropped = new Set<string>()
  for await (const live of recursive ? walkSubtree(connection, path) : [root!]) {
    planning.tick()
    if (live.unreadable && !earlier.hasRestrictiveAcl(live.path)) record(planner.observed.unreadable, live.path)
    const lost = recursive ? (live.acl ?? []).filter((old) => !acl.some((entry) => isStoredAs([entry], [old]))) : []
    if (lost.length > 0) record(dropping, live.path)
    for (const entry of lost) if (dropped.size < MAX_NAMED) dropped.add(aclSummary([entry]))
    await (isFound(live) ? planner.update(live, { acl }) : planner.keep(live))
  }
  return prepare(planning, {
    detail: `: ${summary}`,
    notes: [
      !recursive && root!.acl !== undefined && `The current ACL is ${aclSummary(root!.acl)}.`,
      dropping.count > 0 &&
        `Whole ACLs are replaced, so ${tallyText(dropping)} will lose entries such as ${[...dropped].join(', ')}. To change only the znodes with one ACL, list them with "zkops znode find --acl", and set each.`,
      recursive && connection.real(path) === '/' && `${connection.systemPath} is left out.`,
      locksOut && 'The caller may be locked out. An undo then needs a user with ADMIN permission, or the superuser.',
    ],
  })
}
