/*
 * Decides which calls of sudo get the password.
 *
 * 1. A command first runs with `sudo -n`, so a login that needs no password never sees it.
 * 2. If sudo refuses, a check shows whether it asks for a password. Only then is the password read.
 * 3. The password is tried on one login at a time. After the first rejection, no further login gets it.
 * 4. The commands of a login that has accepted it answer the prompt of their sudo.
 */
import { nullUnlessFatal } from '../../../support/errors.ts'
import { onShutdown } from '../../../support/shutdown.ts'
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
  readonly problem?: string
}

const outcomeByLogin = new Map<string, Promise<Outcome>>()
const accessByLogin = new Map<string, Access>()
let password: string | undefined
/** Set once the password must not be tried again. */
let rejection: Outcome | undefined
let lastTry: Promise<unknown> = Promise.resolve()

async function forget(): Promise<void> {
  outcomeByLogin.clear()
  accessByLogin.clear()
  password = undefined
  rejection = undefined
}

/** Undefined until `unlock` has found a way. */
export const accessOf = ({ login }: SudoCall): Access | undefined => accessByLogin.get(login)

/** Call this after `sudo -n` has refused. All calls of a login share one check. Throws `interrupted`. */
export function unlock(sudo: SudoCall): Promise<Outcome> {
  onShutdown(forget)
  return outcomeByLogin.getOrInsertComputed(sudo.login, () => outsideTimeLimits(() => checkLogin(sudo)))
}

/** Call this if sudo rejects a password that it had accepted. It has then been changed during the run. */
export function revoke({ host }: SudoCall): void {
  reject(`sudo on ${host} no longer accepts the password ${sudoPasswordSource()!.origin}`)
  accessByLogin.clear()
  outcomeByLogin.clear()
}

function reject(why: string): Outcome {
  rejection ??= { retries: false, problem: `${why}. It is not tried again, so that no account is locked` }
  return rejection
}

function grant({ login }: SudoCall, access: Access): Outcome {
  accessByLogin.set(login, access)
  return { retries: true }
}

/** The host may have been lost for a moment, so its next refusal is checked again. */
function leaveOpen({ login }: SudoCall): Outcome {
  outcomeByLogin.delete(login)
  return { retries: false }
}

async function checkLogin(sudo: SudoCall): Promise<Outcome> {
  const check = await checkSudo(sudo).catch(nullUnlessFatal)
  if (check?.status === undefined) return leaveOpen(sudo)
  if (!check.hasAsked) return grant(sudo, { kind: 'as-written' })
  const thisTry = lastTry.then(() => tryPassword(sudo, sudoPasswordSource()!))
  lastTry = thisTry.catch(() => {})
  return thisTry
}

async function tryPassword(sudo: SudoCall, source: SudoPasswordSource): Promise<Outcome> {
  if (rejection !== undefined) return rejection
  password ??= await source.read(sudo.host)
  if (password === '') return { retries: false, problem: `sudo on ${sudo.host} needs a password, but none was given` }

  const check = await checkSudo(sudo, password).catch(nullUnlessFatal)
  if (check?.hasAsked === false) return leaveOpen(sudo)
  if (check?.status === 0) return grant(sudo, { kind: 'password', password })
  // A check without a result may have used up an attempt too.
  const verb = check?.status === undefined ? 'did not confirm' : 'rejected'
  return reject(`sudo on ${sudo.host} ${verb} the password ${source.origin}`)
}
