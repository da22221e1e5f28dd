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

export function companionOf(options: SessionOptions, syncNative: Sync): Companion {
  const builtin = lazySession(options)
  const order = new RequestOrder({ native: syncNative, builtin: async () => (await builtin.open()).sync('/') })
  return {
    native: (kind, request) => order.run('native', kind, request),
    builtin: (kind, request) => order.run('builtin', kind, async () => request(await builtin.open())),
    synced: () => order.recordNativeSync(),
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

/** The two sessions may use different servers, so each waits for the other's writes and syncs before it continues. */
class RequestOrder {
  readonly #sync: Record<Side, Sync>
  /** Resolves when that side has caught up with the other. */
  readonly #caughtUp: Record<Side, Promise<unknown>> = { native: Promise.resolve(), builtin: Promise.resolve() }
  /** The last write, until the other side has scheduled a sync after it. */
  #unsyncedWrite: { readonly side: Side; readonly settled: Promise<unknown> } | undefined

  constructor(sync: Record<Side, Sync>) {
    this.#sync = sync
  }

  run<T>(side: Side, kind: 'read' | 'write', request: () => Promise<T>): Promise<T> {
    this.#scheduleCatchUp(side)
    const result = this.#caughtUp[side].then(request)
    if (kind === 'write') this.#unsyncedWrite = { side, settled: result.catch(() => {}) }
    return result
  }

  /** A sync can put the native session ahead of the other, so it counts as a completed write. */
  recordNativeSync(): void {
    this.#unsyncedWrite ??= { side: 'native', settled: Promise.resolve() }
  }

  #scheduleCatchUp(side: Side): void {
    const write = this.#unsyncedWrite
    if (write === undefined || write.side === side) return
    // If the sync fails, the request that follows reports why.
    this.#caughtUp[side] = write.settled.then(this.#sync[side]).catch(() => {})
    this.#unsyncedWrite = undefined
  }
}
