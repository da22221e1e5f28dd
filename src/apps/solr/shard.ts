/* The state of a Solr shard, and the types that its checks share. */

import type { Severity } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import type { TreeNode } from '../node.ts'
import type { SOLR_FINDINGS } from './findings.ts'
import type { LeaderRecord, StoredShard } from './formats.ts'
import type { Candidate, LiveNodes } from './layout.ts'

export const HEALTHS = ['GREEN', 'YELLOW', 'ORANGE', 'RED'] as const
export type Health = (typeof HEALTHS)[number]

export interface SolrReplica {
  readonly name: string
  readonly core: string | null
  readonly node: string
  /** @description NRT, TLOG or PULL. */
  readonly type: string
  /** @description As in CLUSTERSTATUS: `down` if the node is not live, and otherwise the recorded state. */
  readonly state: string
  readonly term: Count | null
  /** @description Whether it has the highest term and is not recovering. Null if it has no term. */
  readonly current: boolean | null
}

export interface SolrShard {
  readonly name: string
  /** @description Only an `active` shard serves requests. The parent of a split stays as `inactive`. */
  readonly state: string
  /** @description As in CLUSTERSTATUS, which relies on state.json. Null if the live nodes are unreadable. */
  readonly health: Health | null
  /** @description The replica in the ephemeral leader znode. */
  readonly leader: string | null
  readonly leaderSince: Date | null
  /** @description The replica that state.json marks as the leader, and to which clients send updates. */
  readonly recordedLeader: string | null
  /** @description The code of its warning or error. */
  readonly problem: string | null
  readonly replicas: readonly SolrReplica[]
}

/** The collection that a shard is in. */
export interface Scope {
  readonly name: string
  readonly path: string
  readonly directory: TreeNode | undefined
  readonly live: LiveNodes | null
  /** Whether the shard is being created or deleted. */
  isChanging(shard: StoredShard): boolean
  /** Whether replicas are being added, moved or deleted. */
  readonly isScaling: boolean
  /** Whether a request or a lock shows that an operation on the collection is in progress. */
  readonly isBusy: boolean
}

export interface Problem {
  readonly code: keyof typeof SOLR_FINDINGS
  readonly severity: Severity
  /** Appended to the name of the shard. */
  readonly text: string
  readonly remedy?: string | undefined
}

export interface Evidence {
  readonly shard: Omit<SolrShard, 'problem'>
  /** Undefined if there is no leader znode, and null if that is unknown. */
  readonly record: LeaderRecord | null | undefined
  /** Whether the leader znode is persistent instead of ephemeral. */
  readonly isPersistent: boolean
  /** Null if the election is unreadable. */
  readonly candidates: readonly Candidate[] | null
  /** The first candidate in the election that no live node owns. */
  readonly blocker: Candidate | undefined
  readonly live: ReadonlySet<string>
}
