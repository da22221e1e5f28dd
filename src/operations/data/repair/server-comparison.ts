/*
 * Compares a member's restored tree with that of one running server. The first pass reads each of the member's znodes
 * from the server. The second finds the znodes that only the server has, because their deletion may be a write that
 * the server lacks.
 */

import type { Acl } from '../../../change/znodes/model.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { nodeKind } from '../../../formats/snapshot/node.ts'
import type { ZnodeStat } from '../../../net/client/types.ts'
import { pipelined } from '../../../support/pipelined.ts'
import { childPath, parentPath } from '../../../support/znode-path.ts'
import { type HistoryComparison, historyTally } from '../../../tree/verdict/history.ts'
import type { ZnodeState } from '../../../tree/verdict/znode-state.ts'
import { deletionsOf } from '../deletions.ts'
import { aclFingerprint, isShared, valueFingerprint } from '../fingerprints.ts'
import type { MemberTree } from '../member-tree.ts'

type Stat = Omit<ZnodeStat, 'dataLength'>

export interface ServerZnode {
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
  const largerParents = await tallyOwnZnodes(tree, server, tally)
  const serverOnlyZnodes = await absentChildren(tree, largerParents, server)
  const { possible: possibleDeletions } = await deletionsOf(tree, serverOnlyZnodes, options)

  // Only an earlier gap explains a digest mismatch. Otherwise the member may have znodes that the servers never had.
  const mayHaveDiverged = restored?.mismatchZxid != null && restored.mismatchZxid <= znodes.completeZxid
  const result = tally.result(undefined, mayHaveDiverged)
  const alteredWrites = result.altered.map((path) => ({ path, zxid: znodes.get(path)!.mzxid }))
  return { ...result, lacking: [...result.lacking, ...alteredWrites, ...possibleDeletions] }
}

/**
 * Adds both versions of each of the member's znodes to the tally. Returns the parents that have more children on the
 * server than both sides share, because only those can have a child that the member lacks.
 */
async function tallyOwnZnodes(
  { znodes }: MemberTree,
  server: ServerTree,
  tally: ReturnType<typeof historyTally>,
): Promise<readonly string[]> {
  const sharedChildren = new Map<string, number>()
  const sharedCountOf = (parent: string): number => sharedChildren.get(parent) ?? 0
  const largerParents: string[] = []
  for await (const [path, znode] of pipelined(childrenFirst(znodes.paths()), server.read)) {
    const isMissing = znode === null
    const isDenied = znode === undefined
    tally.add(path, znodes.get(path), isMissing || isDenied ? znode : stateOf(path, znode))
    if (isMissing) continue

    if (!isDenied && znode.stat.numChildren > sharedCountOf(path)) largerParents.push(path)
    if (path !== '/' && hasZnode(znodes, path)) {
      const parent = parentPath(path)
      sharedChildren.set(parent, sharedCountOf(parent) + 1)
    }
  }
  return largerParents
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
  const serverOnlyPaths = paths.filter((path) => isShared(path) && !hasZnode(znodes, path))
  const absentZnodes = new Map<string, ZnodeState>()
  for await (const [path, stat] of pipelined(serverOnlyPaths, server.stat)) {
    if (stat != null && stat.czxid < znodes.zxid) absentZnodes.set(path, stateOf(path, { stat }))
  }
  return absentZnodes
}

function stateOf(path: string, { stat, data, acl }: ServerZnode): ZnodeState {
  const { czxid, ctime, mzxid, mtime, pzxid, version, aversion, ephemeralOwner } = stat
  const content = {
    value: data === undefined ? undefined : valueFingerprint(path, data),
    acl: acl === undefined ? undefined : aclFingerprint(acl),
  }
  const ephemeral = nodeKind(ephemeralOwner) === 'ephemeral'
  return { created: { zxid: czxid, timeMs: ctime }, mzxid, mtime, pzxid, version, aversion, ephemeral, ...content }
}
