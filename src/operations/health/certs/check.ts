/*
 * health certs: checks the certificates that an ensemble presents on its ports and keeps in its stores.
 *
 *   1. Open the stores that each zoo.cfg names, with the passwords in that file.
 *   2. Perform one TLS handshake with each port, in parallel.
 *   3. Check validity dates, host names and trust, and compare the served certificates with the stored ones.
 */

import { storesOf } from '../../../config/files/member-store.ts'
import { memberId } from '../../../config/member.ts'
import { nearestRelease } from '../../../config/release.ts'
import { type CertificateView, certificateView } from '../../../config/security/certificate.ts'
import { configuredStores, type MemberStore } from '../../../config/security/store.ts'
import { routesOf, tlsMaterial } from '../../../ensemble/access.ts'
import { type FoundTarget, findTarget, type LiveOptions } from '../../../ensemble/inventory/target.ts'
import { observeFound, targetName } from '../../../ensemble/observe-target.ts'
import { nextStartFor } from '../../../ensemble/preflight/judge.ts'
import { resolvePeers } from '../../../ensemble/security/peer-hosts.ts'
import { readStores, remoteHost } from '../../../ensemble/security/stores.ts'
import { surveyHost } from '../../../ensemble/survey/survey.ts'
import { servedChain } from '../../../net/served-chain.ts'
import { nullOnFailure } from '../../../support/errors.ts'
import { type Finding, hasError } from '../../../support/finding.ts'
import type { Count, IsoTime } from '../../../support/json-types.ts'
import { certificatesIn } from './found-chains.ts'
import { judgeCertificates } from './judge.ts'
import { configsOf, type MemberFiles, type TlsPort, tlsPorts } from './sources.ts'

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
  /**
   * @description The client certificate that zkops presents, followed by its issuers.
   * @optional
   */
  readonly caller: readonly CertificateView[]
  readonly findings: readonly Finding[]
}

/** A port and the result of its handshake. */
export interface ProbedPort extends TlsPort {
  readonly served: Awaited<ReturnType<typeof servedChain>>
}

/** Throws `usage.*` and `input.*`. Ports that do not respond are part of the result. */
export async function checkCertificates(options: CertsOptions, now = Date.now()): Promise<CertsResult> {
  const { files, quorumTls, signal } = options
  const found = await liveTarget(options)
  const target = found?.target ?? null
  const { members, release } = await readMembers(files, found, signal)
  const configs = members.map(({ config }) => config)
  const material = await tlsMaterial(target?.tls ?? null)
  const wanted = target === null ? [] : tlsPorts(target, configs, quorumTls)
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
  const stores = members.flatMap((member) => member.stores.map((store) => storeView(member, store, now)))
  const caller = certificatesIn(material?.cert)
  const findings = judgeCertificates({
    ...options,
    ports,
    members,
    release,
    caller,
    flags: target?.flags,
    now,
    trusted: material?.ca === undefined ? null : certificatesIn(material.ca),
    servername: material?.servername ?? null,
    unchecked: target === null ? [] : target.servers.map(({ id }) => id).filter((id) => !hasQuorumPort(wanted, id)),
  })
  return {
    ensemble: target === null ? null : targetName(target),
    status: statusOf(findings, ports, stores),
    at: new Date(now).toISOString(),
    ports: ports.map((port) => portView(port, now)),
    stores,
    caller: caller.map((one) => certificateView(one, now)),
    findings: [...findings, ...(found?.findings ?? [])],
  }
}

/** Reads the files on this machine, and those of the other members through `exec`. */
async function readMembers(files: readonly string[], found: FoundTarget | null, signal: AbortSignal) {
  const local = configsOf(files, found?.target ?? null)
  const servers = found?.target.servers.filter(({ exec }) => exec !== null) ?? []
  const remote = servers.map(async (server) => {
    const { survey } = await surveyHost(server, { signal, port: server.ports.client ?? server.ports.secure })
    const next = nextStartFor({ id: server.id, survey })
    return typeof next === 'string' ? [] : { config: next.config, host: remoteHost(server, signal) }
  })
  const all = [...local.map((config) => ({ config, host: null })), ...(await Promise.all(remote)).flat()]
  const hasStores = all.some(({ config }) => configuredStores(config).length > 0)
  const observed = found && hasStores ? await observeFound(found, { signal }).catch(nullOnFailure) : null
  const reported = observed?.overview.members.find(({ answer }) => answer?.version)?.answer?.version
  const release = nearestRelease(reported ?? found?.target.zookeeper ?? '')
  const members = all.map(async ({ config, host }): Promise<MemberFiles> => {
    const stores = host === null ? storesOf(config, release) : await readStores(config, release, host)
    const peers = found && hasStores ? await resolvePeers([config], host, signal) : new Map()
    const id = memberId(config)
    return { id: id === null ? null : Number(id), config, isLocal: host === null, stores, peers }
  })
  return { members: await Promise.all(members), release }
}

const hasQuorumPort = (ports: readonly TlsPort[], id: number): boolean =>
  ports.some(({ member, kind }) => member === id && kind === 'election')

async function liveTarget(options: CertsOptions): Promise<FoundTarget | null> {
  const { files, ensemble, connect, config, inventory } = options
  const named = [ensemble, connect, config, inventory].some((flag) => flag !== undefined)
  return files.length > 0 && !named ? null : findTarget(options)
}

function statusOf(
  findings: readonly Finding[],
  ports: readonly ProbedPort[],
  stores: readonly StoreCertificates[],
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

function storeView({ id, config }: MemberFiles, { location, outcome }: MemberStore, now: number): StoreCertificates {
  const opened = outcome.state === 'opened' ? outcome : null
  return {
    member: id,
    config: config.file,
    key: location.key,
    file: location.value,
    kind: opened?.kind ?? null,
    state: outcome.state,
    certificates: (opened?.certificates ?? []).map((one) => certificateView(one, now)),
  }
}
