/* Reads a running server's tree through a client session, to compare it with a member's files. */

import { isMasked } from '../../../change/znodes/acl.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { clientAddress } from '../../../ensemble/client-address.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { type SessionAccess, sessionAccess } from '../../../ensemble/session.ts'
import { withSession } from '../../../net/client/session.ts'
import type { Session } from '../../../net/client/types.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import type { HistoryComparison } from '../../../tree/verdict/history.ts'
import type { MemberTree } from '../member-tree.ts'
import { compareWithServer, type ServerTree, type ServerZnode } from './server-comparison.ts'

/** The command has already prompted if it could (login.ts). Otherwise, znodes that need the login count as unreadable. */
export function accessWithoutPrompt(target: Target): Promise<SessionAccess> {
  const login = target.auth?.password.kind === 'prompt' ? { ...target, auth: null } : target
  return sessionAccess(login, () => Promise.resolve(''))
}

export function historyOnServer(
  tree: MemberTree,
  { address, answer }: ObservedMember,
  access: SessionAccess,
  work: ReadOptions,
): Promise<HistoryComparison> {
  const connect = clientAddress(address, access.tls !== null)
  if (connect === null) throw new ZkopsError('server.no-port', `the client port of ${address.host} is unknown`)
  return withSession({ ...access, connect, signal: work.signal }, async (session) => {
    await session.sync('/')
    const server: ServerTree = {
      zxid: answer?.zxid ?? 0n,
      stat: (path) => session.exists(path).catch(handleReadError),
      read: (path) => readZnode(session, path),
      children: async (path) => (await session.children(path).catch(handleReadError))?.names ?? [],
    }
    return compareWithServer(tree, server, work)
  })
}

/** Returns null for a missing znode and undefined for denied access, as `ServerTree` requires. */
function handleReadError(error: unknown): null | undefined {
  if (isCode(error, 'server.no-node')) return null
  if (isCode(error, 'server.no-auth')) return undefined
  throw error
}

async function readZnode(session: Session, path: string): Promise<ServerZnode | null | undefined> {
  const [dataReply, aclReply] = await Promise.all([
    session.read(path).catch(handleReadError),
    session.acl(path).catch(handleReadError),
  ])
  if (dataReply === null) return null
  // Older releases return the stat of a znode even if read access to its value is denied.
  const stat = dataReply?.stat ?? (await session.exists(path).catch(handleReadError))
  if (stat == null) return stat
  // The ACL comes from a separate request, so the znode may have been recreated or its ACL changed in between.
  const isAclCurrent = aclReply?.stat.czxid === stat.czxid && aclReply.stat.aversion === stat.aversion
  return { stat, data: dataReply?.data, acl: isAclCurrent && !isMasked(aclReply.acl) ? aclReply.acl : undefined }
}
