/*
 * Turns the credentials in zkops.yaml into flags for a scheduled job. A job cannot use the operator's environment
 * variables, or a path that needs quoting. It reads such a credential from a file whose name begins with `pathPrefix`.
 */

import type { TargetBase } from '../../../../config/inventory/build-target.ts'
import { credentialFlags, type PortOptions } from '../../../../config/inventory/credentials.ts'
import type { InventoryAdmin } from '../../../../config/inventory/inventory.ts'
import { warn } from '../../../../support/warn.ts'

/** TLS is enabled only by a flag with a value, so empty TLS settings name the CA certificates of the system. */
const SYSTEM_CAS = '/etc/ssl/certs/ca-certificates.crt'
/** An argument that needs no quoting in any job format. */
export const PLAIN_WORD = /^[\p{L}\w./:@+=,-]+$/u
export function credentialArgs(inventory: TargetBase, pathPrefix: string): readonly string[] {
  const admin = inventory.admin && portOptions(inventory.admin, `${pathPrefix}.admin-password`)
  const { jaas, hostCredentials } = inventory
  const flags = credentialFlags({ ...portOptions(inventory, `${pathPrefix}.password`), jaas, hostCredentials, admin })
  // The job formats have no common quoting, so a job reads a copy of a file whose path needs it.
  const needsCopy = (value: string): boolean => value.startsWith('/') && !PLAIN_WORD.test(value)
  return Object.entries(flags).flatMap(([flag, value]) => {
    if (!value) return []
    if (value === true) return [`--${flag}`]
    return [`--${flag}`, needsCopy(value) ? `${pathPrefix}.${flag}` : value]
  })
}

/** A job does not have the operator's variables, so it reads such a password from `passwordFile`. */
function portOptions({ auth: login, tls, clientConfig }: InventoryAdmin, passwordFile: string): PortOptions {
  const auth = loginForJobs(login)
  const hasEmptyTls = tls !== null && clientConfig === undefined && Object.values(tls).every((value) => value === null)
  const defaultCa = hasEmptyTls ? SYSTEM_CAS : undefined
  const fileForVariable = auth?.passwordEnv ? passwordFile : undefined
  return {
    authUser: auth?.user,
    authScheme: auth?.scheme === 'digest' ? undefined : auth?.scheme,
    passwordFile: auth?.passwordFile ?? fileForVariable,
    tlsCa: tls?.ca ?? defaultCa,
    tlsCert: tls?.cert ?? undefined,
    tlsKey: tls?.key ?? undefined,
    tlsServername: tls?.servername ?? undefined,
    clientConfig,
  }
}

function loginForJobs(login: InventoryAdmin['auth']): InventoryAdmin['auth'] {
  if (!login?.user || PLAIN_WORD.test(login.user)) return login
  warn(`the jobs do not log in as "${login.user}", because that name would need quoting.`)
  return null
}
