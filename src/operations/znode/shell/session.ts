/* The one session of "zkops shell", which all its commands share. */

import { identityText } from '../../../change/znodes/acl.ts'
import { shareConnection } from '../../../change/znodes/connection.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import type { LiveContext } from '../../../ensemble/session.ts'
import { noProgress } from '../../../support/progress.ts'
import { treeReads } from '../../../znodes/live/reads.ts'
import { liveTree } from '../../../znodes/live/source.ts'
import type { TreeSource } from '../../../znodes/source.ts'

export interface ShellSession {
  readonly tree: TreeSource
  /** The logins and the address, as the server sees them. Throws `server.unimplemented` before 3.7. */
  identities(): Promise<readonly string[]>
  close(): Promise<void>
}

/** Throws as `withLiveSession` does. */
export async function openShellSession(found: FoundTarget, context: LiveContext): Promise<ShellSession> {
  const { connection, close } = await shareConnection(found, context)
  return {
    tree: liveTree({ ...connection, session: treeReads(connection) }, noProgress),
    async identities() {
      const identities = await connection.read((session) => session.whoAmI())
      return identities.map(({ scheme, user }) => identityText({ scheme, id: user }))
    },
    close,
  }
}
