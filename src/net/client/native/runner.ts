/* Adds deadlines and typed errors to the operations of the addon, which would otherwise wait indefinitely. */

import { ZkopsError } from '../../../support/errors.ts'
import { onAbort } from '../../../support/on-abort.ts'
import { noAnswer, serverError } from '../errors.ts'
import type { SessionOptions } from '../types.ts'
import type { NativeClient } from './load.ts'
import type { Run } from './operations.ts'

interface Runner {
  readonly run: Run
  readonly removeAbortListener: () => void
}

/** Creates `run`, which gives each operation a deadline. A lost session or an abort rejects all pending operations. */
export function createRunner(client: NativeClient, sessionLoss: Promise<ZkopsError>, options: SessionOptions): Runner {
  const { timeoutMs, signal } = options
  const pendingOperations = new Set<(error: unknown) => void>()
  /** Set once the session is unusable. Later operations are rejected with its error. */
  let termination: { readonly error: unknown } | undefined
  const rejectAll = (error: unknown) => {
    termination ??= { error }
    for (const rejectOperation of pendingOperations) rejectOperation(error)
  }
  const abort = () => rejectAll(signal!.reason)
  sessionLoss.then(rejectAll)
  onAbort(signal, abort)

  const run: Run = (what, path, operation) =>
    new Promise((resolve, reject) => {
      if (termination !== undefined) return reject(termination.error)
      const timer = setTimeout(() => rejectOperation(noAnswer(what, path, options)), timeoutMs)
      const stopTracking = (): void => {
        clearTimeout(timer)
        pendingOperations.delete(rejectOperation)
      }
      const rejectOperation = (error: unknown): void => {
        stopTracking()
        reject(error)
      }

      pendingOperations.add(rejectOperation)
      operation(client).then(
        (value) => {
          stopTracking()
          resolve(value)
        },
        (thrown) => {
          const error = thrown instanceof ZkopsError ? thrown : serverError(thrown, what, path)
          // The server closes the session after this error, so later operations would report only a lost connection.
          if (error.code === 'server.session-closed-require-sasl') rejectAll(error)
          rejectOperation(error)
        },
      )
    })
  return { run, removeAbortListener: () => signal?.removeEventListener('abort', abort) }
}
