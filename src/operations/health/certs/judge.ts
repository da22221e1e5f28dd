/* Finds certificate problems: per certificate, per member, and between members. */

import { oneLine } from '../../../config/security/certificate.ts'
import { bySeverity, type Finding } from '../../../support/finding.ts'
import { certsFinding } from './findings.ts'
import { allChains, type CertificateCheckInput } from './found-chains.ts'
import { givenFindings } from './judge-given.ts'
import { rejections } from './judge-members.ts'
import { expiredAuthorities, renewalFindings } from './judge-renewal.ts'
import { badStores, staleCertificates } from './judge-stores.ts'
import { finding } from './report.ts'

export function judgeCertificates(input: CertificateCheckInput): readonly Finding[] {
  const foundChains = allChains(input)
  const faults = [
    ...renewalFindings(input, foundChains),
    ...expiredAuthorities(input, foundChains),
    ...rejections(input, foundChains),
    ...badStores(input),
    ...givenFindings(input),
  ]
  // A member that serves an outdated certificate needs a restart, which loads its stores. Only faults in files speak
  // against that restart; a fault in the served certificate is repaired by it.
  const fileFaults = faults.filter(({ file }) => file !== undefined)
  const portFindings = [...staleCertificates(input, fileFaults), ...failedPorts(input), ...refusedHandshakes(input)]
  return [...faults, ...portFindings, ...uncheckedPorts(input)].sort(bySeverity)
}

function* failedPorts({ ports }: CertificateCheckInput): Generator<Finding> {
  for (const { member, kind, host, port, served } of ports) {
    // Only the leader listens on its quorum port.
    if (served.state === 'tls' || (kind === 'quorum' && served.state === 'closed')) continue
    const isPlaintext = served.state === 'plain'
    const description = isPlaintext ? 'does not use TLS' : 'is not reachable'
    yield finding({
      code: isPlaintext ? 'certs.plain' : 'certs.unreachable',
      severity: 'warning',
      message: `the ${kind} port ${host}:${port} ${description}: ${served.why}`,
      member,
      remedy: isPlaintext && kind === 'client' ? PLAIN_CLIENT_PORT : undefined,
    })
  }
}

const PLAIN_CLIENT_PORT =
  'Check that this is the secureClientPort. A server that cannot load its stores, or whose Java disables all of ssl.ciphersuites, also closes every connection: search its log for "Failed to initialize a channel" and "No appropriate protocol"'

/** The other ports expect the certificate of a member, so they may refuse that of a client. */
function* refusedHandshakes({ ports, caller }: CertificateCheckInput): Generator<Finding> {
  if (caller.chain.length === 0) return
  const subject = oneLine(caller.chain[0]!.subject)
  const issuer = oneLine(caller.chain.at(-1)!.issuer)
  for (const { member, kind, host, port, served } of ports) {
    if (kind !== 'client' || served.state !== 'tls' || !served.refusedUs) continue
    yield finding({
      code: 'certs.rejected',
      severity: 'error',
      message: `the client port ${host}:${port} rejects the client certificate of ${subject}`,
      member,
      evidence: { subject, issuer },
      remedy: `If ${issuer} is an intermediate CA, append its certificate to the client certificate. Otherwise check the certificate's dates and usage, and ssl.trustStore of the server`,
    })
  }
}

function* uncheckedPorts(input: CertificateCheckInput): Generator<Finding> {
  const { unchecked: ids, lacksPeerPorts, ports, members, given } = input
  if (ports.length === 0 && given.length === 0 && members.every(({ stores }) => stores.length === 0)) {
    yield certsFinding('certs.none', 'info', 'no port or store is known to use TLS')
  }
  if (lacksPeerPorts) {
    const message = 'the quorum and election ports were not checked: no member has reported its server.N entries'
    const remedy = "Pass --config with a member's zoo.cfg, or add conf to 4lw.commands.whitelist"
    yield finding({ code: 'certs.not-checked', severity: 'info', message, member: null, remedy })
    return
  }
  if (ids.length === 0) return
  const message = `the quorum and election ports of server ${ids.join(', ')} were not checked: they are not known to use TLS`
  yield finding({ code: 'certs.not-asked', severity: 'info', message, member: null, evidence: { members: ids } })
}
