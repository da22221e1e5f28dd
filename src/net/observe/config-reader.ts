/* Reads a member's /zookeeper/config. The session that reads it also shows the id of that member. */

import { isCode } from '../../support/errors.ts'
import { getOrInsert } from '../../support/group.ts'
import { isLoginFailure } from '../client/sasl/errors.ts'
import type { ConfigZnode } from './from-client.ts'
import { isInQuorum, type ObservedMember, type ObserveOptions, type SourceFailure } from './model.ts'
import { failureOf } from './source.ts'

/** True for a serving member of 3.5 or later. The configuration of a standalone server lists no other members. */
export function hasConfigZnode({ answer }: ObservedMember): boolean {
  const { version = null, refusesClients = false } = answer ?? {}
  return isInQuorum({ answer }) && !refusesClients && version !== null && !version.startsWith('3.4.')
}

export const isReadFailure = (result: ConfigZnode | SourceFailure): result is SourceFailure => 'code' in result

/** Reads /zookeeper/config through a session, and logs in only if the server denies anonymous access. */
export async function readConfig(
  { address, answer }: ObservedMember,
  { timeoutMs, tls, sasl, routes, login, signal = new AbortController().signal }: ObserveOptions,
): Promise<ConfigZnode | SourceFailure> {
  const { configZnode } = await import('./from-client.ts')
  const context = { address, answer, tls, sasl, routes, deadline: performance.now() + timeoutMs, signal }
  return configZnode(context)
    .catch(async (error) => {
      const auth = isCode(error, 'server.no-auth', 'server.session-closed-require-sasl') ? await login?.() : null
      if (auth == null) throw error
      return configZnode(context, auth)
    })
    .catch((error) => {
      if (sasl != null && !sasl.isImplicit && isLoginFailure(error)) throw error
      return failureOf('client', error)
    })
}

/** Reads from each member at most once, and remembers the failures. */
export class ConfigReader {
  readonly #mayOpenSessions: boolean
  readonly #options: ObserveOptions
  readonly #reads = new Map<ObservedMember, Promise<ConfigZnode | SourceFailure>>()

  constructor({ mayOpenSessions }: { readonly mayOpenSessions: boolean }, options: ObserveOptions) {
    this.#mayOpenSessions = mayOpenSessions
    this.#options = options
  }

  /** Null if the read is not possible or fails. */
  async read(member: ObservedMember): Promise<ConfigZnode | null> {
    if (!this.#mayOpenSessions || !hasConfigZnode(member)) return null
    const result = await getOrInsert(this.#reads, member, () => readConfig(member, this.#options))
    return isReadFailure(result) ? null : result
  }

  /** Undefined if the read has succeeded or was never tried. */
  async failureAt(member: ObservedMember): Promise<SourceFailure | undefined> {
    const result = await this.#reads.get(member)
    return result !== undefined && isReadFailure(result) ? result : undefined
  }
}
