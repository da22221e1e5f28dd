/* Certificate expiry dates for frequent checks, from client ports, AdminServer ports and key stores. */

import type { X509Certificate } from 'node:crypto'
import { storesOf } from '../../../config/files/member-store.ts'
import { type Member, memberId } from '../../../config/member.ts'
import { expiryOf, oneLine, startOf } from '../../../config/security/certificate.ts'
import { tlsMaterial } from '../../../ensemble/access.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { routesOf } from '../../../ensemble/routes.ts'
import { certificatesIn } from '../../../ensemble/security/caller.ts'
import { servedChain } from '../../../net/served-chain.ts'
import { CALLER } from './found-chains.ts'
import { type TlsPort, tlsPorts } from './sources.ts'

export interface CertificateValidity {
  readonly member: number | null
  readonly where: string
  readonly subject: string
  readonly fromMs: number
  readonly toMs: number
  /** zkops itself presents the certificate. */
  readonly isCaller?: boolean
}

/** A client port whose handshake the caller has already made and judged. */
interface ProbedPort extends Pick<TlsPort, 'member' | 'host' | 'port'> {
  readonly chain: readonly X509Certificate[]
}

export async function clientCertificates(
  target: Target,
  configs: readonly Member[],
  signal: AbortSignal,
  probedPorts: readonly ProbedPort[] = [],
): Promise<readonly CertificateValidity[]> {
  const ports = tlsPorts(target, configs, false)
    .filter(({ kind, certain }) => (kind === 'client' && certain) || kind === 'admin')
    .filter(({ host, port }) => !probedPorts.some((other) => other.host === host && other.port === port))
  const material = await tlsMaterial(target.tls)
  const options = { timeoutMs: target.timeoutMs, routes: routesOf(target), signal }
  const fromHandshakes = await Promise.all(
    ports.map(async ({ member, kind, host, port }) => {
      // A server that requires a client certificate would log each check as a rejected client.
      const closeAfterChain = kind === 'client' && target.tls === null
      const handshake = await servedChain({ host, port, tls: material }, { ...options, closeAfterChain })
      const chain = handshake.state === 'tls' ? handshake.chain : []
      return chain.map((certificate) => validityOf(member, `${kind} port ${host}:${port}`, certificate))
    }),
  )
  const fromProbes = probedPorts.flatMap(({ member, host, port, chain }) =>
    chain.map((certificate) => validityOf(member, `client port ${host}:${port}`, certificate)),
  )
  const fromCaller = certificatesIn(material?.cert).map((certificate) => ({
    ...validityOf(null, CALLER, certificate),
    isCaller: true,
  }))
  return mergeDuplicates([...fromCaller, ...fromProbes, ...fromHandshakes.flat(), ...configs.flatMap(storeValidities)])
}

/** Merges the occurrences of each certificate of a member into one entry. */
function mergeDuplicates(validities: readonly CertificateValidity[]): readonly CertificateValidity[] {
  const groups = Map.groupBy(
    validities,
    ({ member, subject, fromMs, toMs }) => `${member} ${subject} ${fromMs} ${toMs}`,
  )
  const locationsOf = (group: typeof validities) => [...new Set(group.map(({ where }) => where))]
  return [...groups.values()].map((group) => ({ ...group[0]!, where: locationsOf(group).join(', ') }))
}

function storeValidities(config: Member): readonly CertificateValidity[] {
  const id = memberId(config)
  return storesOf(config).flatMap(({ role, location, outcome }) => {
    const chain = outcome.state === 'opened' && role === 'keyStore' ? outcome.own : []
    return chain.map((certificate) => validityOf(id === null ? null : Number(id), location.value, certificate))
  })
}

function validityOf(member: number | null, where: string, certificate: X509Certificate): CertificateValidity {
  return {
    member,
    where,
    subject: oneLine(certificate.subject),
    fromMs: startOf(certificate),
    toMs: expiryOf(certificate),
  }
}
