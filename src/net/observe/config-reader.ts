/* Reads a member's /zookeeper/config. The session that reads it also shows the id of that member. */

import { isCode } from '../../support/errors.ts'
import { isLoginFailure } from '../client/sasl/errors.ts'
import type { ConfigZnode } from './from-client.ts'
import { isInQuorum, type ObservedMember, type ObserveOptions, type SourceFailure } from './model.ts'
import { failureOf } from './source.ts'

/** True for a serving member of 3.5 or later. The configuration of a standalone server lists no other members. */
export function hasConfigZnode({ answer }: ObservedMember): boolean {
  const { version = null, refusesClients = false } = answer ?? {}
  return isInQuorum({ answer }) && !refusesClients && version !== null && !version.startsWith('3.4.')
}

const isReadFailure = (result: ConfigZnode | SourceFailure): result is SourceFailure => 'code' in result

/** Reads /zookeeper/config through a session. Null if that fails, even because the login is rejected. */
export function readConfig(member: ObservedMember, options: ObserveOptions): Promise<ConfigZnode | null> {
  return readOrThrow(member, options).catch(() => null)
}

/** Uses `login` only if the server denies anonymous access. If it rejects the SASL login, it may still allow that. */
async function readOrThrow(
  { address, answer }: ObservedMember,
  { timeoutMs, tls, sasl, routes, login, signal = new AbortController().signal }: ObserveOptions,
): Promise<ConfigZnode> {
  const { configZnode } = await import('./from-client.ts')
  const context = { address, answer, tls, sasl, routes, deadline: performance.now() + timeoutMs, signal }
  return configZnode(context).catch(async (error) => {
    if (isLoginFailure(error)) return configZnode({ ...context, sasl: null }).catch(() => Promise.reject(error))
    const auth = isCode(error, 'server.no-auth', 'server.session-closed-require-sasl') ? await login?.() : null
    if (auth == null) throw error
    return configZnode(context, auth)
  })
}

/** Reads from each member at most once, and remembers the failures. */
export class ConfigReader {
  readonly #options: ObserveOptions
  readonly #reads = new Map<ObservedMember, Promise<ConfigZnode | SourceFailure>>()
  readonly #rejections = new Map<ObservedMember, unknown>()

  constructor(options: ObserveOptions) {
    this.#options = options
  }

  /** Null if the read is not possible or fails. */
  async read(member: ObservedMember): Promise<ConfigZnode | null> {
    if (this.#options.discover === false || !hasConfigZnode(member)) return null
    const result = await this.#reads.getOrInsertComputed(member, () =>
      readOrThrow(member, this.#options).catch((error) => {
        if (isLoginFailure(error)) this.#rejections.set(member, error)
        return failureOf('client', error)
      }),
    )
    return isReadFailure(result) ? null : result
  }

  hasRejectedLogin(member: ObservedMember): boolean {
    return this.#rejections.has(member)
  }

  /** Throws the error of a login that the user has specified, if every serving member has rejected it. */
  throwIfAllRejected(members: readonly ObservedMember[]): void {
    const { sasl } = this.#options
    const serving = members.filter(hasConfigZnode)
    if (sasl == null || sasl.isImplicit || serving.length === 0) return
    if (serving.every((member) => this.hasRejectedLogin(member))) throw this.#rejections.get(serving[0]!)
  }

  /** Undefined if the read has succeeded or was never tried. */
  async failureAt(member: ObservedMember): Promise<SourceFailure | undefined> {
    const result = await this.#reads.get(member)
    return result !== undefined && isReadFailure(result) ? result : undefined
  }
}
