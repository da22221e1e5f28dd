/*
 * The requests of a session, from their submission to their reply, across connections.
 *
 * - Requests are sent in order, with a bounded number in flight. The others wait here.
 * - A request times out if no reply at all arrives for `timeoutMs`, so a long queue or a large reply does not fail it.
 * - After a lost connection or a throttled reply, reads are sent again and writes never are.
 */

import { FormatError } from '../../../formats/errors.ts'
import { juteReader } from '../../../formats/jute/reader.ts'
import { REPLY_HEADER_BYTES, type ReplyHeader, requestFrame } from '../../../formats/wire/frames.ts'
import { isOptional, isWrite, type Request } from '../../../formats/wire/requests.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import {
  BAD_ARGUMENTS,
  BatchRefused,
  failedTo,
  noAnswer,
  outcomeUnknown,
  serverError,
  stillThrottled,
} from '../errors.ts'
import type { SessionOptions } from '../types.ts'
import type { Call, Submission } from './call.ts'
import type { Connection } from './connection.ts'
import { CLOSE_XID } from './dial.ts'
import { Window } from './window.ts'

const WRITE_BYTES = 64 << 10
/** Receiving this many bytes of a large reply counts as progress for the timeout. */
const PROGRESS_BYTES = 16 << 10
/** A read that is at the head of the queue during this many disconnects is probably their cause. */
const MAX_LOSSES = 4
/** A batch or an optional request has a fallback, so it is retried less often. */
const MAX_LOSSES_WITH_FALLBACK = 2
/** A timer that is this late shows that the process was blocked or suspended. */
const PAUSE_MS = 1000
const UNIMPLEMENTED = -6
const THROTTLED = -127

export class RequestQueue {
  /** Whether a request has timed out since the last reply. */
  stalled = false
  readonly #options: SessionOptions
  readonly #sent = new Map<number, Call>()
  readonly #window = new Window(() => this.flushSoon())
  #waiting: Call[] = []
  #next = 0
  #xid = 0
  #connection: Connection | undefined
  #lastLoss: ZkopsError | undefined
  #ended: { readonly error: unknown } | undefined
  /** Optional request types that the current server supports, that any server has supported, and that one rejected. */
  readonly #supported = new Set<number>()
  readonly #everSupported = new Set<number>()
  readonly #unsupported = new Set<number>()
  #probing = false
  #flushing = false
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
      this.#waiting.push(call)
      if (this.#timer === undefined) this.#expireIn(this.#options.timeoutMs)
      this.flushSoon()
    }) as Promise<T>
  }

  /** Whether a server of this session has rejected this type of request as unknown. */
  lacks({ type }: Request<unknown>): boolean {
    return this.#unsupported.has(type)
  }

  attach(connection: Connection): void {
    this.#connection = connection
    this.#lastLoss = undefined
    this.flushSoon()
  }

  /** Requests that are submitted in one turn of the event loop share a system call. */
  flushSoon(): void {
    if (this.#flushing) return
    this.#flushing = true
    process.nextTick(() => {
      this.#flushing = false
      while (this.#connection?.congested === false) {
        if (!this.#sendSome(this.#connection)) break
      }
    })
  }

  received(bytes: number): void {
    this.#partialBytes += bytes
    if (this.#partialBytes >= PROGRESS_BYTES) this.#progress()
  }

  /** Settles the request that a reply belongs to. Throws FormatError if there is none, or if the reply is malformed. */
  answer({ xid, zxid, error }: ReplyHeader, reply: Buffer): void {
    const call = this.#sent.get(xid)
    if (call === undefined) throw new FormatError('value', `unexpected xid ${xid}`, 0)
    const { request } = call
    const value = error === 0 ? request.read(juteReader(reply, REPLY_HEADER_BYTES)) : undefined
    this.#sent.delete(xid)
    this.#progress()
    this.#probing = false
    this.flushSoon()
    if (error === THROTTLED) return this.#throttled(call)
    this.#window.served()
    if (!call.expired) call.onReply?.(error)
    if (error === 0) {
      call.resolve(value)
    } else if (error === BAD_ARGUMENTS && call.batch) {
      call.reject(new BatchRefused(serverError(error, call.what, call.path)))
    } else {
      call.reject(serverError(error, call.what, call.path))
    }
    // A request that is disabled by configuration gets the same error, but with a zxid, and the connection stays open.
    if (error === UNIMPLEMENTED && zxid < 0n) {
      this.#unsupported.add(request.type)
      // Records that this request caused the disconnect.
      this.#probing = true
      this.#connection?.end(this.#connection.lost('the server does not support a request'))
    } else if (isOptional(request)) {
      this.#supported.add(request.type)
      this.#everSupported.add(request.type)
    }
  }

  #throttled(call: Call): void {
    const { request, what, path } = call
    const { timeoutMs } = this.#options
    this.#window.shrink(call)
    if (isWrite(request)) call.reject(serverError(THROTTLED, what, path))
    else if (call.batch) call.reject(new BatchRefused(serverError(THROTTLED, what, path)))
    else if (this.#window.admits(call, timeoutMs)) this.#waiting.splice(this.#next, 0, call)
    else call.reject(stillThrottled(what, path, timeoutMs))
  }

  /** The connection has ended. Reads wait for the next one. Returns whether a request is the likely cause. */
  detach(error: ZkopsError): boolean {
    const sent = [...this.#sent.values()]
    const waiting = this.#waiting.slice(this.#next)
    const isOutcomeUnknown = sent.some(({ request }) => isWrite(request))
    const [first] = sent
    const lost = isCode(error, 'server.connection-loss')
    if (first !== undefined) first.losses++
    const losses = first?.losses ?? 0

    const isUnconfirmedType = this.#probing && (first === undefined || !this.#everSupported.has(first.request.type))
    // ClickHouse Keeper closes the connection without a reply if it does not know a request.
    const isUnsupported = isUnconfirmedType && lost && losses >= MAX_LOSSES_WITH_FALLBACK && !isOutcomeUnknown
    if (isUnsupported) this.#unsupported.add(first!.request.type)
    const maxLosses = first?.batch ? MAX_LOSSES_WITH_FALLBACK : MAX_LOSSES
    const isExhausted = !isUnsupported && (!lost || losses >= maxLosses)

    this.#connection = undefined
    this.#lastLoss = error
    this.#probing = false
    this.#supported.clear()
    this.#sent.clear()
    this.#waiting = []
    this.#next = 0

    this.#requeueSent(sent, isExhausted ? first : undefined, error)
    this.#requeueWaiting(waiting, isOutcomeUnknown, error)
    return isUnconfirmedType || isCode(error, 'server.reply-too-large')
  }

  /** Reads are sent again, except for `exhausted`, which has probably caused the disconnects. */
  #requeueSent(sent: readonly Call[], exhausted: Call | undefined, error: ZkopsError): void {
    for (const call of sent) {
      if (isWrite(call.request)) call.reject(outcomeUnknown(failedTo(call.what, call.path, error)))
      else if (call !== exhausted) this.#waiting.push(call)
      else if (call.batch) call.reject(new BatchRefused(error))
      else call.reject(failedTo(call.what, call.path, error))
    }
  }

  #requeueWaiting(waiting: readonly Call[], isOutcomeUnknown: boolean, error: ZkopsError): void {
    for (const call of waiting) {
      // A later write may depend on the one whose outcome is unknown.
      if (isOutcomeUnknown && isWrite(call.request)) call.reject(failedTo(call.what, call.path, error))
      else this.#waiting.push(call)
    }
  }

  /** Fails all requests, including later ones. With `certain`, writes in flight are not reported as unknown. */
  end(error: unknown, certain: boolean): void {
    this.#ended ??= { error }
    clearTimeout(this.#timer)
    this.#window.end()
    for (const { request, what, path, reject } of this.#sent.values()) {
      const isOutcomeUnknown = !certain && isWrite(request) && error instanceof ZkopsError
      reject(isOutcomeUnknown ? outcomeUnknown(failedTo(what, path, error)) : error)
    }
    for (const { reject } of this.#waiting.slice(this.#next)) reject(error)
    this.#sent.clear()
    this.#waiting = []
    this.#next = 0
  }

  /** The error for a reply that ends the session. It names the request if there is one. */
  errorOf({ xid, error }: ReplyHeader): ZkopsError {
    const call = this.#sent.get(xid)
    return serverError(error, call?.what ?? 'keep a session with', call?.path ?? this.#options.connect)
  }

  #sendSome(connection: Connection): boolean {
    const frames: Buffer[] = []
    let bytes = 0
    const window = this.#window.size
    while (this.#next < this.#waiting.length && bytes < WRITE_BYTES && this.#sent.size < window) {
      const call = this.#waiting[this.#next]!
      const { request } = call
      if (this.lacks(request)) {
        call.reject(serverError(UNIMPLEMENTED, call.what, call.path))
      } else if (!call.expired) {
        // The first request of an optional type is sent alone, because an old server drops the connection for it.
        const probe = isOptional(request) && !this.#supported.has(request.type)
        if (this.#probing || (probe && this.#sent.size > 0)) break
        this.#probing = probe
        this.#xid = (this.#xid % (CLOSE_XID - 1)) + 1
        call.window = window
        this.#sent.set(this.#xid, call)
        frames.push(requestFrame(this.#xid, request))
        bytes += frames.at(-1)!.length
      }
      this.#next++
    }
    this.#compactWaiting()
    if (bytes > 0) connection.send(frames.length === 1 ? frames[0]! : Buffer.concat(frames, bytes))
    return bytes > 0
  }

  /** Handled requests are removed only when they are half of the list, which keeps the cost per request constant. */
  #compactWaiting(): void {
    if (this.#next * 2 >= this.#waiting.length) {
      this.#waiting.splice(0, this.#next)
      this.#next = 0
    }
  }

  #progress(): void {
    this.stalled = false
    this.#partialBytes = 0
    this.#progressAt = performance.now()
  }

  /** A pause of this process must not be blamed on the server, so pending input is read before the check. */
  #expireIn(ms: number): void {
    const dueAt = performance.now() + ms
    this.#timer = setTimeout(() => {
      if (performance.now() - dueAt > PAUSE_MS) this.#progress()
      setImmediate(() => this.#expire())
    }, ms)
  }

  #expire(): void {
    this.#timer = undefined
    const now = performance.now()
    for (const [i, call] of [...this.#sent.values(), ...this.#waiting.slice(this.#next)].entries()) {
      if (call.expired) continue
      const leftMs = Math.max(call.submittedAt, this.#progressAt) + this.#options.timeoutMs - now
      if (leftMs > 0) return this.#expireIn(leftMs)
      call.expired = true
      this.stalled = true
      const { what, path, request } = call
      const error =
        this.#lastLoss === undefined ? noAnswer(what, path, this.#options) : failedTo(what, path, this.#lastLoss)
      call.reject(i < this.#sent.size && isWrite(request) ? outcomeUnknown(error) : error)
    }
  }
}
