/*
 * health certs: checks the certificates that an ensemble presents on its ports and keeps in its stores.
 *
 *   1. Open the stores that each zoo.cfg names, with the passwords in that file.
 *   2. Perform one TLS handshake with each port, in parallel.
 *   3. Check validity dates, host names and trust, and compare the served certificates with the stored ones.
 */

import type { X509Certificate } from 'node:crypto'
import { type MemberStore, storesOf } from '../../../config/files/member-store.ts'
import { openStore } from '../../../config/files/open-store.ts'
import { type Member, memberId } from '../../../config/member.ts'
import { routesOf, tlsMaterial } from '../../../ensemble/access.ts'
import { type CertificateView, certificateView } from '../../../ensemble/certificate.ts'
import { type FoundTarget, findTarget, type LiveOptions } from '../../../ensemble/inventory/target.ts'
import { targetName } from '../../../ensemble/observe-target.ts'
import { servedChain } from '../../../net/served-chain.ts'
import { type Finding, hasError } from '../../../support/finding.ts'
import type { Count, IsoTime } from '../../../support/json-types.ts'
import { judgeCertificates } from './judge.ts'
import { configsOf, remoteConfigs, type TlsPort, tlsPorts } from './sources.ts'

export interface CertsOptions extends LiveOptions {
  /** Configuration files or directories. With these, ports are checked only if a flag also selects an ensemble. */
  readonly files: readonly string[]
  /** All members use quorum TLS, so a handshake with their quorum and election ports is safe. */
  readonly quorumTls: boolean
  readonly warnMs: number
  readonly criticalMs: number
  readonly signal: AbortSignal
}

export interface PortCertificates extends Omit<TlsPort, 'certain'> {
  readonly state: 'tls' | 'plain' | 'closed' | 'silent' | 'unreachable'
  readonly protocol: string | null
  /** @description The port requires a trusted client certificate, and zkops presented none that it trusts. */
  readonly refusedUs: boolean
  /** @description Why no certificate was received. */
  readonly reason: string | null
  /** @description The certificates as sent, the server's own first. */
  readonly chain: readonly CertificateView[]
}

export interface StoreCertificates {
  readonly member: Count | null
  /** @description Path of zoo.cfg. */
  readonly config: string
  readonly key: string
  readonly file: string
  readonly kind: 'PEM' | 'PKCS12' | 'JKS' | null
  readonly state: MemberStore['outcome']['state']
  readonly certificates: readonly CertificateView[]
}

export interface CertsResult {
  /** @description Null if only files were checked. */
  readonly ensemble: string | null
  /** @description unknown: there was nothing to check. */
  readonly status: 'ok' | 'warning' | 'critical' | 'unknown'
  readonly at: IsoTime
  readonly ports: readonly PortCertificates[]
  readonly stores: readonly StoreCertificates[]
  readonly findings: readonly Finding[]
}

/** A port and the result of its handshake. */
export interface ProbedPort extends TlsPort {
  readonly served: Awaited<ReturnType<typeof servedChain>>
}

export interface OwnStore extends MemberStore {
  readonly member: number | null
  readonly config: string
  /** The host in the member's own `server.N` entry. */
  readonly host: string | null
  /** Whether the member is a participant. */
  readonly voter: boolean
}

/** Throws `usage.*` and `input.*`. Ports that do not respond are part of the result. */
export async function checkCertificates(options: CertsOptions, now = Date.now()): Promise<CertsResult> {
  const { files, quorumTls, signal } = options
  const found = await liveTarget(options)
  const target = found?.target ?? null
  const configs = configsOf(files, target)
  const material = await tlsMaterial(target?.tls ?? null)
  const wanted = target === null ? [] : tlsPorts(target, configs, quorumTls, await remoteConfigs(target, signal))
  const probed = await Promise.all(
    wanted.map(async (port): Promise<ProbedPort> => {
      const endpoint = { host: port.host, port: port.port, tls: material }
      return {
        ...port,
        served: await servedChain(endpoint, { timeoutMs: target!.timeoutMs, routes: routesOf(target!), signal }),
      }
    }),
  )
  // The AdminServer does not have to use TLS.
  const ports = probed.filter(({ certain, served }) => certain || served.state === 'tls')
  const stores = configs.flatMap(ownStores)
  const findings = judgeCertificates({
    ...options,
    ports,
    stores,
    now,
    trusted: material?.ca === undefined ? null : caCertificatesIn(material.ca),
    servername: material?.servername ?? null,
    unchecked: target === null ? [] : target.servers.map(({ id }) => id).filter((id) => !hasQuorumPort(wanted, id)),
  })
  return {
    ensemble: target === null ? null : targetName(target),
    status: statusOf(findings, ports, stores),
    at: new Date(now).toISOString(),
    ports: ports.map((port) => portView(port, now)),
    stores: stores.map((store) => storeView(store, now)),
    findings: [...findings, ...(found?.findings ?? [])],
  }
}

/** The stores in a member's configuration, with the member's id, host and role. */
export function ownStores(member: Member): readonly OwnStore[] {
  const id = memberId(member)
  const line = id === null ? undefined : member.ensemble.servers.get(id)
  const owner = { member: id === null ? null : Number(id), config: member.file }
  const entry = { host: line?.addresses[0]?.host ?? null, voter: line?.role === 'participant' }
  return storesOf(member).map((store) => ({ ...store, ...owner, ...entry }))
}

const hasQuorumPort = (ports: readonly TlsPort[], id: number): boolean =>
  ports.some(({ member, kind }) => member === id && kind === 'election')

async function liveTarget(options: CertsOptions): Promise<FoundTarget | null> {
  const { files, ensemble, connect, config, inventory } = options
  const named = [ensemble, connect, config, inventory].some((flag) => flag !== undefined)
  return files.length > 0 && !named ? null : findTarget(options)
}

function caCertificatesIn(pem: string | Buffer): readonly X509Certificate[] {
  const opened = openStore(Buffer.from(pem), '')
  return opened.state === 'opened' ? opened.trusted : []
}

function statusOf(
  findings: readonly Finding[],
  ports: readonly ProbedPort[],
  stores: readonly OwnStore[],
): CertsResult['status'] {
  if (hasError(findings)) return 'critical'
  if (findings.some(({ severity }) => severity === 'warning')) return 'warning'
  const hasCertificates = ports.some(({ served }) => served.state === 'tls') || stores.length > 0
  return hasCertificates ? 'ok' : 'unknown'
}

function portView({ member, kind, host, port, served }: ProbedPort, now: number): PortCertificates {
  const endpoint = { member, kind, host, port, state: served.state }
  if (served.state !== 'tls') return { ...endpoint, protocol: null, refusedUs: false, reason: served.why, chain: [] }
  const { protocol, refusedUs } = served
  return { ...endpoint, protocol, refusedUs, reason: null, chain: served.chain.map((one) => certificateView(one, now)) }
}

function storeView({ member, config, location, outcome }: OwnStore, now: number): StoreCertificates {
  const opened = outcome.state === 'opened' ? outcome : null
  return {
    member,
    config,
    key: location.key,
    file: location.value,
    kind: opened?.kind ?? null,
    state: outcome.state,
    certificates: (opened?.certificates ?? []).map((one) => certificateView(one, now)),
  }
}
