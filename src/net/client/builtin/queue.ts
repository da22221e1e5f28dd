/*
 * The requests of a session, from their submission to their reply, across connections.
 *
 * - Requests are sent in order, with a bounded number in flight. The others wait here.
 * - A request times out if no reply at all arrives for `timeoutMs`, so a long queue or a large reply does not fail it.
 * - An optional request is of a type that not all servers know. The first on each connection is sent alone, as a probe.
 * - After a lost connection or a throttled reply, reads are sent again and writes never are.
 */

import { FormatError } from '../../../formats/errors.ts'
import { juteReader } from '../../../formats/jute/reader.ts'
import { REPLY_HEADER_BYTES, type ReplyHeader, requestFrame } from '../../../formats/wire/frames.ts'
import { isOptional, isWrite, type Request } from '../../../formats/wire/requests.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import { BatchRefused, failedTo, noAnswer, outcomeUnknown, serverError, stillThrottled } from '../errors.ts'
import type { SessionOptions } from '../types.ts'
import type { Call, Submission } from './call.ts'
import { isSilentlyRejected, mayResend, settle } from './call-outcome.ts'
import type { Connection } from './connection.ts'
import { CLOSE_XID } from './handshake.ts'
import { Window } from './window.ts'

const WRITE_BYTES = 64 << 10
/** Receiving this many bytes of a large reply counts as progress for the timeout. */
const PROGRESS_BYTES = 16 << 10
/** A timer that is this late shows that the process was blocked or suspended. */
const PAUSE_MS = 1000
const UNIMPLEMENTED = -6
const THROTTLED = -127

export class RequestQueue {
  /** Whether a request has timed out since the last reply. */
  stalled = false
  readonly #options: SessionOptions
  readonly #sentCalls = new Map<number, Call>()
  readonly #window = new Window(() => this.flushSoon())
  #waitingCalls: Call[] = []
  /** The calls before this index in `#waitingCalls` are already handled. */
  #nextIndex = 0
  #xid = 0
  #connection: Connection | undefined
  #lastLoss: ZkopsError | undefined
  #ended: { readonly error: unknown } | undefined
  /** Optional request types that the current server supports, that any server has supported, and that one rejected. */
  readonly #supportedTypes = new Set<number>()
  readonly #everSupportedTypes = new Set<number>()
  readonly #unsupportedTypes = new Set<number>()
  /** Whether the request in flight tests if the server supports its type. No other is sent meanwhile. */
  #isProbing = false
  #isFlushScheduled = false
  #progressAt = 0
  #partialBytes = 0
  #timer: NodeJS.Timeout | undefined

  constructor(options: SessionOptions) {
    this.#options = options
  }

  submit<T>({ request, what, path, batch, onReply }: Submission<T>): Promise<T> {
    return new Promise<unknown>((resolve, reject) => {
      if (this.#ended !== undefined) return reject(this.#ended.error)
      const submittedAt = performance.now()
      const call: Call = {
        request,
        what,
        path,
        batch,
        onReply,
        submittedAt,
        resolve,
        reject,
        expired: false,
        losses: 0,
        window: 0,
      }
      this.#waitingCalls.push(call)
      if (this.#timer === undefined) this.#expireIn(this.#options.timeoutMs)
      this.flushSoon()
    }) as Promise<T>
  }

  /** Whether a server of this session has rejected this type of request as unknown. */
  lacks({ type }: Request<unknown>): boolean {
    return this.#unsupportedTypes.has(type)
  }

  attach(connection: Connection): void {
    this.#connection = connection
    this.#lastLoss = undefined
    this.flushSoon()
  }

  /** Requests that are submitted in one turn of the event loop share a system call. */
  flushSoon(): void {
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    process.nextTick(() => {
      this.#isFlushScheduled = false
      while (this.#connection?.congested === false) {
        if (!this.#sendSome(this.#connection)) break
      }
    })
  }

  received(bytes: number): void {
    this.#partialBytes += bytes
    if (this.#partialBytes >= PROGRESS_BYTES) this.#noteProgress()
  }

  /** Settles the request that a reply belongs to. Throws FormatError if there is none, or if the reply is malformed. */
  answer({ xid, zxid, error }: ReplyHeader, reply: Buffer): void {
    const call = this.#sentCalls.get(xid)
    if (call === undefined) throw new FormatError('value', `unexpected xid ${xid}`, 0)
    const { request } = call
    const value = error === 0 ? request.read(juteReader(reply, REPLY_HEADER_BYTES)) : undefined
    this.#sentCalls.delete(xid)
    this.#noteProgress()
    this.#isProbing = false
    this.flushSoon()
    if (error === THROTTLED) return this.#handleThrottled(call)
    this.#window.served()
    settle(call, error, value)
    this.#recordSupport(request, error, zxid)
  }

  /** Learns from a reply whether the server knows this type of request. If it does not, the connection is ended. */
  #recordSupport(request: Request<unknown>, error: number, zxid: bigint): void {
    // A request that is disabled by configuration is UNIMPLEMENTED too, but with a zxid, and the connection stays open.
    if (error === UNIMPLEMENTED && zxid < 0n) {
      this.#unsupportedTypes.add(request.type)
      // Records that this request caused the disconnect.
      this.#isProbing = true
      this.#connection?.end(this.#connection.lost('the server does not support a request'))
    } else if (isOptional(request)) {
      this.#supportedTypes.add(request.type)
      this.#everSupportedTypes.add(request.type)
    }
  }

  #handleThrottled(call: Call): void {
    const { request, what, path } = call
    const { timeoutMs } = this.#options
    this.#window.shrink(call)
    if (isWrite(request)) call.reject(serverError(THROTTLED, what, path))
    else if (call.batch) call.reject(new BatchRefused(serverError(THROTTLED, what, path)))
    else if (this.#window.admits(call, timeoutMs)) this.#waitingCalls.splice(this.#nextIndex, 0, call)
    else call.reject(stillThrottled(what, path, timeoutMs))
  }

  /** The connection has ended. Reads wait for the next one. Returns whether a request is the likely cause. */
  detach(error: ZkopsError): boolean {
    const sentCalls = [...this.#sentCalls.values()]
    const waitingCalls = this.#waitingCalls.slice(this.#nextIndex)
    const isOutcomeUnknown = sentCalls.some(({ request }) => isWrite(request))
    // A server replies in order, so only the oldest unanswered request is suspected of causing the disconnect.
    const [oldestCall] = sentCalls
    if (oldestCall !== undefined) oldestCall.losses++
    const isUnconfirmedType = this.#isProbingNewType(oldestCall)

    let exhaustedCall: Call | undefined
    if (oldestCall !== undefined) {
      const isUnsupported = isUnconfirmedType && !isOutcomeUnknown && isSilentlyRejected(oldestCall, error)
      // An unsupported request is queued again, so that `#sendSome` rejects it as unimplemented.
      if (isUnsupported) this.#unsupportedTypes.add(oldestCall.request.type)
      else if (!mayResend(oldestCall, error)) exhaustedCall = oldestCall
    }

    this.#resetAfterLoss(error)
    this.#requeueSent(sentCalls, exhaustedCall, error)
    this.#requeueWaiting(waitingCalls, isOutcomeUnknown, error)
    return isUnconfirmedType || isCode(error, 'server.reply-too-large')
  }

  /** Whether the last request was a probe for a type that no server has supported yet. */
  #isProbingNewType(oldestCall: Call | undefined): boolean {
    if (!this.#isProbing) return false
    // A probe is no longer among the sent calls if `answer` has already rejected it as unimplemented.
    return oldestCall === undefined || !this.#everSupportedTypes.has(oldestCall.request.type)
  }

  #resetAfterLoss(error: ZkopsError): void {
    this.#connection = undefined
    this.#lastLoss = error
    this.#isProbing = false
    this.#supportedTypes.clear()
    this.#sentCalls.clear()
    this.#waitingCalls = []
    this.#nextIndex = 0
  }

  /** Reads are sent again, except for `exhausted`, which has probably caused the disconnects. */
  #requeueSent(sentCalls: readonly Call[], exhausted: Call | undefined, error: ZkopsError): void {
    for (const call of sentCalls) {
      if (isWrite(call.request)) call.reject(outcomeUnknown(failedTo(call.what, call.path, error)))
      else if (call !== exhausted) this.#waitingCalls.push(call)
      else if (call.batch) call.reject(new BatchRefused(error))
      else call.reject(failedTo(call.what, call.path, error))
    }
  }

  #requeueWaiting(waitingCalls: readonly Call[], isOutcomeUnknown: boolean, error: ZkopsError): void {
    for (const call of waitingCalls) {
      // A later write may depend on the one whose outcome is unknown.
      if (isOutcomeUnknown && isWrite(call.request)) call.reject(failedTo(call.what, call.path, error))
      else this.#waitingCalls.push(call)
    }
  }

  /** Fails all requests, including later ones. With `certain`, writes in flight are not reported as unknown. */
  end(error: unknown, { certain }: { readonly certain: boolean }): void {
    this.#ended ??= { error }
    clearTimeout(this.#timer)
    this.#window.end()
    for (const { request, what, path, reject } of this.#sentCalls.values()) {
      const isOutcomeUnknown = !certain && isWrite(request) && error instanceof ZkopsError
      reject(isOutcomeUnknown ? outcomeUnknown(failedTo(what, path, error)) : error)
    }
    for (const { reject } of this.#waitingCalls.slice(this.#nextIndex)) reject(error)
    this.#sentCalls.clear()
    this.#waitingCalls = []
    this.#nextIndex = 0
  }

  /** The error for a reply that ends the session. It names the request if there is one. */
  errorOf({ xid, error }: ReplyHeader): ZkopsError {
    const call = this.#sentCalls.get(xid)
    return serverError(error, call?.what ?? 'keep a session with', call?.path ?? this.#options.connect)
  }

  #sendSome(connection: Connection): boolean {
    const frames: Buffer[] = []
    let bytes = 0
    const window = this.#window.size
    while (this.#nextIndex < this.#waitingCalls.length && bytes < WRITE_BYTES && this.#sentCalls.size < window) {
      const call = this.#waitingCalls[this.#nextIndex]!
      const { request } = call
      if (this.lacks(request)) {
        call.reject(serverError(UNIMPLEMENTED, call.what, call.path))
      } else if (!call.expired) {
        // The first request of an optional type is sent alone, because an old server drops the connection for it.
        const isProbe = isOptional(request) && !this.#supportedTypes.has(request.type)
        if (this.#isProbing || (isProbe && this.#sentCalls.size > 0)) break
        this.#isProbing = isProbe
        // The xids wrap around to 1 before they reach the one that is reserved for closing.
        this.#xid = (this.#xid % (CLOSE_XID - 1)) + 1
        call.window = window
        this.#sentCalls.set(this.#xid, call)
        frames.push(requestFrame(this.#xid, request))
        bytes += frames.at(-1)!.length
      }
      this.#nextIndex++
    }
    this.#compactWaiting()
    if (bytes > 0) connection.send(frames.length === 1 ? frames[0]! : Buffer.concat(frames, bytes))
    return bytes > 0
  }

  /** Handled requests are removed only when they are half of the list, which keeps the cost per request constant. */
  #compactWaiting(): void {
    if (this.#nextIndex * 2 >= this.#waitingCalls.length) {
      this.#waitingCalls.splice(0, this.#nextIndex)
      this.#nextIndex = 0
    }
  }

  #noteProgress(): void {
    this.stalled = false
    this.#partialBytes = 0
    this.#progressAt = performance.now()
  }

  /** A pause of this process must not be blamed on the server, so pending input is read before the check. */
  #expireIn(ms: number): void {
    const dueAt = performance.now() + ms
    this.#timer = setTimeout(() => {
      if (performance.now() - dueAt > PAUSE_MS) this.#noteProgress()
      setImmediate(() => this.#expire())
    }, ms)
  }

  #expire(): void {
    this.#timer = undefined
    const now = performance.now()
    for (const [i, call] of [...this.#sentCalls.values(), ...this.#waitingCalls.slice(this.#nextIndex)].entries()) {
      if (call.expired) continue
      const leftMs = Math.max(call.submittedAt, this.#progressAt) + this.#options.timeoutMs - now
      if (leftMs > 0) return this.#expireIn(leftMs)
      call.expired = true
      this.stalled = true
      const { what, path, request } = call
      const error =
        this.#lastLoss === undefined ? noAnswer(what, path, this.#options) : failedTo(what, path, this.#lastLoss)
      const wasSent = i < this.#sentCalls.size
      call.reject(wasSent && isWrite(request) ? outcomeUnknown(error) : error)
    }
  }
}
