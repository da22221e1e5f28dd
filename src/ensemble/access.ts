/* Loads the credentials of a target in the form that the connection code expects. */
import { isImplicitScheme, type TargetAdmin, type TargetSasl } from '../config/inventory/credentials.ts'
import type { TlsFiles } from '../config/inventory/inventory.ts'
import type { AdminAccess } from '../net/admin/admin-access.ts'
import type { SaslMechanism } from '../net/client/sasl-mechanism.ts'
import type { TlsMaterial } from '../net/exchange.ts'
import type { Routes } from '../net/transport.ts'
import { ZkopsError } from '../support/errors.ts'
import { getOrInsert } from '../support/group.ts'
import { passwordOf, type Target } from './inventory/target.ts'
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
  const { timeoutMs, tls, sasl, admin } = target
  const mechanism = async () => (await import('./sasl-login.ts')).saslMechanism(sasl!, timeoutMs)
  return {
    timeoutMs,
    routes: routesOf(target),
    tls: await tlsMaterial(tls),
    sasl: sasl === undefined ? null : await getOrInsert(mechanisms, sasl, mechanism),
    admin: admin === undefined ? null : await adminAccess(admin),
  }
}

/** Throws `input.*`. */
export async function tlsMaterial(files: TlsFiles | null): Promise<TlsMaterial | null> {
  return files === null ? null : (await import('./tls-files.ts')).readTlsFiles(files)
}

/** All sessions of a command share one mechanism, and with it the Kerberos tickets. */
const mechanisms = new WeakMap<TargetSasl, Promise<SaslMechanism>>()

const adminPasswords = new WeakMap<TargetAdmin, Promise<string>>()

async function adminAccess(admin: TargetAdmin): Promise<AdminAccess> {
  const { auth } = admin
  const tls = await tlsMaterial(admin.tls)
  if (auth === null) return { tls, auth }
  if (isImplicitScheme(auth.scheme)) return { tls, auth: { scheme: auth.scheme, credentials: null } }
  const password = getOrInsert(adminPasswords, admin, () => passwordOf(auth, noAdminPassword))
  return { tls, auth: { scheme: auth.scheme, credentials: `${auth.user}:${await password}` } }
}

async function noAdminPassword(): Promise<never> {
  throw new ZkopsError('usage', 'the password of the AdminServer user is missing', {
    hint: 'Pass --admin-password-file or set ZKOPS_ADMIN_PASSWORD.',
  })
}
