/*
 * One canary round, with a writer on one member and a reader on another:
 *
 *   create   the writer creates an ephemeral znode
 *   read     the reader syncs with the leader and must read the same value
 *   watch    the writer changes the value, and the reader's watch must fire
 *   delete   the writer deletes the znode, and the reader must not see it after a sync
 */

import { underlyingError } from '../../../net/client/errors.ts'
import type { Session, WatchEvent } from '../../../net/client/session.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { withTimeout } from '../../../support/with-timeout.ts'
import { canaryPayload } from './note.ts'
import { type CanaryParent, createCanary } from './parent.ts'

export const STEPS = ['create', 'read', 'watch', 'delete'] as const

export type Step = (typeof STEPS)[number]

/** Milliseconds. */
export type Times = Readonly<Record<Step, number>>

export interface Round {
  readonly writer: Session
  readonly reader: Session
  readonly parent: CanaryParent
  /** The path of the ephemeral znode. */
  readonly path: string
  readonly timeoutMs: number
}

export interface StepFailure {
  readonly step: Step
  readonly error: ZkopsError
}

/** Server errors are returned as a failure, not thrown. */
export async function runRound({ writer, reader, parent, path, timeoutMs }: Round): Promise<Times | StepFailure> {
  const initialData = canaryPayload('made')
  const changed = canaryPayload('changed')
  const watch = Promise.withResolvers<WatchEvent['type']>()
  const times: Partial<Record<Step, number>> = {}
  let step: Step = 'create'
  const timed = async (name: Step, work: () => Promise<void>) => {
    step = name
    const started = performance.now()
    await work()
    times[name] = performance.now() - started
  }
  try {
    await timed('create', () => createCanary(writer, parent, path, initialData))
    await timed('read', async () => {
      await reader.sync(path)
      const { data } = await reader.read(path, ({ type }) => watch.resolve(type))
      if (!data?.equals(initialData)) throw mismatchError(`the data read from ${path} differs from the data written`)
    })
    await timed('watch', async () => {
      await writer.set(path, changed)
      const lost = reader.lost.then((error) => Promise.reject(error))
      const type = await withTimeout(Promise.race([watch.promise, lost]), timeoutMs)
      if (type === undefined) throw mismatchError(`the watch on ${path} did not fire within ${timeoutMs} ms`)
      if (type !== 'changed') throw mismatchError(`the watch on ${path} fired with an unexpected event: ${type}`)
    })
    await timed('delete', () => writer.delete(path))
    await reader.sync(path)
    if ((await reader.exists(path)) !== null) throw mismatchError(`${path} is still visible after it was deleted`)
    return times as Times
  } catch (thrown) {
    // The ephemeral ends with the session, so only the reason for a lost reply matters.
    const error = underlyingError(thrown)
    if (!(error instanceof ZkopsError)) throw error
    if (!NO_RESPONSE.includes(error.code)) await writer.delete(path).catch(() => {})
    return { step, error }
  }
}

/** If the server does not respond, the znode is removed when the session ends. */
const NO_RESPONSE: readonly string[] = ['server.timeout', 'server.connection-loss', 'server.session-expired']

function mismatchError(message: string): ZkopsError {
  return new ZkopsError('server.data-inconsistency', message)
}
