/*
 * Decoded transactions. Strings remain bytes (Jute's ustring, always nullable), so that re-encoding a record gives
 * identical bytes. They are converted to text only for display.
 */

/** A ustring as stored. */
export type Text = Uint8Array | null

/** TxnHeader. The 64-bit values are signed, as stored. */
export interface TxnHeader {
  readonly session: bigint
  readonly cxid: number
  readonly zxid: bigint
  /** Milliseconds since 1970, from the leader's clock. */
  readonly timeMs: bigint
  /** Op code; see OP. */
  readonly type: number
}

/** data.ACL: perms READ 1, WRITE 2, CREATE 4, DELETE 8, ADMIN 16. */
export interface Acl {
  readonly perms: number
  readonly scheme: Text
  readonly id: Text
}

/** A null vector differs from an empty one. */
export type AclList = readonly Acl[] | null

export interface CreateTxn extends Pick<CreateContainerTxn, 'path' | 'data' | 'acl'> {
  readonly kind: 'create'
  readonly ephemeral: boolean
  /** The parent's cversion after this create. Null in the 3.3 format (CreateTxnV0). */
  readonly parentCversion: number | null
}

export interface CreateContainerTxn {
  readonly kind: 'createContainer'
  readonly path: Text
  readonly data: Uint8Array | null
  readonly acl: AclList
  readonly parentCversion: number
}

export interface CreateTtlTxn extends Omit<CreateContainerTxn, 'kind'> {
  readonly kind: 'createTTL'
  /** Milliseconds. */
  readonly ttlMs: bigint
}

export interface DeleteTxn {
  readonly kind: 'delete'
  readonly path: Text
}

export interface SetDataTxn {
  readonly kind: 'setData'
  readonly path: Text
  readonly data: Uint8Array | null
  /** The new version. */
  readonly version: number
}

export interface SetAclTxn {
  readonly kind: 'setACL'
  readonly path: Text
  readonly acl: AclList
  /** The new aversion. */
  readonly version: number
}

export interface CheckTxn {
  readonly kind: 'check'
  readonly path: Text
  /** The expected version plus one, as the server stores it. */
  readonly version: number
}

/** One operation of a multi. `type` is -1 for a failed operation. */
export interface SubTxn {
  readonly type: number
  /** The stored buffer, which may be null. */
  readonly data: Uint8Array | null
  /** `data` decoded by type, or `unknown` if that fails, as for a failed operation with its original body. */
  readonly body: TxnBody
}

export interface MultiTxn {
  readonly kind: 'multi'
  readonly ops: readonly SubTxn[] | null
}

export interface ErrorTxn {
  readonly kind: 'error'
  /** KeeperException code. */
  readonly code: number
}

export interface CreateSessionTxn {
  readonly kind: 'createSession'
  readonly timeoutMs: number
}

export interface CloseSessionTxn {
  readonly kind: 'closeSession'
  /** The deleted ephemeral znodes (3.6 and later). Null if the list is absent or null. */
  readonly paths: readonly Text[] | null
  /** Distinguishes a null list from an absent one. */
  readonly hasBody: boolean
}

export interface UnknownTxn {
  readonly kind: 'unknown'
  readonly bytes: Uint8Array
}

export type TxnBody =
  | CreateTxn
  | CreateContainerTxn
  | CreateTtlTxn
  | DeleteTxn
  | SetDataTxn
  | SetAclTxn
  | CheckTxn
  | MultiTxn
  | ErrorTxn
  | CreateSessionTxn
  | CloseSessionTxn
  | UnknownTxn

/** The digest of the whole tree after the transaction (3.6 and later). Its version is 2 in every release. */
export interface TxnDigest {
  readonly version: number
  readonly value: bigint
}

export interface Txn {
  readonly header: TxnHeader
  readonly body: TxnBody
  readonly digest: TxnDigest | null
  /** Extra bytes at the end. Readers ignore them, but an exact copy keeps them. */
  readonly trailing: Uint8Array
}
