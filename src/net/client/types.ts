/* The interface that the built-in and the native client share. */
import type { MultiOp, MultiResult, ReadOp, ReadValue } from '../../formats/wire/multi.ts'
import type { LazyStat } from '../../formats/wire/multi-stat.ts'
import type { Acl, WatchEvent, ZnodeStat } from '../../formats/wire/records.ts'
import type { CreateMode, CreateOptions } from '../../formats/wire/requests.ts'
import type { ErrorCode, ZkopsError } from '../../support/errors.ts'
import type { TlsMaterial } from '../exchange.ts'
import type { Routes } from '../transport.ts'
import type { Address } from './resolve.ts'
import type { RouteLog } from './route-log.ts'

export type { Acl, CreateMode, CreateOptions, LazyStat, MultiOp, MultiResult, ReadOp, WatchEvent, ZnodeStat }

export type ClientName = 'builtin' | 'native'

export interface SessionOptions {
  /** `host:port,…[/chroot]`. If `tls` is set, these must be TLS ports. */
  readonly connect: string
  /** The timeout for connecting and for each operation. */
  readonly timeoutMs: number
  readonly sessionTimeoutMs?: number
  readonly tls?: TlsMaterial | null
  readonly routes: Routes | null
  /** Sent on every connection. A wrong password is detected only when an operation is denied. */
  readonly auth?: { readonly scheme: string; readonly credentials: string } | null
  /** Logs in on every connection. A failed login ends the session. */
  readonly sasl?: SaslMechanism | null
  /**
   * Marks a session that only reads. The built-in client then accepts a server in read-only mode if no other responds,
   * and replaces the session if it expires, which happens while output is blocked on a pager.
   */
  readonly readOnly?: boolean
  /** Default: the result of chooseClient, which prefers the built-in client. */
  readonly client?: ClientName
  /** The largest reply that the built-in client accepts, in bytes (default: ZKOPS_REPLY_LIMIT). */
  readonly replyLimit?: number
  readonly signal?: AbortSignal
  /** Given by a caller that handles the errors of operations itself. */
  readonly routeLog?: RouteLog
  /** Called when the connection is lost and when it is restored. */
  readonly onConnection?: (event: ConnectionEvent) => void
}

export type ConnectionEvent =
  | { readonly type: 'lost'; readonly message: string }
  /** `announced` is false if the loss was not reported, because a request caused it. */
  | {
      readonly type: 'restored'
      readonly server: string
      readonly readOnly: boolean
      readonly announced: boolean
      /** The servers had expired the session, so the client has opened another. */
      readonly hasExpired?: boolean
    }

export interface OpenSession {
  readonly session: Session
  /** Never throws. If the session cannot be closed, the server expires it after its timeout. */
  close(): Promise<void>
}

export interface AclRead {
  readonly acl: readonly Acl[]
  readonly stat: ZnodeStat
}

/** For the digest scheme, the user is the name without the hash. */
export interface Identity {
  readonly scheme: string
  readonly user: string
}

export type OnEvent = (event: WatchEvent) => void

/** The code of an error is usually `server.no-node` or `server.no-auth`. */
export type ReadResult = ReadValue | { readonly type: 'error'; readonly code: ErrorCode }

export interface ConfigRead {
  /** The server, group and weight lines, and the `version=` line. */
  readonly text: string
  readonly version: bigint
}

export interface ReconfigRequest {
  /** The `server.N` entries to add or change, or null. */
  readonly joining: string | null
  /** The ids to remove, or null. */
  readonly leaving: string | null
  /** The complete new membership. If null, `joining` and `leaving` apply. */
  readonly members: string | null
  /** The version of the configuration that the change is based on. The wildcard -1 is never used. */
  readonly version: bigint
}

/**
 * Paths are absolute, and `version` -1 matches any. Requests may be pipelined and are applied in order. Errors are
 * `server.<code name>` and `server.timeout`. A write that was sent but not answered throws `server.outcome-unknown`
 * and is never sent again. A throttled read is sent again, and may then follow later requests.
 * Watches survive reconnections; those passed to a read fire once.
 */
export interface Session {
  readonly id: bigint
  readonly client: ClientName
  /** The negotiated session timeout. */
  readonly timeoutMs: number
  /** Whether the current server is in read-only mode. */
  readonly readOnly: boolean
  /** Settles if the session ends without being closed by the caller. */
  readonly lost: Promise<ZkopsError>
  /** The highest zxid seen in a reply. The native client does not report it. */
  lastZxid?(): bigint
  /** The `host:port` of the current server. The native client does not report it. */
  server?(): string | undefined
  /** Returns the created path. Containers and TTLs throw `server.unimplemented` on 3.4. */
  create(path: string, data: Uint8Array | null, mode?: CreateMode, options?: CreateOptions): Promise<string>
  get(path: string): Promise<Buffer | null>
  read(path: string, onEvent?: OnEvent): Promise<{ readonly data: Buffer | null; readonly stat: ZnodeStat }>
  /** Returns null if the znode does not exist. */
  exists(path: string, onEvent?: OnEvent): Promise<ZnodeStat | null>
  children(path: string, onEvent?: OnEvent): Promise<{ readonly names: readonly string[]; readonly stat: ZnodeStat }>
  acl(path: string): Promise<AclRead>
  /** The identities of this connection. Throws `server.unimplemented` before 3.7. */
  whoAmI(): Promise<readonly Identity[]>
  set(path: string, data: Uint8Array | null, version?: number): Promise<ZnodeStat>
  setAcl(path: string, acl: readonly Acl[], version?: number): Promise<void>
  delete(path: string, version?: number): Promise<void>
  /**
   * Applies all operations or none. Throws a MultiError (errors.ts) that names the operation that failed. A server
   * drops the connection if the request exceeds its jute.maxbuffer, which is reported as `server.outcome-unknown`.
   */
  multi(ops: readonly MultiOp[]): Promise<readonly MultiResult[]>
  /** One result per operation. A refused or throttled batch is split. Before 3.6 single requests are sent. */
  multiRead(ops: readonly ReadOp[]): Promise<readonly ReadResult[]>
  /** Like multiRead with getData, for a caller that needs only the stats. The values are still transferred. */
  multiStat(paths: readonly string[]): Promise<readonly (LazyStat | ErrorCode)[]>
  /** False while the client is looking for another server. */
  isConnected(): boolean
  /** Subsequent reads see all transactions that were committed before this call. */
  sync(path: string): Promise<void>
  config(): Promise<ConfigRead>
  reconfig(request: ReconfigRequest): Promise<ConfigRead>
}

/** An authentication mechanism. The client starts a new exchange on every connection, before any other request. */
export interface SaslMechanism {
  /** For messages, such as `DIGEST-MD5`. */
  readonly name: string
  /** The user has not asked for this login, so a report that can do without it does not fail with it. */
  readonly isImplicit?: boolean | undefined
  /** `host` is the server name that the user specified, and `reached` is its address. An error ends the session. */
  start(host: string, reached?: Address): Promise<SaslExchange>
}

export interface SaslExchange {
  /** Whether the login has succeeded. It must be true once `step` has returned null. */
  readonly complete: boolean
  /**
   * Returns the next token to send, or null if there is none. The challenge is null for the first token, and if the
   * server replied without one. An error ends the session.
   */
  step(challenge: Buffer | null): Promise<Buffer | null>
}
