/* The session of all znode commands. It survives elections and session expiry, and repeats reads that they interrupt. */

import { isFirstUse, noteFirstUse } from '../../ensemble/inventory/first-scope.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { type LiveContext, type LiveSession, prefixChroot, withLiveSession } from '../../ensemble/session.ts'
import type { ConnectionEvent, Session, SessionOptions } from '../../net/client/types.ts'
import { KEEPER_ROOT } from '../../net/observe/keeper.ts'
import { type Membership, membershipOf } from '../../net/observe/membership.ts'
import { isCode, nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import { untilAborted } from '../../support/on-abort.ts'
import { identityText } from './acl.ts'
import { detectKeeper } from './detect-keeper.ts'
import { SYSTEM_PATH } from './model.ts'
import { RecoveringSession } from './recovering-session.ts'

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

export function withChroot(connection: Connection, chroot: string | null): Connection {
  return { ...connection, chroot, real: (path) => prefixChroot(chroot, path) }
}

export interface SharedConnection {
  readonly connection: Connection
  close(): Promise<void>
}

/** The connection that the commands of a shell share, with its target. */
let shell: { readonly found: FoundTarget; readonly connection: Connection } | undefined

/** Until it is closed, `withConnection` uses this connection for the same target. Throws as `withLiveSession` does. */
export function shareConnection(found: FoundTarget, context: LiveContext): Promise<SharedConnection> {
  // A connection lasts only as long as the work that uses it. The outer promise hands the connection to the caller.
  // The inner promise is that work: it stays pending until `close` is called.
  return new Promise((resolve, reject) => {
    const holdOpen = (connection: Connection): Promise<void> =>
      new Promise((release) => {
        shell = { found, connection }
        const close = (): Promise<void> => {
          if (shell?.connection === connection) shell = undefined
          release()
          return whenClosed
        }
        resolve({ connection, close })
      })
    const whenClosed = withNewConnection(found, { ...context, readOnly: true }, holdOpen).catch(reject)
  })
}

/** Throws the errors of `withLiveSession`. */
export async function withConnection<T>(
  found: FoundTarget,
  context: ConnectionContext,
  work: (connection: Connection) => Promise<T>,
): Promise<T> {
  const { signal, readOnly = false, sync = true } = context
  if (shell?.found !== found) return withNewConnection(found, context, work)
  const { connection } = shell

  if (sync) await untilAborted(connection.recover(), signal)
  const hasDroppedLogin = found.target.sasl !== undefined && connection.target.sasl === undefined
  const isOnlyForReads = connection.session().readOnly || hasDroppedLogin
  if (isOnlyForReads && !readOnly) return withNewConnection(found, context, work)
  const read: Connection['read'] = (request) => untilAborted(connection.read(request), signal)
  return work({ ...connection, signal, read, isStale: () => connection.session().readOnly })
}

function withNewConnection<T>(
  found: FoundTarget,
  context: ConnectionContext,
  work: (connection: Connection) => Promise<T>,
): Promise<T> {
  const { signal, sync = true } = context
  let reconnectedReadOnly = false
  const onConnection = (event: ConnectionEvent): void => {
    reconnectedReadOnly ||= event.type === 'restored' && event.readOnly
  }
  return withLiveSession(found, { ...context, onConnection }, async (live, login) => {
    const recovering = new RecoveringSession(live, login, context)
    const session = (): Session => recovering.current
    const recover = (): Promise<void> => recovering.recover()
    const read: Connection['read'] = (request) => recovering.read(request)
    const isStale = (): boolean => reconnectedReadOnly || recovering.openedReadOnly
    try {
      if (sync) await recover()
      if (isFirstUse(live.target)) await noteFirstUse(live.target, await liveMembership({ read }))
      const { chroot } = live.target
      // Keeper is detected in advance, because a request that it does not support would end the session.
      const isKeeper = sync && (await detectKeeper(read, login))
      const systemPath = isKeeper ? KEEPER_ROOT : SYSTEM_PATH
      return await work({ ...live, login, systemPath, signal, chroot, session, isStale, recover, read })
    } catch (error) {
      throw isCode(error, 'input.not-readable') ? await withIdentities(error, session()) : error
    } finally {
      await recovering.closeReplacement()
    }
  })
}

/** Null if the servers publish none, or the session may not read it. */
export async function liveMembership({ read }: Pick<Connection, 'read'>): Promise<Membership | null> {
  const config = await read((session) => session.config()).catch(nullUnlessFatal)
  return membershipOf(config?.text.split('\n') ?? [], 'config-znode')
}

/** Names the identities of a session that was denied access, in sentences that end with a space. */
export function sessionText(names: readonly string[]): string {
  if (names.length === 0) return ''
  const hasDigest = names.some((name) => name.startsWith('digest:'))
  const passwordAdvice = hasDigest ? 'Check the password: a digest login accepts a wrong one too. ' : ''
  return `This session is ${names.join(' and ')}. ${passwordAdvice}`
}

/** Adds the session's identities to the hint. Servers report them from 3.7 on. */
async function withIdentities(error: ZkopsError, session: Session): Promise<ZkopsError> {
  const identities = await session.whoAmI().catch(nullUnlessFatal)
  if (identities === null || identities.length === 0) return error
  const names = identities.map(({ scheme, user }) => identityText({ scheme, id: user }))
  const hint = `${sessionText(names)}${error.hint ?? ''}`.trim()
  return new ZkopsError(error.code, error.message, { hint })
}
