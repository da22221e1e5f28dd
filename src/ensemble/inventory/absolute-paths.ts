/*
 * Resolves the paths of credentials and backups in an inventory, so that they do not depend on the working directory.
 */

import { dirname, join, resolve } from 'node:path'
import type { TargetBase } from '../../config/inventory/build-target.ts'
import type { InventoryAdmin } from '../../config/inventory/inventory.ts'

/** Relative paths in an inventory are resolved against its directory. */
export function withPaths(base: TargetBase, file: string, home: string): TargetBase {
  const absolutePath = (path: string): string =>
    path.startsWith('~/') ? join(home, path.slice('~/'.length)) : resolve(dirname(file), path)
  const optionalPath = <Unset extends null | undefined>(path: string | Unset): string | Unset =>
    path ? absolutePath(path) : path
  const withCredentialPaths = ({ tls, auth, clientConfig }: InventoryAdmin): InventoryAdmin => ({
    tls: tls && { ...tls, ca: optionalPath(tls.ca), cert: optionalPath(tls.cert), key: optionalPath(tls.key) },
    auth: auth && { ...auth, passwordFile: optionalPath(auth.passwordFile) },
    clientConfig: optionalPath(clientConfig),
  })
  const credentialPaths = {
    ...withCredentialPaths(base),
    jaas: optionalPath(base.jaas),
    admin: base.admin && withCredentialPaths(base.admin),
  }
  if (base.backup === undefined) return { ...base, ...credentialPaths }
  const { repo, identity } = base.backup
  const backup = {
    ...base.backup,
    repo: repo.includes('://') ? repo : absolutePath(repo),
    identity: identity === undefined ? undefined : absolutePath(identity),
  }
  return { ...base, ...credentialPaths, backup }
}
