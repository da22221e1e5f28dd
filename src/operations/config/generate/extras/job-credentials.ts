/*
 * Turns the credentials in zkops.yaml into flags for a scheduled job. A job cannot use the operator's environment
 * variables or personal files, or a path that needs quoting. It reads such a credential from /etc/zkops/NAME.*.
 */

import type { TargetBase } from '../../../../config/inventory/build-target.ts'
import { credentialFlags, type PortOptions } from '../../../../config/inventory/credentials.ts'
import type { InventoryAdmin } from '../../../../config/inventory/inventory.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import { homeDirectory } from '../../../../support/user.ts'

/** TLS is enabled only by a flag with a value, so empty TLS settings name the CA certificates of the system. */
const SYSTEM_CAS = '/etc/ssl/certs/ca-certificates.crt'
/** An argument that needs no quoting in any job format. */
export const PLAIN_WORD = /^[\p{L}\w./:@+=,-]+$/u
const USUAL_HOMES = /^\/(home|root)\//

export interface CredentialCopy {
  readonly flag: string
  readonly source: string
  readonly copy: string
}

export const isPersonal = (path: string): boolean => USUAL_HOMES.test(path) || path.startsWith(`${homeDirectory()}/`)

export function credentialArgs(inventory: TargetBase, name: string): readonly string[] {
  const copies = credentialCopies(inventory, name)
  return flagsOf(inventory, name).flatMap(([flag, value]) => {
    if (typeof value !== 'string' || value === '') return []
    return [`--${flag}`, copies.find((candidate) => candidate.flag === flag)?.copy ?? value]
  })
}

/** The files that a job cannot read in place. The job formats have no common quoting. */
export function credentialCopies(inventory: TargetBase, name: string): readonly CredentialCopy[] {
  return flagsOf(inventory, name).flatMap(([flag, source]) => {
    if (typeof source !== 'string' || !source.startsWith('/')) return []
    return isPersonal(source) || !PLAIN_WORD.test(source) ? [{ flag, source, copy: `/etc/zkops/${name}.${flag}` }] : []
  })
}

export const hasPersonalFiles = (inventory: TargetBase): boolean =>
  credentialCopies(inventory, '').some(({ source }) => isPersonal(source))

function flagsOf(inventory: TargetBase, name: string): readonly (readonly [string, string | boolean | undefined])[] {
  const admin = inventory.admin && portOptions(inventory.admin, `/etc/zkops/${name}.admin-password`)
  const client = portOptions(inventory, `/etc/zkops/${name}.password`)
  // The login of zkCli.sh is left out: a check needs none, and its host or user may be unable to read the files.
  return Object.entries(credentialFlags({ ...client, jaas: inventory.jaas, admin }))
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
  throw new ZkopsError('usage', `the jobs cannot log in as "${login.user}": that name would need quoting`, {
    hint: 'Generate the jobs from an inventory whose user has only letters, digits and . _ @ - in its name.',
  })
}
