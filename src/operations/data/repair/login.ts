/* Completes the login with which a repair compares a member's znodes with those of the running members. */

import { passwordOf, type SecretPrompt } from '../../../ensemble/inventory/password.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { ignoreKinds } from '../../../support/errors.ts'

export interface RepairLogin {
  readonly live: FoundTarget
  /** For the plan. */
  readonly notes: readonly string[]
}

/** Prompts once, because a repair opens several sessions. Without a terminal, it goes on without the login. */
export async function withEnteredPassword(live: FoundTarget, prompt: SecretPrompt): Promise<RepairLogin> {
  const { auth } = live.target
  if (auth?.password.kind !== 'prompt') return { live, notes: [] }
  const password = await passwordOf(auth, prompt).catch(ignoreKinds('usage'))
  if (password != null) {
    // The password is behind a function, so that it is never serialized.
    const enteredAuth = { ...auth, password: { kind: 'entered', read: () => password } } as const
    return { live: { ...live, target: { ...live.target, auth: enteredAuth } }, notes: [] }
  }
  const gap = `the login of ${auth.user} was not used, so znodes that need it are not compared`
  return { live, notes: [`${gap}. Set ZKOPS_PASSWORD or pass --password-file`] }
}
