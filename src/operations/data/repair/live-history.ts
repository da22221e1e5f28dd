/* Compares the writes in a member's files with the trees of running servers. */

import { isMasked } from '../../../change/znodes/acl.ts'
import type { Acl } from '../../../change/znodes/model.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { clientAddress } from '../../../ensemble/client-address.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { memberName } from '../../../ensemble/overview.ts'
import { type SessionAccess, sessionAccess } from '../../../ensemble/session.ts'
import { hasEmptyTree } from '../../../ensemble/stop/files.ts'
import { nodeKind } from '../../../formats/snapshot/node.ts'
import { withSession } from '../../../net/client/session.ts'
import type { Session, ZnodeStat } from '../../../net/client/types.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import { pipelined } from '../../../support/pipelined.ts'
import { childPath, parentPath } from '../../../support/znode-path.ts'
import { type HistoryComparison, historyTally, type MissingWrite } from '../../../tree/verdict/history.ts'
import type { ZnodeState } from '../../../tree/verdict/znode-state.ts'
import { checkMemberData } from '../../../znodes/members/gate.ts'
import { saveCommands, znodesText } from '../compare/exclusive.ts'
import { deletionsOf } from '../deletions.ts'
import { aclFingerprint, applicationPaths, isShared, type MemberTree, valueFingerprint } from '../member-tree.ts'

type Stat = Omit<ZnodeStat, 'dataLength'>

interface ServerZnode {
  readonly stat: Stat
  /** The value and the ACL are undefined if read access is denied. */
  readonly data?: Uint8Array | null | undefined
  readonly acl?: readonly Acl[] | undefined
}

export interface ServerTree {
  /** A zxid that the server has applied. */
  readonly zxid: bigint
  /** Null if the znode does not exist, and undefined if read access is denied. */
  stat(path: string): Promise<Stat | null | undefined>
  /** Like `stat`, but also reads the value and the ACL. */
  read(path: string): Promise<ServerZnode | null | undefined>
  /** Empty if the znode does not exist or read access is denied. */
  children(path: string): Promise<readonly string[]>
}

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
  const { answer, detail, differing } = await checkMemberData({
    target,
    members: servers,
    auth: access.auth,
    leaving: [],
    joiningOrPromoted: [],
    signal: work.signal,
  })
  const objections = new Map<ObservedMember, Objection>()
  for (const server of servers) {
    if (answer === 'no' && (differing.length === 0 || differing.includes(idOf(server)!))) {
      objections.set(server, { evidence: `the other members do not have the same data: ${detail}` })
      continue
    }
    const { lacking, isLinked } = await historyOnServer(tree, server, access, work)
    const paths = [...new Set(lacking.map(({ path }) => path))].sort()
    if (paths.length > 0) {
      const evidence = missingWritesText(server, paths, saveCommands(tree, paths, `saved-${myid}`).join('; '))
      objections.set(server, { evidence, lacking: tree.restored === null ? undefined : lacking })
    } else if (tree.restored === null && lastZxid > 0n && !isLinked) {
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
  const { lacking, differs, isLinked } = await historyOnServer(tree, leader, await accessWithoutPrompt(target), work)
  const isAhead = tree.znodes.zxid > (leader.answer?.zxid ?? tree.znodes.zxid)
  const isLeaderEmptied = !isLinked && hasEmptyTree(leader.answer)
  const isOther = differs || isAhead || isLeaderEmptied
  const own = new Set(lacking.length === 0 ? [] : applicationPaths(tree))
  const paths = [...new Set(lacking.map(({ path }) => path))].filter((path) => own.has(path)).sort()
  return isOther ? { conflicts: paths, tail: [] } : { conflicts: [], tail: paths }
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

function handleReadError(error: unknown): null | undefined {
  if (isCode(error, 'server.no-node')) return null
  if (isCode(error, 'server.no-auth')) return undefined
  throw error
}

async function readZnode(session: Session, path: string): Promise<ServerZnode | null | undefined> {
  const [value, access] = await Promise.all([
    session.read(path).catch(handleReadError),
    session.acl(path).catch(handleReadError),
  ])
  if (value === null) return null
  // Older releases return the stat of a znode even if read access to its value is denied.
  const stat = value?.stat ?? (await session.exists(path).catch(handleReadError))
  if (stat == null) return stat
  const isCurrent = access?.stat.czxid === stat.czxid && access.stat.aversion === stat.aversion
  return { stat, data: value?.data, acl: isCurrent && !isMasked(access.acl) ? access.acl : undefined }
}

/** A different value or ACL counts as a missing write, because the member's copy may be the only correct one. */
export async function compareWithServer(
  tree: MemberTree,
  server: ServerTree,
  options: ReadOptions,
): Promise<HistoryComparison> {
  const { znodes, restored } = tree
  const tally = historyTally({
    ownZxid: znodes.completeZxid,
    otherZxid: server.zxid,
    exactPzxid: restored?.hasDigests === true,
  })
  const paths = childrenFirst(znodes.paths())
  const sharedChildren = new Map<string, number>()
  const largerParents: string[] = []
  for await (const [path, znode] of pipelined(paths, server.read)) {
    tally.add(path, znodes.get(path), znode && stateOf(path, znode))
    if (znode === null) continue
    if (znode !== undefined && znode.stat.numChildren > (sharedChildren.get(path) ?? 0)) largerParents.push(path)
    if (path !== '/' && hasZnode(znodes, path)) {
      sharedChildren.set(parentPath(path), (sharedChildren.get(parentPath(path)) ?? 0) + 1)
    }
  }
  const { possible } = await deletionsOf(tree, await absentChildren(tree, largerParents, server), options)
  // Only an earlier gap explains a digest mismatch. Otherwise the member may have znodes that the servers never had.
  const result = tally.result(undefined, restored?.mismatchZxid != null && restored.mismatchZxid <= znodes.completeZxid)
  const altered = result.altered.map((path) => ({ path, zxid: znodes.get(path)!.mzxid }))
  return { ...result, lacking: [...result.lacking, ...altered, ...possible] }
}

/** Adds the ancestors. A child is read before its parent, so the parent's pzxid covers a deletion in between. */
function childrenFirst(paths: Iterable<string>): readonly string[] {
  const withAncestors = new Set([...paths, '/'])
  for (const path of withAncestors) {
    if (path !== '/') withAncestors.add(parentPath(path))
  }
  return [...withAncestors].sort((a, b) => b.length - a.length)
}

/** A change after damage does not imply that the znode exists: a server logs and ignores changes to missing znodes. */
const hasZnode = (znodes: MemberTree['znodes'], path: string): boolean => znodes.get(path)?.created != null

/** Finds the children of `parents` that the server has and the member lacks, although they predate its last zxid. */
async function absentChildren(
  { znodes }: MemberTree,
  parents: readonly string[],
  server: ServerTree,
): Promise<ReadonlyMap<string, ZnodeState>> {
  const paths: string[] = []
  for await (const [parent, names] of pipelined(parents, server.children)) {
    for (const name of names) paths.push(childPath(parent, name))
  }
  const unknown = paths.filter((path) => isShared(path) && !hasZnode(znodes, path))
  const absent = new Map<string, ZnodeState>()
  for await (const [path, stat] of pipelined(unknown, server.stat)) {
    if (stat != null && stat.czxid < znodes.zxid) absent.set(path, stateOf(path, { stat }))
  }
  return absent
}

function stateOf(path: string, { stat, data, acl }: ServerZnode): ZnodeState {
  const { czxid, ctime, mzxid, mtime, pzxid, version, aversion, ephemeralOwner } = stat
  const content = {
    value: data === undefined ? undefined : valueFingerprint(path, data),
    acl: acl && aclFingerprint(acl),
  }
  const ephemeral = nodeKind(ephemeralOwner) === 'ephemeral'
  return { created: { zxid: czxid, timeMs: ctime }, mzxid, mtime, pzxid, version, aversion, ephemeral, ...content }
}
