/*
 * One round of connection attempts, in which the first server to grant a session wins. The hedge timer starts the next
 * attempt while earlier ones are pending. The grace timer ends the round early, so that a server that has closed its
 * connection is retried in time.
 */

import { isCode, isKind, type ZkopsError } from '../../../support/errors.ts'
import type { Address } from '../resolve.ts'
import { abandonSession, type GrantedSession } from './handshake.ts'

/** The next server is also tried if the previous one has not answered after this time. */
const HEDGE_MS = 1000

/**
 * Starts the attempts in sequence without cancelling slow ones, so that a frozen server costs little and an
 * overloaded one still succeeds. Returns the errors if all fail. If some server has closed the connection, the round
 * waits only half of the timeout for the unresponsive ones.
 */
export function firstToGrant(
  addresses: readonly Address[],
  timeoutMs: number,
  signal: AbortSignal,
  attempt: (address: Address, signal: AbortSignal) => Promise<GrantedSession>,
): Promise<GrantedSession | readonly ZkopsError[]> {
  // All attempts start within the first half of the timeout.
  const hedgeMs = Math.min(HEDGE_MS, timeoutMs / (2 * addresses.length))
  const controller = new AbortController()
  const roundSignal = AbortSignal.any([signal, controller.signal])
  const errors: ZkopsError[] = []
  let startedCount = 0
  let hedgeTimer: NodeJS.Timeout | undefined
  let graceTimer: NodeJS.Timeout | undefined

  return new Promise<GrantedSession | readonly ZkopsError[]>((resolve, reject) => {
    const onSuccess = (handshake: GrantedSession): void => {
      if (controller.signal.aborted) return abandonSession(handshake.connection, 'another server answered first')
      controller.abort()
      resolve(handshake)
    }

    const onFailure = (error: unknown): void => {
      if (!isKind(error, 'server')) return reject(error)
      errors.push(error)
      if (errors.length === addresses.length || signal.aborted) return resolve(errors)
      // That server may be about to serve again, so it must be retried even while another has not responded.
      if (isCode(error, 'server.connection-loss') && !roundSignal.aborted) {
        graceTimer ??= setTimeout(resolve, timeoutMs / 2, errors)
      }
      startNextAttempt()
    }

    const startNextAttempt = (): void => {
      clearTimeout(hedgeTimer)
      if (roundSignal.aborted || startedCount === addresses.length) return
      const address = addresses[startedCount]!
      startedCount++
      attempt(address, roundSignal).then(onSuccess, onFailure)
      hedgeTimer = setTimeout(startNextAttempt, hedgeMs)
    }

    if (signal.aborted) resolve(errors)
    startNextAttempt()
  }).finally(() => {
    clearTimeout(hedgeTimer)
    clearTimeout(graceTimer)
    controller.abort()
  })
}
