/* One connection through a relay, as a stream that behaves like a socket. */
import { Duplex, type Readable, type Writable } from 'node:stream'
import { printfFormat } from '../../support/shell-words.ts'
import { RelayError, type Transport, type TransportUse } from '../transport.ts'

const LATE_RESPONSE = 'the response was delayed beyond the timeout'

export class RelayedSocket extends Duplex implements Transport {
  connecting = true
  /** The connection has ended on both sides, and the relay's streams no longer belong to it. */
  isFinished = false
  /** The relay, not the server, has ended the connection. */
  wasCut = false
  readonly #input: Writable
  readonly #output: Readable
  readonly #where: string
  readonly #isRequest: boolean
  readonly #startedAt = performance.now()
  readonly #fault = Promise.withResolvers<RelayError | null>()
  #delayMs = 0
  #sentAt: number | undefined
  #receivedAt = 0
  #receivedBytes = 0
  /** The bytes that arrived before zkops abandoned the connection. */
  #deliveredBytes = 0
  /** The number of bytes that the server sent. Infinite until the relay reports that the connection has closed. */
  #size = Number.POSITIVE_INFINITY

  /** Takes the standard input and output of the relay, and the server's address for messages. */
  constructor(input: Writable, output: Readable, where: string, use: TransportUse) {
    super({ allowHalfOpen: false })
    this.#input = input
    this.#output = output
    this.#where = where
    this.#isRequest = use === 'request'
  }

  /** The time from the first write to the last received byte, less the relay's round trip. 0 if nothing was sent. */
  get serverMs(): number {
    return Math.max(0, this.#receivedAt - (this.#sentAt ?? this.#receivedAt) - this.#delayMs)
  }

  /** Abandons the connection and waits for the relay's report. Null if the relay was not at fault. */
  async routeFault(): Promise<RelayError | null> {
    this.destroy()
    // The relay of an abandoned connection does not keep the process alive, so an idle timer does that while waiting.
    const keepAlive = setInterval(() => {}, 1000)
    return this.#fault.promise.finally(() => clearInterval(keepAlive))
  }

  /** The relay has connected. Returns how long that took, which is one round trip. */
  opened(): number {
    this.#delayMs = performance.now() - this.#startedAt
    this.connecting = false
    if (this.destroyed) this.failed('it connected too late')
    else this.emit('connect')
    return this.#delayMs
  }

  /** The relay could not connect. Without `why`, nothing listens on the port. */
  refused(why: string | null): void {
    if (why !== null) return this.failed(why)
    this.destroy(Object.assign(new Error(`connect ECONNREFUSED ${this.#where}`), { code: 'ECONNREFUSED' }))
  }

  received(bytes: Buffer): void {
    this.#receivedAt = performance.now()
    this.#receivedBytes += bytes.length
    if (!this.destroyed) {
      this.#deliveredBytes += bytes.length
      if (!this.push(bytes)) this.#output.pause()
    }
    this.#finishIfComplete()
  }

  /** The relay has closed its connection, on which the server has sent `size` bytes. */
  closedAfter(size: number): void {
    this.#size = size
    if (this.destroyed && this.#deliveredBytes < size) this.failed(LATE_RESPONSE)
    this.#finishIfComplete()
  }

  failed(why: string): void {
    const error = new RelayError(this.#where, why)
    this.#fault.resolve(error)
    this.#output.resume()
    this.destroy(error)
  }

  #finishIfComplete(): void {
    if (this.#receivedBytes < this.#size) return
    this.isFinished = true
    this.#output.resume()
    // A response ends when the server closes the connection. If zkops had given up by then, the response was late.
    const hasMissedEnd = this.#isRequest && this.destroyed && !this.wasCut
    const isLate = this.#deliveredBytes < this.#size || hasMissedEnd
    this.#fault.resolve(isLate ? new RelayError(this.#where, LATE_RESPONSE) : null)
    if (!this.destroyed) this.push(null)
  }

  override _read(): void {
    if (!this.isFinished) this.#output.resume()
  }

  override _write(bytes: Buffer, encoding: BufferEncoding, done: () => void): void {
    if (this.connecting) {
      this.once('connect', () => this._write(bytes, encoding, done))
    } else if (this.isFinished || bytes.length === 0) {
      done()
    } else {
      this.#sentAt ??= performance.now()
      // A failed write means that the relay has exited, and the relay reports that.
      this.#input.write(this.#isRequest ? `${printfFormat(bytes)}\n` : bytes, () => done())
    }
  }
}
