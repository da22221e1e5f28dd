/*
 * Collects the certificate dates for a health check with as few handshakes as possible. The chains that the probes of
 * the client ports have received are reused, and members that are down are not contacted.
 */

import type { TargetServer } from '../../config/inventory/target.ts'
import type { Member } from '../../config/member.ts'
import { hasAnswered } from '../../ensemble/client-ports/configured.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { memberKey, type Overview } from '../../ensemble/overview.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import type { CertificateValidity } from './certs/validity.ts'
import type { DetailOptions, HealthDetails } from './details.ts'

/** Skips quorum and election ports: each handshake adds a line to the server log, and checks run every minute. */
export async function certificatesOf(
  target: Target,
  { members }: Overview,
  configs: readonly Member[],
  clientPorts: HealthDetails['clientPorts'],
  options: DetailOptions,
): Promise<readonly CertificateValidity[]> {
  const mayUseTls =
    target.tls !== null || configs.length > 0 || target.servers.some(({ ports }) => ports.secure !== null)
  const probedPorts = members.flatMap((member) => {
    const ports = clientPorts?.get(memberKey(member)) ?? []
    return ports
      .filter(({ kind }) => kind === 'tls')
      .map(({ host, port, probe }) => ({ member: member.address.id, host, port, chain: probe.chain ?? [] }))
  })
  if (!mayUseTls && probedPorts.length === 0) return []

  // `clientCertificates` contacts the TLS ports of the servers in its target. If nothing is configured for TLS, it gets
  // no servers and only reads the chains of the probed ports.
  const tlsTarget = handshakeTarget(mayUseTls ? target : { ...target, servers: [] }, members, options)
  const { clientCertificates } = await import('./certs/validity.ts')
  return clientCertificates(tlsTarget, configs, options.signal, probedPorts)
}

/** Narrows the target to the members that responded, or failed with a TLS error, which a certificate may have caused. */
function handshakeTarget(
  target: Target,
  members: readonly ObservedMember[],
  { sparesClientPorts }: DetailOptions,
): Target {
  const addresses = members
    .filter(({ answer, failures }) => answer !== null || failures.some(({ code }) => code === 'server.tls'))
    .map(({ address }) => address)
  const wasQueriedWithTls = (id: number): boolean =>
    target.tls !== null && members.some((member) => member.address.id === id && hasAnswered(member))
  const isSpared = (id: number): boolean => sparesClientPorts === true && !wasQueriedWithTls(id)
  return {
    ...target,
    servers: target.servers
      .filter(({ id }) => addresses.some((address) => address.id === id))
      .map((server) => (isSpared(server.id) ? withoutSecurePort(server) : server)),
    connect: target.connect.filter(({ host, port }) =>
      addresses.some((address) => address.host === host && (address.clientPort ?? address.securePort) === port),
    ),
  }
}

/** Hides the TLS client port from the certificate check, so that the port gets no handshake. */
function withoutSecurePort(server: TargetServer): TargetServer {
  return { ...server, ports: { ...server.ports, secure: null } }
}
