/* Decides what a reply or a disconnect means for a single request of the queue. */

import { isCode, type ZkopsError } from '../../../support/errors.ts'
import { BAD_ARGUMENTS, BatchRefused, serverError } from '../errors.ts'
import type { Call } from './call.ts'

/** A read that is at the head of the queue during this many disconnects is probably their cause. */
const MAX_LOSSES = 4
/** A batch or an optional request has a fallback, so it is retried less often. */
const MAX_LOSSES_WITH_FALLBACK = 2

/** `error` is the code in the reply, which is 0 on success. */
export function settle(call: Call, error: number, value: unknown): void {
  if (!call.expired) call.onReply?.(error)
  if (error === 0) {
    call.resolve(value)
  } else if (error === BAD_ARGUMENTS && call.batch) {
    call.reject(new BatchRefused(serverError(error, call.what, call.path)))
  } else {
    call.reject(serverError(error, call.what, call.path))
  }
}

/** ClickHouse Keeper closes the connection without a reply if it does not know a request. */
export function isSilentlyRejected(probe: Call, error: ZkopsError): boolean {
  return isCode(error, 'server.connection-loss') && probe.losses >= MAX_LOSSES_WITH_FALLBACK
}

/** The oldest read survives a few lost connections, but no other error, such as an oversized reply. */
export function mayResend({ batch, losses }: Call, error: ZkopsError): boolean {
  const maxLosses = batch ? MAX_LOSSES_WITH_FALLBACK : MAX_LOSSES
  return isCode(error, 'server.connection-loss') && losses < maxLosses
}
