/* The JSON forms of znodes and subtrees, in files and on a live ensemble. */
import type { ShownSnapshot, ShownTree } from '../../operations/snapshot/show.ts'
import type { WatchReport } from '../../operations/znode/watch.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count, Hex64, Int, IsoTime } from '../../support/json-types.ts'
import type { DiskUsage } from '../../znodes/disk-usage.ts'
import type { DataJson, DataValue, OmittedDataJson } from '../log/json-types.ts'
import type { NodeAclJson, NodeType, StatJson } from '../snapshot/json.ts'

export interface TreeStateJson {
  /** @description The last transaction in the tree. */
  zxid: bigint | null
  /** @description Time of that transaction; for a snapshot without logs, the latest time in any znode. */
  time: IsoTime | null
  findings: readonly Finding[]
}

export interface ZnodeJson extends NodeAclJson {
  path: string
  type: NodeType
  ttlMs?: Count
  /** @description Null for null data. */
  dataBytes: Int | null
  stat: Omit<StatJson, 'cversion'> & {
    /** @description Number of changes to the children, as clients see it. */
    cversion: Int
    dataLength: Count
    numChildren: Count
  }
}

export interface ZnodeStatJson extends ZnodeJson, TreeStateJson {}

export interface ListingJson extends TreeStateJson {
  path: string
  children: ZnodeJson[]
}

export interface ValueJson extends TreeStateJson, Pick<DataJson, 'decoded' | 'redacted'> {
  path: string
  /** @description Null data is distinct from empty data. Also null if the value is redacted. */
  data: DataValue | null
}

/** @title branch */
export interface BranchJson {
  path: string
  nodes: Count
  dataBytes: Count
  children: BranchJson[]
  /** @description Number of children omitted by --limit or --top. */
  omittedChildren: Count
}

export interface TreeJson extends BranchJson, TreeStateJson {}

export interface UsageJson extends TreeJson, Pick<DiskUsage, 'levels' | 'largest' | 'widest'> {}

export interface SnapshotFileJson extends Pick<ShownSnapshot, 'file' | 'compression' | 'format' | 'dbId'> {
  /** @description Size on disk; null for a pipe. */
  bytes: Int | null
}

type ShownField = 'source' | 'nodes' | 'kinds' | 'sessions' | 'dataBytes' | 'digest' | 'proof' | 'acls' | 'parents'

export interface ShownJson extends TreeStateJson, Pick<ShownTree, ShownField> {
  /** @description Null if the logs start at the first transaction, so that no snapshot is needed. */
  snapshot: SnapshotFileJson | null
}

export interface WatchEventJson extends OmittedDataJson {
  at: IsoTime
  /** @description is: the initial state. */
  event: WatchReport['event']
  path: string
  exists: boolean
  /** @description The last change of the data. */
  zxid?: bigint
  version?: Int
  ephemeralOwner?: Hex64
  children?: Count
  /** @description Absent if the data may not be read. */
  data?: DataValue | null
  added?: readonly string[]
  removed?: readonly string[]
}
