/*
 * The requests that the zookeeper package lacks go through a second session of the built-in client, opened on first
 * use. That includes getACL: the addon's get_acl ends the process with a segmentation fault on every error (7.3.0).
 */
import { openBuiltin } from '../builtin/operations.ts'
import type { OpenSession, Session, SessionOptions } from '../types.ts'

type Side = 'native' | 'builtin'

export interface Companion {
  /** Runs a request of the native session. */
  native<T>(kind: 'read' | 'write', request: () => Promise<T>): Promise<T>
  builtin<T>(kind: 'read' | 'write', request: (session: Session) => Promise<T>): Promise<T>
  /** Records that the native session has synced, so the built-in session must sync before its next request. */
  synced(): void
  close(): Promise<void>
}

/** The two sessions may use different servers, so each waits for the other's writes and syncs before it continues. */
export function companionOf(options: SessionOptions, syncNative: () => Promise<unknown>): Companion {
  let opening: Promise<OpenSession> | undefined
  let synced: Promise<Session> | undefined
  const open = (): Promise<Session> => {
    opening ??= openBuiltin({ ...options, onConnection: () => {} })
    synced ??= opening.then(({ session }) => session.sync('/').then(() => session))
    return synced
  }
  const sync = { native: syncNative, builtin: async () => (await open()).sync('/') }
  const ready: Record<Side, Promise<unknown>> = { native: Promise.resolve(), builtin: Promise.resolve() }
  let unsyncedWrite: { readonly side: Side; readonly write: Promise<unknown> } | undefined
  const run = <T>(side: Side, kind: 'read' | 'write', request: () => Promise<T>): Promise<T> => {
    if (unsyncedWrite !== undefined && unsyncedWrite.side !== side) {
      // If the sync fails, the request that follows reports why.
      ready[side] = unsyncedWrite.write.then(sync[side]).catch(() => {})
      unsyncedWrite = undefined
    }
    const result = ready[side].then(request)
    if (kind === 'write') unsyncedWrite = { side, write: result.catch(() => {}) }
    return result
  }
  return {
    native: (kind, request) => run('native', kind, request),
    builtin: (kind, request) => run('builtin', kind, async () => request(await open())),
    synced() {
      unsyncedWrite ??= { side: 'native', write: Promise.resolve() }
    },
    close: async () => opening?.then(({ close }) => close()).catch(() => {}),
  }
}
