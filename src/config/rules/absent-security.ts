/* Notes about security features that are not in use. A trusted network may need none, so they never fail a run. */

import type { Finding } from '../../support/finding.ts'
import { OTHER_FINDINGS } from '../findings.ts'
import { isReadBy, keySpec } from '../keys/table.ts'
import { effectiveOf, isOn, type Member, memberId, numberOf } from '../member.ts'
import type { Release } from '../release.ts'
import { isEnsembleMember, isMembershipUnknown, ownEntries } from '../topology.ts'
import { lintFinding } from './rule.ts'

export function absentSecurity(member: Member, release: Release): readonly Finding[] {
  const isEnabled = (key: string): boolean => isReadBy(keySpec(key)!, release) && isOn(member, key, release)
  const needsCertificate = (key: string): boolean => effectiveOf(member, key, release)?.toLowerCase() === 'need'
  // A port is set by clientPort or secureClientPort, where 0 disables it, or by the member's own server entry.
  const hasPort = (kind: 'client' | 'secureClient'): boolean =>
    Boolean(numberOf(member, `${kind}Port`, release)) || ownEntries(member).some((entry) => entry[kind] != null)

  const hasPeers = isEnsembleMember(member) || isMembershipUnknown(member)
  // Release 3.4 has no client TLS.
  const hasClientTls = release.minor > 4 && (hasPort('secureClient') || isEnabled('client.portUnification'))

  // Peer certificates do not count with port unification, nor client certificates beside a plaintext client port.
  const requiresPeerCertificates =
    isEnabled('sslQuorum') && !isEnabled('portUnification') && needsCertificate('ssl.quorum.clientAuth')
  const requiresClientCertificates = hasClientTls && !hasPort('client') && needsCertificate('ssl.clientAuth')
  const authenticatesPeers = requiresPeerCertificates || isEnabled('quorum.auth.serverRequireSasl')
  const authenticatesClients =
    requiresClientCertificates || isEnabled('sessionRequireClientSASLAuth') || isEnabled('enforce.auth.enabled')

  const gaps = new Map<string, string>()
  if (hasPeers && !isEnabled('sslQuorum')) {
    gaps.set('sslQuorum', 'no quorum TLS: traffic between servers is not encrypted')
  }
  if (hasPeers && !authenticatesPeers) {
    gaps.set('quorum.auth.serverRequireSasl', 'no quorum authentication: any host can act as a peer')
  }
  if (!hasClientTls) gaps.set('secureClientPort', 'no client TLS: data and passwords of clients are not encrypted')
  if (!authenticatesClients) {
    gaps.set('sessionRequireClientSASLAuth', 'no client authentication is required: only ACLs limit access')
  }

  const { remedy } = OTHER_FINDINGS['config.not-secured']
  const details = { file: member.file, member: memberId(member)?.toString(), remedy }
  return [...gaps].map(([key, message]) => lintFinding('config.not-secured', 'INFO', message, { ...details, key }))
}
