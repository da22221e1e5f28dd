/* Matches the caller's identities against ACL entries. */

import { BlockList, isIP } from 'node:net'
import { superDigest } from '../../config/super-digest.ts'
import type { Identity } from '../../net/client/types.ts'
import type { Access } from './access.ts'
import { identityText, PERM } from './acl.ts'
import type { Connection } from './connection.ts'
import type { Acl } from './model.ts'

/** What follows from the caller's identities, without a request. */
export function knownAccess(
  login: Connection['login'],
  reported: readonly Identity[] | undefined,
  digestAlgorithm: string | undefined,
): Pick<Access, 'identified' | 'names' | 'ownEntry' | 'grants' | 'expand'> {
  const identities = [
    ...(reported ?? []).filter(({ scheme }) => scheme !== 'digest'),
    ...digestIdentity(login.auth, digestAlgorithm),
  ]
  const superuser = identities.some(({ scheme }) => scheme === 'super')
  const logins = identities.filter(({ scheme }) => scheme !== 'ip' && scheme !== 'super')
  const authenticated = logins.length > 0 || login.auth != null || login.sasl != null
  const matches = ({ scheme, id }: Acl): boolean => {
    if (scheme === 'world') return true
    if (scheme === 'auth') return authenticated
    const isNamed = ({ user }: Identity): boolean => user === id || (scheme === 'ip' && inSubnet(user, id))
    return identities.some((identity) => identity.scheme === scheme && isNamed(identity))
  }
  const grants: Access['grants'] = (acl, perms) => {
    if (superuser) return true
    const grantedPerms = acl.reduce((sum, entry) => (matches(entry) ? sum | entry.perms : sum), 0)
    return (grantedPerms & perms) === perms
  }
  const expandEntry = (entry: Acl): Acl | Acl[] => {
    if (entry.scheme !== 'auth' || logins.length === 0) return entry
    return logins.map(({ scheme, user }) => ({ perms: entry.perms, scheme, id: user }))
  }
  const ownIdentity = authenticated ? { scheme: 'auth', id: '' } : { scheme: 'world', id: 'anyone' }

  return {
    identified: reported !== undefined,
    names: identities.map(({ scheme, user }) => identityText({ scheme, id: user })),
    ownEntry: { perms: PERM.all, ...ownIdentity },
    grants,
    expand: (acl) => acl.flatMap(expandEntry),
  }
}

/** Servers report a digest login without its hash. */
function digestIdentity(auth: Connection['login']['auth'], algorithm: string | undefined): readonly Identity[] {
  if (auth?.scheme !== 'digest') return []
  const [user, ...password] = auth.credentials.split(':')
  return [{ scheme: 'digest', user: superDigest(user!, password.join(':'), algorithm) }]
}

function inSubnet(address: string, subnet: string): boolean {
  const [network = '', bits = ''] = subnet.split('/')
  const isIpv4 = isIP(network) === 4 && isIP(address) === 4
  const isPrefixLength = /^\d+$/.test(bits) && Number(bits) <= 32
  if (!isIpv4 || !isPrefixLength) return false
  const list = new BlockList()
  list.addSubnet(network, Number(bits))
  return list.check(address)
}
