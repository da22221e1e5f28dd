/*
 * Chooses the login that `reconfig enable` sets up as the superuser: a generated one, or the one that the user has
 * passed.
 */

import type { SecretPrompt } from '../../../ensemble/inventory/password.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import type { DigestLogin } from '../../../net/client/sasl/digest-md5.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { type Sessions, sessionsFor } from '../sessions.ts'
import { type NewSuperuser, newSuperuser } from './superuser.ts'
import { hasSuperuser } from './superuser-edits.ts'
import type { Survey } from './survey.ts'

/**
 * The superuser that zkops sets up, if a member needs one. If other members already have a superuser, no second one is
 * created. The exception is an interrupted run, whose saved login is used for the remaining members.
 */
export function superuserToCreate({ members }: Survey, target: Target): NewSuperuser | undefined {
  if (members.every((member) => member.writable === true || hasSuperuser(member))) return undefined
  const superuser = newSuperuser(target)
  if (superuser?.exists) return superuser
  return members.some(hasSuperuser) ? undefined : superuser
}

export function sessionsAs({ user, password }: NewSuperuser, target: Target, signal: AbortSignal): Promise<Sessions> {
  const auth = { scheme: 'digest', user, password: { kind: 'prompt' } } as const
  return sessionsFor({ ...target, auth }, async () => password, signal)
}

export function loginOf({ auth }: Target, { credentials }: Sessions): DigestLogin | null {
  if (auth?.scheme !== 'digest' || credentials === null) return null
  return { user: auth.user, password: credentials.slice(auth.user.length + 1) }
}

/** A mistyped password would create an unusable superuser. */
export function withConfirmation(prompt: SecretPrompt): SecretPrompt {
  return async (question) => {
    const password = await prompt(question)
    if (password === (await prompt('Repeat the password: '))) return password
    throw new ZkopsError('usage', 'the two passwords differ')
  }
}
