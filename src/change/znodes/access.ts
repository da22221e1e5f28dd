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
  /** Whether the server allows the action on `path`. For `create` and `delete`, pass the parent's ACL as `acl`. */
  allows(action: Action, path: string, acl: readonly Acl[]): Promise<boolean>
  /** Whether the caller may create and delete children of `path`, which has the ACL `acl`. */
  allowsChildren(path: string, acl: readonly Acl[]): Promise<boolean>
  /** Whether the server supports the znode type of `content`, which is to be created at `path`. */
  supports(path: string, content: Content): Promise<boolean>
  /** Whether the server accepts the entries of `acl`. */
  acceptsAcl(znode: FoundZnode, acl: readonly Acl[]): Promise<boolean>
}

/** Makes a probe fail its version check. A znode reaches this version only after four billion writes. */
const WRONG_VERSION = -2

/** Returns whether a request fails with none of the codes in `denialCodes`. The answer is cached under `key`. */
type Probe = (
  key: string,
  denialCodes: readonly string[],
  request: (session: Session) => Promise<unknown>,
) => Promise<boolean>

function createCachedProbe(connection: Connection): Probe {
  const answers = new Map<string, boolean>()
  return async (key, denialCodes, request) => {
    const cachedAnswer = answers.get(key)
    if (cachedAnswer !== undefined) return cachedAnswer
    // The code is undefined if the request has succeeded.
    const code = await connection.read((session) => request(session).then(() => undefined, serverCodeOrThrow))
    // The result for a znode that was deleted in the meantime does not apply to others with the same ACL.
    const isInconclusive = code === 'server.no-node' && denialCodes.includes('server.no-auth')
    const isAllowed = code === undefined || !denialCodes.includes(code)
    if (!isInconclusive) answers.set(key, isAllowed)
    return isAllowed
  }
}

export async function accessOf(connection: Connection, digestAlgorithm?: string): Promise<Access> {
  const { login, real: serverPath } = connection
  const hasKeeperRoot = connection.systemPath === KEEPER_ROOT
  const reportedIdentities = hasKeeperRoot
    ? undefined
    : await connection.read((session) => session.whoAmI()).catch(ignoreCodes('server.unimplemented'))
  // ClickHouse Keeper has no whoAmI, so a reply proves that the server is ZooKeeper. ZooKeeper before 3.7 lacks it too,
  // so without a reply `isKeeper` stays undefined until `supports` needs it.
  let isKeeper: boolean | undefined
  if (hasKeeperRoot) isKeeper = true
  else if (reportedIdentities !== undefined) isKeeper = false

  const identityAccess = knownAccess(login, reportedIdentities, digestAlgorithm)
  const { grants } = identityAccess

  const probe = createCachedProbe(connection)
  // The second create always fails, so the multi leaves nothing behind.
  const createTwice = (session: Session, path: string, options: object = {}) => {
    const op: MultiOp = { type: 'create', path: serverPath(path), data: null, ...options }
    return session.multi([op, op])
  }
  const probeRequests: Record<Action, (session: Session, path: string) => Promise<unknown>> = {
    read: (session, path) => session.get(serverPath(path)),
    write: (session, path) => session.set(serverPath(path), null, WRONG_VERSION),
    create: (session, path) => createTwice(session, path),
    delete: (session, path) => session.delete(serverPath(path), WRONG_VERSION),
    admin: (session, path) =>
      session.setAcl(serverPath(path), [{ perms: PERM.read, scheme: 'world', id: 'anyone' }], WRONG_VERSION),
  }

  return {
    ...identityAccess,
    allows: async (action, path, acl) =>
      grants(acl, PERM[action]) ||
      probe(`${action} ${JSON.stringify(acl)}`, ['server.no-auth'], (session) => probeRequests[action](session, path)),
    allowsChildren: async (path, acl) =>
      grants(acl, PERM.create | PERM.delete) ||
      probe(`children ${JSON.stringify(acl)}`, ['server.no-auth'], (session) => {
        const child = serverPath(childPath(path, 'zkops-probe'))
        return session.multi([
          { type: 'create', path: child, data: null },
          { type: 'delete', path: child, version: WRONG_VERSION },
        ])
      }),
    async supports(path, { type, ttlMs }) {
      if (type === 'persistent') return true
      // Old releases of ClickHouse Keeper have no /keeper znode, so they are recognized by their reply to srvr.
      isKeeper ??= (await srvrReportsKeeper(login)) ?? false
      if (isKeeper) return false
      // Release 3.4 drops the connection on a type that it does not know, so the type cannot be probed there. That
      // release is recognized by its lack of a configuration znode.
      const hasConfigZnode = await probe('3.5', ['server.no-node'], (session) => session.get('/zookeeper/config'))
      if (!hasConfigZnode) return false
      const denialCodes = ['server.unimplemented', 'server.bad-arguments']
      return type === 'container' || probe('ttl', denialCodes, (session) => createTwice(session, path, { ttlMs }))
    },
    acceptsAcl: async ({ path }, acl) =>
      acl.every(({ scheme }) => scheme === 'world' || scheme === 'digest') ||
      probe(`acl ${JSON.stringify(acl)}`, ['server.invalid-acl'], (session) =>
        session.setAcl(serverPath(path), acl, WRONG_VERSION),
      ),
  }
}

/** Whether an identity loses READ or ADMIN permission, and the caller is not known to keep it. */
export function locksOut(access: Pick<Access, 'grants'>, before: readonly Acl[], after: readonly Acl[]): boolean {
  return aclDifference(before, after).some(({ perms }) => !access.grants(after, perms & (PERM.read | PERM.admin)))
}

export const denialText = (action: Action, path: string, acl: readonly Acl[]): string =>
  `no ${action.toUpperCase()} permission on ${path}, whose ACL is ${aclSummary(acl)}`

function serverCodeOrThrow(error: unknown): string {
  if (isTransient(error) || !isKind(error as unknown, 'server')) throw error
  return (error as { code: string }).code
}
