/*
 * Decides which calls of sudo get the password.
 *
 * 1. A command first runs with `sudo -n`, so a login that needs no password never sees it.
 * 2. If sudo refuses, a check shows whether it asks for a password. Only then is the password read.
 * 3. The password is tried on one login at a time. After the first rejection, no further login gets it.
 * 4. The commands of a login that has accepted it answer the prompt of their sudo.
 */
import { nullUnlessFatal } from '../../../support/errors.ts'
import { type SudoPasswordSource, sudoPasswordSource } from '../../../support/sudo-password.ts'
import { outsideTimeLimits } from '../time-limit.ts'
import type { SudoCall } from './call.ts'
import { checkSudo } from './check.ts'

/** `as-written`: sudo asks for no password. It may authenticate in another way, which -n would prevent. */
export type Access = { readonly kind: 'password'; readonly password: string } | { readonly kind: 'as-written' }

export interface Outcome {
  /** The command has not run, and may succeed now. */
  readonly retries: boolean
  /** Replaces the message of sudo. */
  readonly problem?: string | undefined
}

const loginsBySource = new WeakMap<SudoPasswordSource, Logins>()

/** Those of the running command. Undefined if it has no source of a password. */
export function currentLogins(): Logins | undefined {
  const source = sudoPasswordSource()
  return source && loginsBySource.getOrInsertComputed(source, () => new Logins(source))
}

export class Logins {
  readonly #source: SudoPasswordSource
  readonly #outcomes = new Map<string, Promise<Outcome>>()
  readonly #access = new Map<string, Access>()
  #password: Promise<string> | undefined
  /** Set once the password must not be tried again. */
  #rejection: Outcome | undefined
  #lastTry: Promise<unknown> = Promise.resolve()

  constructor(source: SudoPasswordSource) {
    this.#source = source
  }

  /** Undefined until `unlock` has found a way. */
  accessOf({ login }: SudoCall): Access | undefined {
    return this.#access.get(login)
  }

  /** Call this after `sudo -n` has refused. All calls of a login share one check. Throws `interrupted`. */
  unlock(sudo: SudoCall): Promise<Outcome> {
    return this.#outcomes.getOrInsertComputed(sudo.login, () => outsideTimeLimits(() => this.#check(sudo)))
  }

  /** Call this if sudo rejects a password that it had accepted. It has then been changed during the run. */
  revoke({ host }: SudoCall): void {
    this.#source.memory?.record(host)
    this.#giveUp(`sudo on ${host} no longer accepts the password ${this.#source.origin}`)
    this.#access.clear()
    this.#outcomes.clear()
  }

  async #check(sudo: SudoCall): Promise<Outcome> {
    const check = await checkSudo(sudo).catch(nullUnlessFatal)
    if (check?.status === undefined) return this.#leaveOpen(sudo)
    if (!check.hasAsked) return this.#grant(sudo, { kind: 'as-written' })
    const thisTry = this.#lastTry.then(() => this.#tryPassword(sudo))
    this.#lastTry = thisTry.catch(() => {})
    return thisTry
  }

  async #tryPassword(sudo: SudoCall): Promise<Outcome> {
    const { origin, memory, read } = this.#source
    if (this.#rejection !== undefined) return this.#rejection
    const earlierHost = memory?.rejectedOn()
    if (earlierHost !== undefined) return this.#giveUp(`sudo on ${earlierHost} rejected the password ${origin} earlier`)
    this.#password ??= read(sudo.host)
    const password = await this.#password
    if (password === '') return { retries: false, problem: `sudo on ${sudo.host} needs a password, but none was given` }

    const check = await checkSudo(sudo, password).catch(nullUnlessFatal)
    if (check?.hasAsked === false) return this.#leaveOpen(sudo)
    if (check?.status === 0) return this.#grant(sudo, { kind: 'password', password })
    // A check without a result may have used up an attempt too, but does not show that the password is wrong.
    if (check?.status === undefined) return this.#giveUp(`sudo on ${sudo.host} did not confirm the password ${origin}`)
    memory?.record(sudo.host)
    return this.#giveUp(`sudo on ${sudo.host} rejected the password ${origin}`)
  }

  #giveUp(why: string): Outcome {
    const until = this.#source.memory?.rejectedOn() === undefined ? '' : ' until you edit or touch that file'
    this.#rejection ??= {
      retries: false,
      problem: `${why}. So that no account is locked, it is not tried again${until}`,
    }
    return this.#rejection
  }

  #grant({ login }: SudoCall, access: Access): Outcome {
    this.#access.set(login, access)
    return { retries: true }
  }

  /** The host may have been lost for a moment, so its next refusal is checked again. */
  #leaveOpen({ login }: SudoCall): Outcome {
    this.#outcomes.delete(login)
    return { retries: false }
  }
}
