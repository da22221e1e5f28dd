/*
 * Determines the caller's permissions. An ACL entry that names a known identity is conclusive. Otherwise the server is
 * probed with a request that always fails after its permission check, which also covers superusers, skipACL and custom
 * providers.
 */

import { PERM } from '../../formats/txnlog/perms.ts'
import { KEEPER_ROOT } from '../../net/observe/keeper.ts'
import { ignoreCodes } from '../../support/errors.ts'
import { aclSummary } from './acl.ts'
import { aclDifference } from './acl-edit.ts'
import type { Connection } from './connection.ts'
import { srvrReportsKeeper } from './detect-keeper.ts'
import { knownAccess } from './known-access.ts'
import type { Acl, Content, FoundZnode } from './model.ts'
import { type Action, ServerProbes } from './server-probes.ts'

/** The ACL is undefined if the caller may not read it. */
type Guard = { readonly path: string; readonly acl?: readonly Acl[] | undefined }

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
  /** Why the action on `path` is denied, or undefined. `guard` is the existing znode whose ACL decides. */
  denial(action: Action, path: string, guard: Guard): Promise<string | undefined>
  /** Whether the caller may create and delete children of `path`, which has the ACL `acl`. */
  allowsChildren(path: string, acl: readonly Acl[]): Promise<boolean>
  /** Whether the server supports the znode type of `content`, which is to be created at `path`. */
  supports(path: string, content: Content): Promise<boolean>
  /** Whether the server accepts the entries of `acl`. */
  acceptsAcl(znode: FoundZnode, acl: readonly Acl[]): Promise<boolean>
}

export async function accessOf(connection: Connection, digestAlgorithm?: string): Promise<Access> {
  const { login } = connection
  const hasKeeperRoot = connection.systemPath === KEEPER_ROOT
  const reportedIdentities = hasKeeperRoot
    ? undefined
    : await connection.read((session) => session.whoAmI()).catch(ignoreCodes('server.unimplemented'))
  const identityAccess = knownAccess(login, reportedIdentities, digestAlgorithm)
  const { grants } = identityAccess
  const probes = new ServerProbes(connection)
  const isKeeper = createKeeperTest(connection, reportedIdentities !== undefined)

  const allows: Access['allows'] = async (action, path, acl) =>
    grants(acl, PERM[action]) || probes.allows(action, path, JSON.stringify(acl))

  return {
    ...identityAccess,
    allows,
    async denial(action, path, guard) {
      // An unreadable ACL may still grant the permission.
      const isAllowed = await (guard.acl ? allows(action, path, guard.acl) : probes.allows(action, path, guard.path))
      return isAllowed ? undefined : denialText(action, guard.path, guard.acl)
    },
    allowsChildren: async (path, acl) => grants(acl, PERM.create | PERM.delete) || probes.allowsChildren(path, acl),
    async supports(path, { type, ttlMs }) {
      if (type === 'persistent') return true
      if (await isKeeper()) return false
      // Release 3.4 drops the connection on a type that it does not know, so the type cannot be probed there. That
      // release is recognized by its lack of a configuration znode.
      if (!(await probes.hasConfigZnode())) return false
      return type === 'container' || probes.supportsTtl(path, ttlMs)
    },
    acceptsAcl: async ({ path }, acl) =>
      acl.every(({ scheme }) => scheme === 'world' || scheme === 'digest') || probes.acceptsAcl(path, acl),
  }
}

/** Returns a test for ClickHouse Keeper, which queries the server only if it has to, and remembers the answer. */
function createKeeperTest({ systemPath, login }: Connection, answersWhoAmI: boolean): () => Promise<boolean> {
  if (systemPath === KEEPER_ROOT) return async () => true
  // Keeper has no whoAmI. Neither has ZooKeeper before 3.7, so only a reply proves anything.
  if (answersWhoAmI) return async () => false

  let isKeeper: boolean | undefined
  return async () => {
    // Old releases of Keeper have no /keeper znode, so they are recognized by their reply to srvr.
    isKeeper ??= (await srvrReportsKeeper(login)) ?? false
    return isKeeper
  }
}

/** Whether an identity loses READ or ADMIN permission, and the caller is not known to keep it. */
export function locksOut(access: Pick<Access, 'grants'>, before: readonly Acl[], after: readonly Acl[]): boolean {
  return aclDifference(before, after).some(({ perms }) => !access.grants(after, perms & (PERM.read | PERM.admin)))
}

export const denialText = (action: Action, path: string, acl: Guard['acl']): string =>
  `no ${action.toUpperCase()} permission on ${path}, whose ACL ${acl ? `is ${aclSummary(acl)}` : 'may not be read'}`
