/* Compares the writes in a member's files with the trees of running servers. */

import { isMasked } from '../../../change/znodes/acl.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { clientAddress } from '../../../ensemble/client-address.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { memberName } from '../../../ensemble/overview.ts'
import { type SessionAccess, sessionAccess } from '../../../ensemble/session.ts'
import { hasEmptyTree } from '../../../ensemble/stop/files.ts'
import { withSession } from '../../../net/client/session.ts'
import type { Session } from '../../../net/client/types.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import type { HistoryComparison, MissingWrite } from '../../../tree/verdict/history.ts'
import { checkMemberData } from '../../../znodes/members/gate.ts'
import { saveCommands, znodesText } from '../compare/exclusive.ts'
import { applicationPaths, type MemberTree } from '../member-tree.ts'
import { compareWithServer, type ServerTree, type ServerZnode } from './server-comparison.ts'

export interface Objection {
  readonly evidence: string
  /** Set if the server is verified to have every write except these. */
  readonly lacking?: readonly MissingWrite[] | undefined
}

/** Returns a reason for each server that is not known to have the member's writes. Throws `server.*`, `input.*`. */
export async function objectionsTo(
  servers: readonly ObservedMember[],
  tree: MemberTree,
  myid: number,
  lastZxid: bigint,
  target: Target,
  work: ReadOptions,
): Promise<ReadonlyMap<ObservedMember, Objection>> {
  const access = await accessWithoutPrompt(target)
  const {
    answer,
    detail,
    differing: differingIds,
  } = await checkMemberData({
    target,
    members: servers,
    auth: access.auth,
    leaving: [],
    joiningOrPromoted: [],
    signal: work.signal,
  })

  // Without a loadable snapshot, only the writes in the logs are known, so a list of missing ones is incomplete.
  const hasOnlyLogs = tree.restored === null
  const objections = new Map<ObservedMember, Objection>()
  for (const server of servers) {
    // If the servers differ and the check cannot say which of them is wrong, none is trusted.
    const mayDiffer = answer === 'no' && (differingIds.length === 0 || differingIds.includes(idOf(server)!))
    if (mayDiffer) {
      objections.set(server, { evidence: `the other members do not have the same data: ${detail}` })
      continue
    }
    const { lacking: missingWrites, isLinked } = await historyOnServer(tree, server, access, work)
    const paths = [...new Set(missingWrites.map(({ path }) => path))].sort()
    if (paths.length > 0) {
      const evidence = missingWritesText(server, paths, saveCommands(tree, paths, `saved-${myid}`).join('; '))
      objections.set(server, { evidence, lacking: hasOnlyLogs ? undefined : missingWrites })
    } else if (hasOnlyLogs && lastZxid > 0n && !isLinked) {
      // Nothing is missing, but no znode links the two histories either, so the comparison proves nothing.
      const evidence = `no snapshot of this member can be loaded, and ${memberName(server)} has no znode that its logs write`
      objections.set(server, { evidence })
    }
  }
  return objections
}

function missingWritesText(server: ObservedMember, paths: readonly string[], commands: string): string {
  const next = commands === '' ? 'This member lacks them, and may have deleted them' : `To save them, run "${commands}"`
  return `${memberName(server)} is not proven to have the writes of this member in ${znodesText(paths)}. The logs may settle this: run zkops data compare on this directory and copies of the other members' directories. ${next}`
}

/** The command has already prompted if it could (login.ts). Otherwise, znodes that need the login count as unreadable. */
function accessWithoutPrompt(target: Target): Promise<SessionAccess> {
  const login = target.auth?.password.kind === 'prompt' ? { ...target, auth: null } : target
  return sessionAccess(login, () => Promise.resolve(''))
}

/** The znodes with writes of a member that were not found on the leader. */
export interface OwnWrites {
  /** These are from another history. */
  readonly conflicts: readonly string[]
  /** These are from the end of the member's last epoch, which may never have been committed. */
  readonly tail: readonly string[]
}

/** Throws `server.*`. */
export async function writesNotOn(
  leader: ObservedMember,
  tree: MemberTree,
  target: Target,
  work: ReadOptions,
): Promise<OwnWrites> {
  const {
    lacking: missingWrites,
    differs,
    isLinked,
  } = await historyOnServer(tree, leader, await accessWithoutPrompt(target), work)
  const isAhead = tree.znodes.zxid > (leader.answer?.zxid ?? tree.znodes.zxid)
  const isLeaderEmptied = !isLinked && hasEmptyTree(leader.answer)
  const isOtherHistory = differs || isAhead || isLeaderEmptied
  const applicationZnodes = new Set(missingWrites.length === 0 ? [] : applicationPaths(tree))
  const paths = [...new Set(missingWrites.map(({ path }) => path))].filter((path) => applicationZnodes.has(path)).sort()
  return isOtherHistory ? { conflicts: paths, tail: [] } : { conflicts: [], tail: paths }
}

function historyOnServer(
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
