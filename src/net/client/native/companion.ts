/*
 * The requests that the zookeeper package lacks go through a second session of the built-in client, opened on first
 * use. That includes getACL: the addon's get_acl ends the process with a segmentation fault on every error (7.3.0).
 */
import { openBuiltin } from '../builtin/operations.ts'
import type { OpenSession, Session, SessionOptions } from '../types.ts'

type Side = 'native' | 'builtin'
type Sync = () => Promise<unknown>

export interface Companion {
  /** Runs a request of the native session. */
  native<T>(kind: 'read' | 'write', request: () => Promise<T>): Promise<T>
  builtin<T>(kind: 'read' | 'write', request: (session: Session) => Promise<T>): Promise<T>
  /** Records that the native session has synced, so the built-in session must sync before its next request. */
  synced(): void
  close(): Promise<void>
}

/** The two sessions may use different servers, so each waits for the other's writes and syncs before it continues. */
export function companionOf(options: SessionOptions, syncNative: Sync): Companion {
  const builtin = lazySession(options)
  const sync: Record<Side, Sync> = { native: syncNative, builtin: async () => (await builtin.open()).sync('/') }
  /** Resolves when that side has caught up with the other. */
  const caughtUp: Record<Side, Promise<unknown>> = { native: Promise.resolve(), builtin: Promise.resolve() }
  /** The last write, until the other side has scheduled a sync after it. */
  let unsyncedWrite: { readonly side: Side; readonly settled: Promise<unknown> } | undefined

  function run<T>(side: Side, kind: 'read' | 'write', request: () => Promise<T>): Promise<T> {
    if (unsyncedWrite !== undefined && unsyncedWrite.side !== side) {
      // If the sync fails, the request that follows reports why.
      caughtUp[side] = unsyncedWrite.settled.then(sync[side]).catch(() => {})
      unsyncedWrite = undefined
    }
    const result = caughtUp[side].then(request)
    if (kind === 'write') unsyncedWrite = { side, settled: result.catch(() => {}) }
    return result
  }

  return {
    native: (kind, request) => run('native', kind, request),
    builtin: (kind, request) => run('builtin', kind, async () => request(await builtin.open())),
    synced() {
      // A sync can put the native session ahead of the other, so it counts as a completed write.
      unsyncedWrite ??= { side: 'native', settled: Promise.resolve() }
    },
    close: builtin.close,
  }
}

/** A session of the built-in client that connects and syncs on the first call of `open`. */
function lazySession(options: SessionOptions): { open(): Promise<Session>; close(): Promise<void> } {
  let opening: Promise<OpenSession> | undefined
  let syncedSession: Promise<Session> | undefined
  return {
    open() {
      opening ??= openBuiltin({ ...options, onConnection: () => {} })
      syncedSession ??= opening.then(({ session }) => session.sync('/').then(() => session))
      return syncedSession
    },
    close: async () => opening?.then(({ close }) => close()).catch(() => {}),
  }
}
