/*
 * Opens sessions during a membership change, with the members' known addresses, the credentials and the timeouts. The
 * access probes find out whether reconfig is enabled and the session may use it. Servers report neither reconfigEnabled
 * nor skipACL, and before 3.7 not the superuser either. Each probe sends a request with a version that cannot match. It
 * changes nothing, and the error shows which check rejected it.
 */

import { type Access, accessOf } from '../../ensemble/access.ts'
import { answeringAddresses, clientAddress } from '../../ensemble/client-address.ts'
import type { SecretPrompt } from '../../ensemble/inventory/password.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { authOf } from '../../ensemble/session.ts'
import { CONFIG } from '../../net/client/config.ts'
import { type Session, withSession } from '../../net/client/session.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { isCode, isKind, ZkopsError } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'

export interface Sessions {
  /** The connection settings for querying members. */
  readonly access: Access
  /** Whether sessions have an identity: a password, a SASL login or a client certificate. */
  readonly hasLogin: boolean
  /** `user:password`, or the scheme's equivalent; null without credentials. */
  readonly credentials: string | null
  /** Uses any member that accepts a session. Throws the errors of `withSession`. */
  with<T>(work: (session: Session) => Promise<T>, timeoutMs?: number): Promise<T>
  /**
   * Like `with`, but tries the other members if one denies access. Each member has its own superuser setting, and one
   * that joined without superDigest has no superuser.
   */
  withAuthorizedMember<T>(work: (session: Session) => Promise<T>, timeoutMs?: number): Promise<T>
  /** Uses only this member. Throws `server.no-port` if its client port is unknown. */
  at<T>(member: ObservedMember, work: (session: Session) => Promise<T>): Promise<T>
  /** The client addresses as `host:port`, including those that do not respond. */
  readonly addresses: readonly string[]
  /** Restricts sessions to the members that responded, because a hung member would delay the connection. */
  restrictedTo(members: readonly ObservedMember[]): Sessions
}

/** Throws `usage` or `input.*` if a password or key cannot be read. */
export async function sessionsFor(target: Target, prompt: SecretPrompt, signal: AbortSignal): Promise<Sessions> {
  const access = await accessOf(target)
  const auth = await authOf(target, prompt)
  const credentials = auth?.credentials ?? null
  const { tls, sasl, routes } = access
  const hasLogin = credentials !== null || sasl !== null || tls?.cert !== undefined
  const open = <T>(connect: string, timeoutMs: number, work: (session: Session) => Promise<T>) =>
    withSession({ connect, timeoutMs, tls, sasl, routes, auth, signal }, work)
  /** Sessions are opened only at the `usable` addresses. */
  const sessionsAt = (addresses: readonly string[], usable = addresses): Sessions => ({
    access,
    hasLogin,
    credentials,
    addresses,
    with: (work, timeoutMs = target.timeoutMs) => open(usable.join(','), timeoutMs, work),
    withAuthorizedMember: (work, timeoutMs = target.timeoutMs) => {
      const fallbacks = hasLogin && usable.length > 1 ? usable : []
      return firstAuthorized([usable.join(','), ...fallbacks], (connect) => open(connect, timeoutMs, work))
    },
    at: async ({ address }, work) => {
      const connect = clientAddress(address, tls !== null)
      if (connect !== null) return open(connect, target.timeoutMs, work)
      const name = address.id === null ? address.host : `server ${address.id}`
      throw new ZkopsError('server.no-port', `the client address of ${name} is unknown`)
    },
    restrictedTo: (members) => {
      const answering = answeringAddresses(members, tls !== null)
      const all = [...new Set([...addresses, ...answering])]
      return sessionsAt(all, answering.length > 0 ? answering : usable)
    },
  })
  return sessionsAt(target.connect.map(hostPort))
}

/** Tries each connect string in turn while access is denied. Throws the first denial if none succeeds. */
async function firstAuthorized<T>(connects: readonly string[], attempt: (connect: string) => Promise<T>): Promise<T> {
  let denied: unknown
  for (const connect of connects) {
    try {
      return await attempt(connect)
    } catch (error) {
      // A member that refused the connection did not receive the request either.
      const isFallbackDown = denied !== undefined && isCode(error, 'server.refused')
      if (!isCode(error, 'server.no-auth') && !isFallbackDown) throw error
      denied ??= error
    }
  }
  throw denied
}

const IMPOSSIBLE_VERSION = 2 ** 31 - 2

/** Returns whether the session may write /zookeeper/config, or null if unknown. The ACL is checked before the version. */
export async function probeWriteAccess(session: Session): Promise<boolean | null> {
  try {
    await session.set(CONFIG, Buffer.alloc(0), IMPOSSIBLE_VERSION)
    return true
  } catch (error) {
    if (isCode(error, 'server.bad-version')) return true
    return isCode(error, 'server.no-auth') ? false : inconclusive(error)
  }
}

/** Returns whether the leader has reconfigEnabled, or null if unknown. `version` is the current configuration version. */
export async function probeReconfigEnabled(session: Session, version: bigint): Promise<boolean | null> {
  // A leader with reconfigEnabled assigns the first version when it is elected.
  if (version === 0n) return false
  try {
    // Versions only increase, so version 0 never matches again.
    await session.reconfig({ joining: null, leaving: null, members: null, version: 0n })
    return true
  } catch (error) {
    if (isCode(error, 'server.bad-version', 'server.reconfig-in-progress')) return true
    return isCode(error, 'server.reconfig-disabled') ? false : inconclusive(error)
  }
}

/** Maps a server or connection error to "unknown" and rethrows any other error. */
export function inconclusive(error: unknown): null {
  if (isKind(error, 'server')) return null
  throw error
}
