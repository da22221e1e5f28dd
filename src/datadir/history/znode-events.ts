/* Describes a change to a znode, with the state before and after it. */

import type { NodeKind } from '../../formats/snapshot/node.ts'
import type { AclList, TxnHeader } from '../../formats/txnlog/types.ts'

/**
 * Why a znode was deleted. session-closed: the client closed the owning session. session-expired: the servers closed
 * it, usually on expiry (the record gives no reason). multi: deleted inside a multi.
 */
export type Cause =
  'explicit' | 'multi' | 'session-closed' | 'session-expired' | 'container' | 'ttl' | 'container-or-ttl'

/** An undefined field is not known from the logs. */
export interface ZnodeState {
  readonly data?: Uint8Array | null | undefined
  /** Null for null data. The size may be known even if the data itself is not kept. */
  readonly dataBytes?: number | null | undefined
  readonly version?: number | undefined
  readonly acl?: AclList | undefined
  readonly aversion?: number | undefined
}

export interface ZnodeEvent extends TxnHeader {
  /** The session that made the change; 0 for the servers' own cleanup. */
  readonly session: bigint
  readonly file: string
  readonly offset: number
  /** Op code of the record, or of the operation inside a multi. */
  readonly type: number
  readonly inMulti: boolean
  readonly path: string
  readonly change: 'created' | 'data' | 'acl' | 'deleted'
  /** Set for a deletion. */
  readonly cause?: Cause | undefined
  /** Deleted by a multi that deleted the parent, too. */
  readonly withParent?: boolean | undefined
  /**
   * The znode was created although these logs show it as existing, so it was removed without a record: in a gap in the
   * logs, by a start without extendedTypesEnabled (TTL znodes), or by a start that cleaned up its dead session.
   */
  readonly unrecordedEnd?: boolean | undefined
  /** Undefined if the znode was created before these logs. */
  readonly kind?: NodeKind | undefined
  /** The session that owns an ephemeral. */
  readonly owner?: bigint | undefined
  readonly ttlMs?: bigint | undefined
  /** The data version after the change, or the last known one for a deletion. */
  readonly version?: number | undefined
  /** Null if the znode did not exist. */
  readonly before: ZnodeState | null
  /** Null if the znode was deleted. */
  readonly after: ZnodeState | null
}

/** See sessionEnd. */
export type SessionEnd = 'session-closed' | 'session-expired'

/**
 * Determines from a closeSession record how the session ended. A client's close request has a cxid, like all of its
 * requests. The server's own request has cxid 0, and is issued when the session expires or when the connection is
 * terminated over JMX.
 * Source: ZooKeeperServer.close, in all releases from 3.4 to 3.9.
 */
export function sessionEnd(cxid: number): SessionEnd {
  return cxid === 0 ? 'session-expired' : 'session-closed'
}
