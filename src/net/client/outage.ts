import { ZkopsError } from '../../support/errors.ts'
import type { ConnectionEvent } from './types.ts'

/** Limits how long a session may stay disconnected while it waits for events and has no request that could time out. */
export class Outage {
  readonly #failure = Promise.withResolvers<never>()
  /** Rejects when a disconnection exceeds the time limit. */
  readonly tooLong = this.#failure.promise
  /** When the current disconnection began. */
  since: number | undefined
  onRestored: (readOnly: boolean) => void = () => {}
  readonly #limitMs: number
  #timer: NodeJS.Timeout | undefined

  constructor(limitMs: number) {
    this.#limitMs = limitMs
  }

  note(event: ConnectionEvent): void {
    this.end()
    this.since = event.type === 'lost' ? performance.now() : undefined
    if (event.type === 'restored') return this.onRestored(event.readOnly)
    const message = `no server has resumed the session within its timeout of ${this.#limitMs} ms`
    this.#timer = setTimeout(() => this.#failure.reject(new ZkopsError('server.timeout', message)), this.#limitMs)
  }

  end(): void {
    clearTimeout(this.#timer)
  }
}
