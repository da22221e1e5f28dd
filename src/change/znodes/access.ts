/*
 * Determines the caller's permissions. An ACL entry that names a known identity is conclusive. Otherwise the server is
 * probed with a request that always fails after its permission check, which also covers superusers, skipACL and custom
 * providers.
 */

import { isTransient } from '../../net/client/errors.ts'
import type { MultiOp, Session } from '../../net/client/types.ts'
import { KEEPER_ROOT } from '../../net/observe/keeper.ts'
import { ignoreCodes, isKind } from '../../support/errors.ts'
import { childPath } from '../../support/znode-path.ts'
import { aclSummary, PERM } from './acl.ts'
import { aclDifference } from './acl-edit.ts'
import type { Connection } from './connection.ts'
import { srvrReportsKeeper } from './detect-keeper.ts'
import { knownAccess } from './known-access.ts'
import type { Acl, Content, FoundZnode } from './model.ts'

type Action = 'read' | 'write' | 'create' | 'delete' | 'admin'

export interface Access {
  /** Whether the server reported the caller's identities, which it does from 3.7 on. */
  readonly identified: boolean
  /** The known identities of the caller, without password hashes. */
  readonly names: readonly string[]
  /** An entry that grants the caller all permissions. Without a login, it has to be world:anyone. */
  readonly ownEntry: Acl
  /** Whether the ACL is known to grant all of `perms`. */
  grants(acl: readonly Acl[], perms: number): boolean
  /** Replaces `auth` entries with the caller's known identities, for comparison with a stored ACL. */
  expand(acl: readonly Acl[]): readonly Acl[]
  /** Whether the server allows the action on `path`. `acl` is that of the parent for `create` and `delete`. */
  allows(action: Action, path: string, acl: readonly Acl[]): Promise<boolean>
  /** Whether the caller may create and delete children of `path`, which has the ACL `acl`. */
  allowsChildren(path: string, acl: readonly Acl[]): Promise<boolean>
  /** Whether the server supports the znode type of `content`, which is to be created at `path`. */
  supports(path: string, content: Content): Promise<boolean>
  /** Whether the server accepts the entries of `acl`. */
  acceptsAcl(znode: FoundZnode, acl: readonly Acl[]): Promise<boolean>
}

/** A znode reaches this version only after four billion writes. */
const WRONG_VERSION = -2

/** Returns whether a request fails with none of the codes in `denialCodes`. The answer is cached under `key`. */
type Probe = (
  key: string,
  denialCodes: readonly string[],
  request: (session: Session) => Promise<unknown>,
) => Promise<boolean>

function cachedProbe(connection: Connection): Probe {
  const answers = new Map<string, boolean>()
  return async (key, denialCodes, request) => {
    const cachedAnswer = answers.get(key)
    if (cachedAnswer !== undefined) return cachedAnswer
    const code = await connection.read((session) => request(session).then(() => undefined, codeOf))
    // The result for a znode that was deleted in the meantime does not apply to others with the same ACL.
    const isInconclusive = code === 'server.no-node' && denialCodes.includes('server.no-auth')
    const isAllowed = code === undefined || !denialCodes.includes(code)
    if (!isInconclusive) answers.set(key, isAllowed)
    return isAllowed
  }
}

export async function accessOf(connection: Connection, digestAlgorithm?: string): Promise<Access> {
  const { login, real } = connection
  const knownKeeper = connection.systemPath === KEEPER_ROOT
  const reportedIdentities = knownKeeper
    ? undefined
    : await connection.read((session) => session.whoAmI()).catch(ignoreCodes('server.unimplemented'))
  // Keeper has no whoAmI. Neither has ZooKeeper before 3.7, so without a reply the product is still unknown.
  let isKeeper: boolean | undefined
  if (knownKeeper) isKeeper = true
  else if (reportedIdentities !== undefined) isKeeper = false

  const identityAccess = knownAccess(login, reportedIdentities, digestAlgorithm)
  const { grants } = identityAccess

  const probe = cachedProbe(connection)
  // The second create always fails, so the multi leaves nothing behind.
  const createTwice = (session: Session, path: string, options: object = {}) => {
    const op: MultiOp = { type: 'create', path: real(path), data: null, ...options }
    return session.multi([op, op])
  }
  const probes: Record<Action, (session: Session, path: string) => Promise<unknown>> = {
    read: (session, path) => session.get(real(path)),
    write: (session, path) => session.set(real(path), null, WRONG_VERSION),
    create: (session, path) => createTwice(session, path),
    delete: (session, path) => session.delete(real(path), WRONG_VERSION),
    admin: (session, path) =>
      session.setAcl(real(path), [{ perms: PERM.read, scheme: 'world', id: 'anyone' }], WRONG_VERSION),
  }

  return {
    ...identityAccess,
    allows: async (action, path, acl) =>
      grants(acl, PERM[action]) ||
      probe(`${action} ${JSON.stringify(acl)}`, ['server.no-auth'], (session) => probes[action](session, path)),
    allowsChildren: async (path, acl) =>
      grants(acl, PERM.create | PERM.delete) ||
      probe(`children ${JSON.stringify(acl)}`, ['server.no-auth'], (session) => {
        const child = real(childPath(path, 'zkops-probe'))
        return session.multi([
          { type: 'create', path: child, data: null },
          { type: 'delete', path: child, version: WRONG_VERSION },
        ])
      }),
    async supports(path, { type, ttlMs }) {
      if (type === 'persistent') return true
      // Old releases of ClickHouse Keeper have no /keeper.
      isKeeper ??= (await srvrReportsKeeper(login)) ?? false
      if (isKeeper) return false
      // Release 3.4 has no configuration znode, and drops the connection on a type that it does not know.
      const hasConfigZnode = await probe('3.5', ['server.no-node'], (session) => session.get('/zookeeper/config'))
      if (!hasConfigZnode) return false
      const denialCodes = ['server.unimplemented', 'server.bad-arguments']
      return type === 'container' || probe('ttl', denialCodes, (session) => createTwice(session, path, { ttlMs }))
    },
    acceptsAcl: async ({ path }, acl) =>
      acl.every(({ scheme }) => scheme === 'world' || scheme === 'digest') ||
      probe(`acl ${JSON.stringify(acl)}`, ['server.invalid-acl'], (session) =>
        session.setAcl(real(path), acl, WRONG_VERSION),
      ),
  }
}

/** Whether an identity loses READ or ADMIN permission, and the caller is not known to keep it. */
export function locksOut(access: Pick<Access, 'grants'>, before: readonly Acl[], after: readonly Acl[]): boolean {
  return aclDifference(before, after).some(({ perms }) => !access.grants(after, perms & (PERM.read | PERM.admin)))
}

export const denialText = (action: Action, path: string, acl: readonly Acl[]): string =>
  `no ${action.toUpperCase()} permission on ${path}, whose ACL is ${aclSummary(acl)}`

function codeOf(error: unknown): string {
  if (isTransient(error) || !isKind(error as unknown, 'server')) throw error
  return (error as { code: string }).code
}
