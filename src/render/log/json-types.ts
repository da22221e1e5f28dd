/* The JSON forms of transactions, znode histories and sessions. */
import type { AuditInfo } from '../../datadir/history/audit.ts'
import type { Ephemeral } from '../../datadir/history/ephemerals.ts'
import type { HistoryEvent } from '../../datadir/history/log-history.ts'
import type { HistoryRange } from '../../datadir/history/read-history.ts'
import type { ProgramDecoded } from '../../datadir/read/decoder-program.ts'
import type { Decoded } from '../../formats/payload/types.ts'
import type { DataValue } from '../../support/data-value.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count, Hex64, Int, IsoTime } from '../../support/json-types.ts'

export type { DataValue }

/** @pattern ^c?d?r?w?a?$ */
type PermissionLetters = string

export type AclJson = { perms: PermissionLetters | Int; scheme: string | null; id: string | null }[] | null

export type OmittedDataJson = {
  /** @description Size of the data, if the data itself is omitted. Null for null data. */
  dataBytes?: Int | null
  /** @description The znode is known to hold a secret. Pass --show-secrets to print its data. */
  redacted?: true
}

export type DataJson = OmittedDataJson & {
  /** @description Null data is distinct from empty data. */
  data?: DataValue | null
  /** @description Present with --decode or --decode-with. Null for null data. */
  decoded?: Decoded | ProgramDecoded | null
}

type PathJson = { path: string | null }
type CreateJson = PathJson & DataJson & { acl: AclJson; ephemeral: boolean; parentCversion: Int | null }

/** @title operation */
export type TxnBodyJson =
  | ({ type: 'create' | 'create2' | 'createContainer' } & CreateJson)
  | ({ type: 'createTTL'; ttlMs: Int } & CreateJson)
  | ({ type: 'delete' | 'deleteContainer' } & PathJson)
  | ({ type: 'setData' | 'reconfig'; version: Int } & PathJson & DataJson)
  | ({ type: 'setACL'; acl: AclJson; version: Int } & PathJson)
  | ({ type: 'check'; version: Int } & PathJson)
  | ({ type: 'error'; code: Int | null; name: string | null; body?: string } & OmittedDataJson)
  | ({ type: 'unknown'; op: Int; data?: string } & OmittedDataJson)
  | { type: 'createSession'; timeoutMs: Int }
  | { type: 'closeSession'; paths: (string | null)[] | null }
  | { type: 'multi'; ops: TxnBodyJson[] | null }

export type ZxidTimeJson = { zxid: Hex64; time: IsoTime | null }
export type TxnHeaderJson = ZxidTimeJson & { session: Hex64; cxid: Int }
export type TxnDigestJson = { digest?: { version: Int; value: Hex64 } }
type PositionJson = { file: string; offset: Count }

export type TxnJson = PositionJson & { bytes: Count } & TxnHeaderJson & TxnBodyJson & TxnDigestJson

/** @description A field is absent if the logs do not record it. With --no-data, or if the value was not retained, dataBytes replaces data. */
export type StateJson = DataJson & { version?: Int; acl?: AclJson; aversion?: Int }

export type AuditJson = {
  /** @description Present with --audit. */
  user?: string | null
  /** @description Present with --audit. */
  ip?: string | null
  /** @description How user and ip were found. Present with --audit. */
  audit?: Pick<AuditInfo, 'match' | 'ambiguous'>
}

export type EventJson = ZxidTimeJson &
  PositionJson &
  AuditJson & {
    /** @description The session that made the change; 0x0 for the servers themselves. */
    session: Hex64
    cxid: Int
    /** @description Type of the transaction, or of the operation in a multi, as in log dump. */
    type: string
    inMulti: boolean
    path: string
    change: HistoryEvent['change']
    /** @description Why the znode was deleted; null for other changes. session-expired: the servers closed the session. */
    cause: NonNullable<HistoryEvent['cause']> | null
    /** @description The znode was deleted in a multi that also deleted its parent. */
    withParent?: true | undefined
    /** @description The znode was created again without a logged deletion: the logs have a gap, or a server start dropped the znode. */
    unrecordedEnd?: true | undefined
    /** @description Null if the znode was created before these logs. */
    kind: NonNullable<HistoryEvent['kind']> | null
    /** @description The session that owns an ephemeral znode. */
    owner: Hex64 | null
    ttlMs?: Int | undefined
    /** @description Data version after the change; for a deletion, the last known version. */
    version: Int | null
    /** @description Null if the znode did not exist. */
    before: StateJson | null
    /** @description Null if the znode does not exist. */
    after: StateJson | null
  }

export interface HistoryJson extends HistoryRange {
  path: string
  recursive: boolean
  /** @description Each event is one line of --format jsonl. */
  events: EventJson[]
  /** @description Number of events beyond --limit. */
  eventsOmitted: Count
  findings: Finding[]
}

/** @description closed: by the client. expired: by the servers, or terminated through JMX, which is logged identically. */
type SessionEndJson = 'closed' | 'expired'

export interface EphemeralJson {
  path: string
  /** @description Null if the znode was created before these logs. */
  created: ZxidTimeJson | null
  /** @description Null if the znode still exists at the end of these logs. */
  removed: (ZxidTimeJson & { cause: NonNullable<Ephemeral['removed']>['cause']; session: Hex64 }) | null
}

export interface SessionSummaryJson extends HistoryRange {
  session: Hex64
  /** @description Null if the session was created before these logs. */
  created: (ZxidTimeJson & PositionJson & { timeoutMs: Int }) | null
  /** @description Null if the session does not end in these logs. */
  ended: (ZxidTimeJson & PositionJson & { cxid: Int; how: SessionEndJson }) | null
  txns: Count
  byType: readonly { type: string; count: Count }[]
  /** @description Failed requests, including multis. */
  errors: Count
  first: ZxidTimeJson | null
  last: ZxidTimeJson | null
  ephemerals: EphemeralJson[]
  ephemeralsOmitted: Count
  /** @description Number of records beyond --limit. */
  recordsOmitted: Count
}

export interface SessionJson extends SessionSummaryJson {
  /** @description Transactions, as in log dump. */
  records: TxnJson[]
  findings: Finding[]
}

export interface ListedSessionJson {
  session: Hex64
  /** @description Null if the session was created before the range that was read. */
  created: (ZxidTimeJson & { timeoutMs: Int }) | null
  /** @description Null if the session does not end in the range that was read. */
  ended: (ZxidTimeJson & { how: SessionEndJson }) | null
  txns: Count
  errors: Count
  /** @description Number of ephemeral znodes that the session created. */
  ephemerals: Count
  first: ZxidTimeJson
  last: ZxidTimeJson
}

export interface SessionListJson extends HistoryRange {
  /** @description Each session is one line of --format jsonl. */
  sessions: ListedSessionJson[]
  sessionsOmitted: Count
  findings: readonly Finding[]
}
