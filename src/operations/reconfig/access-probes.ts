/*
 * Access probes: find out whether reconfig is enabled and the session may use it. Servers report neither
 * reconfigEnabled nor skipACL, and before 3.7 not the superuser either. Each probe sends a request with a version that
 * cannot match. It changes nothing, and the error shows which check rejected it.
 */

import { CONFIG } from '../../net/client/config.ts'
import type { Session } from '../../net/client/session.ts'
import { isCode, isKind } from '../../support/errors.ts'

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
