/* Completes the login with which a repair compares a member's znodes with those of the running members. */

import { passwordOf, type SecretPrompt } from '../../../ensemble/inventory/password.ts'
import { findTarget, type LiveOptions } from '../../../ensemble/inventory/target.ts'
import { ignoreKinds } from '../../../support/errors.ts'

export interface RepairLogin {
  readonly live: LiveOptions
  /** For the plan. */
  readonly notes: readonly string[]
}

/** Prompts once, because a repair opens several sessions. Without a terminal, it goes on without the login. */
export async function withEnteredPassword(live: LiveOptions, prompt: SecretPrompt): Promise<RepairLogin> {
  // The repair itself reports a target that cannot be used.
  const auth = (await findTarget(live).catch(ignoreKinds('usage', 'input')))?.target.auth
  if (auth?.password.kind !== 'prompt') return { live, notes: [] }
  const password = await passwordOf(auth, prompt).catch(ignoreKinds('usage'))
  if (password != null) return { live: { ...live, enteredPassword: () => password }, notes: [] }
  const gap = `the login of ${auth.user} was not used, so znodes that need it are not compared`
  return { live, notes: [`${gap}. Set ZKOPS_PASSWORD or pass --password-file`] }
}
