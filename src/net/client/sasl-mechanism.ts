import type { Address } from './resolve.ts'

/** An authentication mechanism. The client starts a new exchange on every connection, before any other request. */
export interface SaslMechanism {
  /** For messages, such as `DIGEST-MD5`. */
  readonly name: string
  /** `host` is the server name that the user specified, and `reached` is its address. An error ends the session. */
  start(host: string, reached?: Address): Promise<SaslExchange>
}

export interface SaslExchange {
  /** Whether the login has succeeded. It must be true once `step` has returned null. */
  readonly complete: boolean
  /**
   * Returns the next token to send, or null if there is none. The challenge is null for the first token, and if the
   * server replied without one. An error ends the session.
   */
  step(challenge: Buffer | null): Promise<Buffer | null>
}
