import { type Session, type SessionOptions, withSession } from '../net/client/session.ts'
import type { OpenSession } from '../net/client/types.ts'

/**
 * Opens a session that stays open until the caller closes it. Throws as withSession does.
 * `ephemeral` is a znode that must not outlive `close`, even if the session is disconnected at that time.
 */
export function holdSession(options: SessionOptions, ephemeral?: string): Promise<OpenSession> {
  // withSession closes the session when its work ends. So the outer promise hands the session to the caller, and the
  // inner one keeps the work pending until `close` releases it.
  return new Promise((resolve, reject) => {
    const hold = (session: Session, release: () => void): OpenSession => ({
      session,
      async close() {
        const connected = session.isConnected()
        release()
        await finished
        if (!connected && ephemeral !== undefined) await deleteOwned(options, ephemeral, session.id).catch(() => {})
      },
    })
    const work = (session: Session) => new Promise<void>((release) => resolve(hold(session, release)))
    const finished: Promise<void> = withSession(options, work).catch(reject)
  })
}

/** A session cannot be closed while it is disconnected, so a new one deletes the znode. */
function deleteOwned(options: SessionOptions, path: string, owner: bigint): Promise<void> {
  return withSession(options, async (session) => {
    const stat = await session.exists(path)
    if (stat !== null && BigInt.asUintN(64, stat.ephemeralOwner) === owner) await session.delete(path)
  })
}
