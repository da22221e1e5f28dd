import { setMaxListeners } from 'node:events'

/** Calls `listener` on abort. Queries to all members share one signal, so Node's listener leak warning is disabled. */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): Disposable {
  if (signal !== undefined) setMaxListeners(0, signal)
  signal?.addEventListener('abort', listener)
  return { [Symbol.dispose]: () => signal?.removeEventListener('abort', listener) }
}

/** Rejects with the signal's reason as soon as it fires. `work` is then abandoned, so it must have no lasting effects. */
export function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason)
    onAbort(signal, abort)
    if (signal.aborted) abort()
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort))
  })
}
