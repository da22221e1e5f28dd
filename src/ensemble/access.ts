/*
 * Loads the credentials and routes of a target in the form that the connection code expects.
 *
 * The resolver combines flags, client properties and the inventory. `accessOf` loads the TLS material, the SASL
 * mechanism and the AdminServer settings that every query takes, and `sessionAccess` adds the digest login for
 * sessions.
 */

import {
  isImplicitScheme,
  type TargetAdmin,
  type TargetAuth,
  type TargetSasl,
} from '../config/inventory/credentials.ts'
import type { TlsFiles } from '../config/inventory/inventory.ts'
import type { AdminAccess } from '../net/admin/admin-server.ts'
import type { SaslMechanism } from '../net/client/types.ts'
import type { TlsMaterial } from '../net/exchange.ts'
import type { Routes } from '../net/transport.ts'
import { ZkopsError } from '../support/errors.ts'
import { passwordOf } from './inventory/password.ts'
import type { Target } from './inventory/target.ts'
import { routesOf } from './routes.ts'

/** Everything that a query or a session needs, except for a password that may require a prompt. */
export interface Access {
  readonly timeoutMs: number
  readonly tls: TlsMaterial | null
  readonly sasl: SaslMechanism | null
  readonly admin: AdminAccess | null
  readonly routes: Routes | null
}

/** Throws `usage` and `input.*`. */
export async function accessOf(target: Target): Promise<Access> {
  const { timeoutMs, tls, sasl, auth, admin } = target

  return {
    timeoutMs,
    routes: routesOf(target),
    tls: await tlsMaterial(tls),
    sasl: sasl === undefined ? await storedSaslLogin(auth) : await sharedMechanism(sasl, timeoutMs),
    admin: admin === undefined ? null : await adminAccess(admin),
  }
}

/** Throws `input.*`. */
export async function tlsMaterial(files: TlsFiles | null): Promise<TlsMaterial | null> {
  if (files === null) return null
  const { readTlsFiles } = await import('./tls-files.ts')
  return readTlsFiles(files)
}

/** All sessions of a command share one mechanism, and with it the Kerberos tickets. */
const mechanisms = new WeakMap<TargetSasl, Promise<SaslMechanism>>()

function sharedMechanism(sasl: TargetSasl, timeoutMs: number): Promise<SaslMechanism> {
  return mechanisms.getOrInsertComputed(sasl, async () => {
    const { saslMechanism } = await import('./sasl-login.ts')
    return saslMechanism(sasl, timeoutMs)
  })
}

/** The login of `--auth-scheme sasl`. If its password needs a prompt, only the command's own sessions get it. */
async function storedSaslLogin(auth: TargetAuth | null): Promise<SaslMechanism | null> {
  if (auth?.scheme !== 'sasl' || auth.password.kind === 'prompt') return null
  const { digestMd5 } = await import('../net/client/sasl/digest-md5.ts')
  return digestMd5({ user: auth.user, password: await passwordOf(auth, async () => '') })
}

const adminPasswords = new WeakMap<TargetAdmin, Promise<string>>()

async function adminAccess(admin: TargetAdmin): Promise<AdminAccess> {
  const { auth } = admin
  const tls = await tlsMaterial(admin.tls)
  if (auth === null) return { tls, auth }
  if (isImplicitScheme(auth.scheme)) return { tls, auth: { scheme: auth.scheme, credentials: null } }
  const password = adminPasswords.getOrInsertComputed(admin, () => passwordOf(auth, noAdminPassword))
  return { tls, auth: { scheme: auth.scheme, credentials: `${auth.user}:${await password}` } }
}

async function noAdminPassword(): Promise<never> {
  throw new ZkopsError('usage', 'the password of the AdminServer user is missing', {
    hint: 'Pass --admin-password-file or set ZKOPS_ADMIN_PASSWORD.',
  })
}
