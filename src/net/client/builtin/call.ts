import type { Request } from '../../../formats/wire/requests.ts'

export interface Submission<T> {
  readonly request: Request<T>
  /** For errors: "cannot WHAT PATH". */
  readonly what: string
  readonly path: string
  /** Whether this is a multiRead, which fails with BatchRefused if smaller batches may succeed. */
  readonly batch?: boolean | undefined
  /** Called with the reply's error code before any later frame is handled. */
  readonly onReply?: ((error: number) => void) | undefined
}

/** A request in the queue. */
export interface Call extends Submission<unknown> {
  readonly submittedAt: number
  readonly resolve: (value: unknown) => void
  readonly reject: (error: unknown) => void
  /** Whether the request has timed out. If it was sent, its reply is still expected. */
  expired: boolean
  losses: number
  /** The window size when the request was last sent. */
  window: number
  /** When the server first throttled this request while it was the only one in flight. */
  throttledAt?: number
}
