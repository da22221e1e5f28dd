import type { ShownSnapshot, ShownTree } from '../../operations/snapshot/show.ts'
import { hex64 } from '../../support/bigint.ts'
import type { LazyDiskUsage, LazyUsage } from '../../znodes/disk-usage.ts'
import type { Listing, TreeBranch } from '../../znodes/listing.ts'
import type { TreeSource, Znode } from '../../znodes/source.ts'
import { jsonArray } from '../common/json-stream.ts'
import { timeText } from '../log/txn-json.ts'
import { nodeAclJson } from '../snapshot/json.ts'
import type {
  BranchJson,
  ListingJson,
  ShownJson,
  SnapshotFileJson,
  TreeStateJson,
  UsageJson,
  ZnodeJson,
} from './json-types.ts'

export type TreeState = Pick<TreeSource, 'zxid' | 'timeMs' | 'findings'>

/** Returns the fields that identify the state of the tree in a result. */
export function treeStateJson({ zxid, timeMs, findings }: TreeState): TreeStateJson {
  return { zxid, time: timeMs === null ? null : timeText(BigInt(timeMs)), findings }
}

/** Returns all fields of a znode except its value. */
export function znodeJson(
  { path, type, ttlMs, dataBytes, children, aclRef, stat }: Znode,
  { acls }: Pick<TreeSource, 'acls'>,
): ZnodeJson {
  return {
    path,
    type,
    ...(ttlMs === null ? {} : { ttlMs }),
    dataBytes,
    ...nodeAclJson(acls, aclRef),
    stat: {
      czxid: hex64(stat.czxid),
      mzxid: hex64(stat.mzxid),
      pzxid: hex64(stat.pzxid),
      ctime: timeText(stat.ctime),
      mtime: timeText(stat.mtime),
      version: stat.version,
      cversion: stat.cversion,
      aversion: stat.aversion,
      ephemeralOwner: hex64(stat.ephemeralOwner),
      dataLength: dataBytes ?? 0,
      numChildren: children,
    },
  }
}

/** The state of a tree, and the ACLs of its znodes. */
export type TreeContext = TreeState & Pick<TreeSource, 'acls'>

export function listingJson({ path, children }: Listing<Iterable<Znode>>, context: TreeContext): ListingJson {
  return { path, ...treeStateJson(context), children: jsonArray(children, (child) => znodeJson(child, context)) }
}

export function branchJson(branch: TreeBranch): BranchJson {
  const { path, nodes, dataBytes, children, omitted } = branch
  return { path, nodes, dataBytes, children: children.map(branchJson), omittedChildren: omitted.children }
}

/** The recursion is bounded by the depth limit, as in `branchJson`. */
function prefixJson({ path, nodes, dataBytes, children, omitted }: LazyUsage): BranchJson {
  return { path, nodes, dataBytes, children: jsonArray(children, prefixJson), omittedChildren: omitted.children }
}

export function usageJson({ usage, ...treeState }: TreeState & { readonly usage: LazyDiskUsage }): UsageJson {
  const { levels, largest, widest } = usage
  return { ...prefixJson(usage), levels, largest, widest, ...treeStateJson(treeState) }
}

/** Builds the document of `snapshot show --json`. */
export function shownJson(shown: ShownTree): ShownJson {
  const { source, zxid, nodes, kinds, sessions, dataBytes, digest, proof, acls, parents, findings } = shown
  const { time } = treeStateJson(shown)
  const snapshot = shown.snapshot && snapshotJson(shown.snapshot)
  return { source, zxid, time, nodes, kinds, sessions, dataBytes, digest, proof, snapshot, acls, parents, findings }
}

function snapshotJson({ file, fileBytes, compression, format, dbId }: ShownSnapshot): SnapshotFileJson {
  return { file, bytes: fileBytes ?? null, compression, format, dbId }
}
