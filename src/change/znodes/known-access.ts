/* Matches the caller's identities against ACL entries. */

import { BlockList, isIP } from 'node:net'
import { superDigest } from '../../config/super-digest.ts'
import { PERM } from '../../formats/txnlog/perms.ts'
import type { Identity } from '../../net/client/types.ts'
import type { Access } from './access.ts'
import { identityText } from './acl.ts'
import type { Connection } from './connection.ts'
import type { Acl } from './model.ts'

/**
 * Derives the access that follows from the caller's identities, without a request. `reportedIdentities` is the server's
 * reply to whoAmI, or undefined if the server does not support that request.
 */
export function knownAccess(
  login: Connection['login'],
  reportedIdentities: readonly Identity[] | undefined,
  digestAlgorithm: string | undefined,
): Pick<Access, 'identified' | 'names' | 'ownEntry' | 'grants' | 'expand'> {
  const identities = [
    ...(reportedIdentities ?? []).filter(({ scheme }) => scheme !== 'digest'),
    ...digestIdentity(login.auth, digestAlgorithm),
  ]
  const isSuperuser = identities.some(({ scheme }) => scheme === 'super')
  const loginIdentities = identities.filter(({ scheme }) => scheme !== 'ip' && scheme !== 'super')
  const isAuthenticated = loginIdentities.length > 0 || login.auth != null || login.sasl != null

  const appliesToCaller = ({ scheme, id }: Acl): boolean => {
    if (scheme === 'world') return true
    if (scheme === 'auth') return isAuthenticated
    const isNamed = ({ user }: Identity): boolean => user === id || (scheme === 'ip' && isInIpv4Subnet(user, id))
    return identities.some((identity) => identity.scheme === scheme && isNamed(identity))
  }
  const grants: Access['grants'] = (acl, perms) => {
    if (isSuperuser) return true
    const grantedPerms = acl.reduce((sum, entry) => (appliesToCaller(entry) ? sum | entry.perms : sum), 0)
    return (grantedPerms & perms) === perms
  }
  // The server stores an `auth` entry as one entry for each identity with which the caller has logged in.
  const expandEntry = (entry: Acl): Acl | Acl[] => {
    if (entry.scheme !== 'auth' || loginIdentities.length === 0) return entry
    return loginIdentities.map(({ scheme, user }) => ({ perms: entry.perms, scheme, id: user }))
  }
  const ownIdentity = isAuthenticated ? { scheme: 'auth', id: '' } : { scheme: 'world', id: 'anyone' }

  return {
    identified: reportedIdentities !== undefined,
    names: identities.map(({ scheme, user }) => identityText({ scheme, id: user })),
    ownEntry: { perms: PERM.all, ...ownIdentity },
    grants,
    expand: (acl) => acl.flatMap(expandEntry),
  }
}

/**
 * Servers report a digest login without the hash that ACLs contain, so this identity is computed from the credentials.
 */
function digestIdentity(auth: Connection['login']['auth'], algorithm: string | undefined): readonly Identity[] {
  if (auth?.scheme !== 'digest') return []
  const [user, ...passwordParts] = auth.credentials.split(':')
  return [{ scheme: 'digest', user: superDigest(user!, passwordParts.join(':'), algorithm) }]
}

function isInIpv4Subnet(address: string, subnet: string): boolean {
  const [network = '', bits = ''] = subnet.split('/')
  const isIpv4 = isIP(network) === 4 && isIP(address) === 4
  const isPrefixLength = /^\d+$/.test(bits) && Number(bits) <= 32
  if (!isIpv4 || !isPrefixLength) return false
  const subnetMatcher = new BlockList()
  subnetMatcher.addSubnet(network, Number(bits))
  return subnetMatcher.check(address)
}
