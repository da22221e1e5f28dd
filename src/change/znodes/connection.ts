/* The session of all znode commands. It survives elections and session expiry, and repeats reads that they interrupt. */

import { holdSession } from '../../ensemble/held-session.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import {
  type LiveContext,
  type LiveOptions,
  type LiveSession,
  prefixChroot,
  withLiveSession,
} from '../../ensemble/session.ts'
import { fourLetterCommand } from '../../net/admin/four-letter.ts'
import { isTransient } from '../../net/client/errors.ts'
import { parseEndpoints } from '../../net/client/resolve.ts'
import type { ConnectionEvent, OpenSession, Session, SessionOptions } from '../../net/client/types.ts'
import { isKeeperReply, KEEPER_ROOT } from '../../net/observe/keeper.ts'
import { clock } from '../../support/clock.ts'
import { isCode, nullOnFailure, ZkopsError } from '../../support/errors.ts'
import { untilAborted } from '../../support/on-abort.ts'
import { announce } from '../../support/warn.ts'
import { identityText } from './acl.ts'
import { SYSTEM_PATH } from './model.ts'

export interface Connection extends Omit<LiveSession, 'session'> {
  readonly login: SessionOptions
  /** The subtree that belongs to the servers: /zookeeper, or /keeper on ClickHouse Keeper. */
  readonly systemPath: string
  readonly signal: AbortSignal
  readonly chroot: string | null
  /** An internal error of the server on one znode is returned as the `fault` of that znode, and not thrown. */
  readonly keepsFaults?: boolean
  /** The current session, which `recover` may replace. */
  session(): Session
  /** Whether a server in read-only mode has served this connection. Only a `readOnly` context accepts one. */
  isStale(): boolean
  /** Waits until a server answers again and, unless it is read-only, has caught up with the leader. Throws `server.*` if none does. */
  recover(): Promise<void>
  /** Runs `request`, and retries it after a transient error. The request must have no side effects. */
  read<T>(request: (session: Session) => Promise<T>): Promise<T>
}

export interface ConnectionContext extends LiveContext {
  /** False skips the first sync, so the server may be slightly behind the leader, and `systemPath` is not checked. */
  readonly sync?: boolean
}

/** Recovery may take this many request timeouts: 30 seconds by default, which covers an election. */
export const RECOVERY_TIMEOUTS = 6
const RETRY_MS = 200
const READ_ATTEMPTS = 5

export function withChroot(connection: Connection, chroot: string | null): Connection {
  return { ...connection, chroot, real: (path) => prefixChroot(chroot, path) }
}

export interface SharedConnection {
  readonly connection: Connection
  close(): Promise<void>
}

/** The connection of a shell, with the options that opened it as JSON. */
let shared: { readonly options: string; readonly connection: Connection } | undefined

/** Until it is closed, `withConnection` uses this connection for the same options. Throws as `withLiveSession` does. */
export function shareConnection(options: LiveOptions, context: LiveContext): Promise<SharedConnection> {
  return new Promise((resolve, reject) => {
    const closed = withNewConnection(
      options,
      { ...context, readOnly: true },
      (connection) =>
        new Promise<void>((release) => {
          shared = { options: JSON.stringify(options), connection }
          const close = (): Promise<void> => {
            if (shared?.connection === connection) shared = undefined
            release()
            return closed
          }
          resolve({ connection, close })
        }),
    ).catch(reject)
  })
}

/** Throws the errors of `withLiveSession`. */
export async function withConnection<T>(
  options: LiveOptions | FoundTarget,
  context: ConnectionContext,
  work: (connection: Connection) => Promise<T>,
): Promise<T> {
  const { signal, readOnly = false, sync = true } = context
  const isShared = shared !== undefined && !('target' in options) && shared.options === JSON.stringify(options)
  if (!isShared) return withNewConnection(options, context, work)
  const { connection } = shared!
  if (sync) await untilAborted(connection.recover(), signal)
  if (connection.session().readOnly && !readOnly) return withNewConnection(options, context, work)
  const read: Connection['read'] = (request) => untilAborted(connection.read(request), signal)
  return work({ ...connection, signal, read, isStale: () => connection.session().readOnly })
}

function withNewConnection<T>(
  options: LiveOptions | FoundTarget,
  context: ConnectionContext,
  work: (connection: Connection) => Promise<T>,
): Promise<T> {
  const { signal, sync = true } = context
  let reconnectedReadOnly = false
  const onConnection = (event: ConnectionEvent): void => {
    reconnectedReadOnly ||= event.type === 'restored' && event.readOnly
  }
  return withLiveSession(options, { ...context, onConnection }, async (live, login) => {
    const recovering = new RecoveringSession(live, login, context)
    const session = (): Session => recovering.current
    const recover = (): Promise<void> => recovering.recover()
    const read: Connection['read'] = (request) => recovering.read(request)
    const isStale = (): boolean => reconnectedReadOnly || recovering.openedReadOnly
    try {
      if (sync) await recover()
      const { chroot } = live.target
      // Keeper is detected in advance, because a request that it does not support would end the session.
      const systemPath = sync && (await detectKeeper(read, login)) ? KEEPER_ROOT : SYSTEM_PATH
      return await work({ ...live, login, systemPath, signal, chroot, session, isStale, recover, read })
    } catch (error) {
      throw isCode(error, 'input.not-readable') ? await withIdentities(error, session()) : error
    } finally {
      await recovering.closeReplacement()
    }
  })
}

/** A session that is replaced with a new one once it is lost. */
class RecoveringSession {
  /** Whether any of the sessions was opened on a server in read-only mode. */
  openedReadOnly = false
  private readonly live: LiveSession
  private readonly login: SessionOptions
  private readonly context: LiveContext
  private readonly lost = new WeakSet<Session>()
  private replacement: OpenSession | undefined
  private recovery: Promise<void> | undefined
  /** Whether a server has answered. Until then, a timeout is final, as it is for connecting. */
  private answered = false

  constructor(live: LiveSession, login: SessionOptions, context: LiveContext) {
    this.live = live
    this.login = login
    this.context = context
    this.watch(live.session)
  }

  get current(): Session {
    return this.replacement?.session ?? this.live.session
  }

  /** Concurrent callers share one recovery. */
  recover(): Promise<void> {
    this.recovery ??= this.reconnect().finally(() => {
      this.recovery = undefined
    })
    return this.recovery
  }

  async read<R>(request: (session: Session) => Promise<R>): Promise<R> {
    let failedAt: number | undefined
    for (let attempt = 1; ; attempt++) {
      try {
        const result = await request(this.current)
        this.answered = true
        return result
      } catch (error) {
        if (!isTransient(error) || (!this.answered && error.code === 'server.timeout')) throw error
        failedAt ??= clock.now()
        await this.prepareRetry(error, attempt, failedAt)
      }
    }
  }

  /** The first session is closed by its owner. */
  async closeReplacement(): Promise<void> {
    await this.replacement?.close()
  }

  /** Throws `error` if the read has been failing for too long. */
  private async prepareRetry(error: ZkopsError, attempt: number, failedAt: number): Promise<void> {
    if (attempt >= READ_ATTEMPTS) {
      if (clock.now() - failedAt > this.live.target.timeoutMs) throw error
      await clock.sleep(RETRY_MS, this.context.signal)
    }
    // Prefer the first error, because its message includes the znode's path.
    await this.recover().catch((failure) => Promise.reject(isCode(failure, error.code) ? error : failure))
  }

  private async reconnect(): Promise<void> {
    const { signal, readOnly = false } = this.context
    const deadline = clock.now() + RECOVERY_TIMEOUTS * this.live.target.timeoutMs
    for (;;) {
      try {
        if (this.lost.has(this.current)) await this.replace()
        await this.current
          .sync('/')
          .catch((error) => (readOnly && isCode(error, 'server.not-read-only') ? undefined : Promise.reject(error)))
        this.answered = true
        return
      } catch (error) {
        if (!isTransient(error) || clock.now() >= deadline) throw error
        await clock.sleep(RETRY_MS, signal)
      }
    }
  }

  private async replace(): Promise<void> {
    await this.closeReplacement()
    this.replacement = await holdSession(this.login)
    this.watch(this.replacement.session)
    announce(`opened a new session with ${this.login.connect}`)
  }

  private watch(session: Session): void {
    this.openedReadOnly ||= session.readOnly
    void session.lost.then(() => this.lost.add(session))
  }
}

/** Adds the session's identities to the hint. Servers report them from 3.7 on. */
async function withIdentities(error: ZkopsError, session: Session): Promise<ZkopsError> {
  const identities = await session.whoAmI().catch(nullOnFailure)
  if (identities === null || identities.length === 0) return error
  const names = identities.map(({ scheme, user }) => identityText({ scheme, id: user }))
  const hint = `This session is ${names.join(' and ')}. ${error.hint ?? ''}`.trim()
  return new ZkopsError(error.code, error.message, { hint })
}

/** Whether the first server that answers srvr is a Keeper. Undefined if none answers. */
export async function srvrReportsKeeper({
  connect,
  tls,
  timeoutMs,
  routes,
}: SessionOptions): Promise<boolean | undefined> {
  const controller = new AbortController()
  const replies = parseEndpoints(connect).map(async ({ host, port }) => {
    const reply = await fourLetterCommand(host, port, 'srvr', { tls, timeoutMs, routes, signal: controller.signal })
    if (reply === '') throw new Error('no reply')
    return isKeeperReply(reply)
  })
  return Promise.any(replies)
    .catch(() => undefined)
    .finally(() => controller.abort())
}

/** A ZooKeeper server may hold a copy of /keeper, so if that znode exists, the server is queried to confirm. */
async function detectKeeper(read: Connection['read'], options: SessionOptions): Promise<boolean> {
  const exists = (path: string): Promise<boolean> =>
    read((session) => session.exists(path)).then(
      (stat) => stat !== null,
      (error) => (isCode(error, 'server.no-auth') ? true : Promise.reject(error)),
    )
  if (!(await exists(KEEPER_ROOT))) return false
  return (await srvrReportsKeeper(options)) ?? !(await exists(SYSTEM_PATH))
}
