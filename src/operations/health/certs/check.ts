/*
 * health certs: checks the certificates that an ensemble presents on its ports and keeps in its stores.
 *
 *   1. Open the stores that each zoo.cfg names, with the passwords in that file, and those that were passed.
 *   2. Perform one TLS handshake with each port, in parallel.
 *   3. Check validity dates, host names and trust, and compare the served certificates with the stored ones.
 */

import type { CredentialOptions } from '../../../config/inventory/credentials.ts'
import type { Member } from '../../../config/member.ts'
import { type CertificateView, certificateView } from '../../../config/security/certificate.ts'
import type { MemberStore } from '../../../config/security/store.ts'
import { tlsMaterial } from '../../../ensemble/access.ts'
import { passwordIn } from '../../../ensemble/inventory/password.ts'
import { type FoundTarget, tlsOfFlags } from '../../../ensemble/inventory/target.ts'
import { observeFound, targetName } from '../../../ensemble/observe-target.ts'
import { isStandalone } from '../../../ensemble/overview.ts'
import { routesOf } from '../../../ensemble/routes.ts'
import { callerOf } from '../../../ensemble/security/caller.ts'
import type { TlsMaterial } from '../../../net/exchange.ts'
import { servedChain } from '../../../net/served-chain.ts'
import { answersInPlaintext } from '../../../net/tls-diagnosis.ts'
import { nullUnlessFatal } from '../../../support/errors.ts'
import { type Finding, hasError } from '../../../support/finding.ts'
import type { Count, IsoTime } from '../../../support/json-types.ts'
import { type GivenStore, readGivenFiles } from './given-files.ts'
import { judgeCertificates } from './judge.ts'
import { readMembers } from './members.ts'
import { peerPortsOf } from './peer-ports.ts'
import { discoveredPorts, type MemberFiles, type TlsPort, tlsPorts, usesQuorumTls } from './sources.ts'

export interface CertsOptions {
  /** Null if only files are to be checked. */
  readonly live: FoundTarget | null
  /** The TLS flags, which apply to the files if there is no ensemble. */
  readonly credentials: CredentialOptions
  /** Certificates, stores, configurations or directories. */
  readonly files: readonly string[]
  /** Opens the stores in `files`. */
  readonly storePasswordFile?: string | undefined
  /** All members use quorum TLS, so a handshake with their quorum and election ports is safe. */
  readonly quorumTls: boolean
  readonly warnMs: number
  readonly criticalMs: number
  readonly signal: AbortSignal
}

export interface PortCertificates extends Omit<TlsPort, 'certain'> {
  readonly state: 'tls' | 'plain' | 'closed' | 'silent' | 'unreachable'
  readonly protocol: string | null
  /** @description The port requires a trusted client certificate, and zkops presented none that it trusts. A quorum or election port gets none, and counts if it asks for one. */
  readonly refusedUs: boolean
  /** @description Why no certificate was received. */
  readonly reason: string | null
  /** @description The certificates as sent, the server's own first. */
  readonly chain: readonly CertificateView[]
}

export interface StoreCertificates {
  readonly member: Count | null
  /** @description Path of zoo.cfg. Like key, it is empty for a file that was passed as an argument. */
  readonly config: string
  readonly key: string
  readonly file: string
  readonly kind: 'PEM' | 'PKCS12' | 'JKS' | 'DER' | null
  readonly state: MemberStore['outcome']['state']
  readonly certificates: readonly CertificateView[]
}

export interface CertsResult {
  /** @description Null if only files were checked. */
  readonly ensemble: string | null
  /** @description unknown: no certificate was found, or a file, a chain or a requested port could not be judged. */
  readonly status: 'ok' | 'warning' | 'critical' | 'unknown'
  readonly at: IsoTime
  readonly ports: readonly PortCertificates[]
  readonly stores: readonly StoreCertificates[]
  /** @description The client certificate that zkops presents, followed by its issuers. */
  readonly caller: readonly CertificateView[]
  readonly findings: readonly Finding[]
}

/** A port and the result of its handshake. */
export interface ProbedPort extends TlsPort {
  readonly served: Awaited<ReturnType<typeof servedChain>>
}

/** Throws `usage.*` and `input.*`. Ports that do not respond are part of the result. */
export async function checkCertificates(options: CertsOptions, now = Date.now()): Promise<CertsResult> {
  const { files, storePasswordFile, signal } = options
  const password = storePasswordFile === undefined ? undefined : passwordIn(storePasswordFile)
  const { configs: configPaths, given } = readGivenFiles(files, password)
  const foundTarget = options.live
  const target = foundTarget?.target ?? null
  const { members, unread, release } = await readMembers(configPaths, foundTarget, signal)
  const configs = members.map(({ config }) => config)

  const material = await tlsMaterial(target === null ? await tlsOfFlags(options.credentials) : target.tls)
  const selected = foundTarget === null ? NO_PORTS : await portsOfTarget(foundTarget, configs, options)
  const ports = target === null ? [] : await probePorts(selected.ports, target, material, signal)

  const stores = [
    ...members.flatMap((member) => member.stores.map((store) => storeView(member, store, now))),
    ...given.map((store) => givenView(store, now)),
  ]
  const caller = callerOf(material)
  const idsWithUnprobedPeerPorts = selected.ids.filter((id) => !hasElectionPort(selected.ports, id))
  const arePeerPortsKnown = selected.ids.length > 0 && idsWithUnprobedPeerPorts.length === 0
  const findings = judgeCertificates({
    ...options,
    ports,
    members,
    unread,
    given,
    release,
    caller,
    now,
    unchecked: idsWithUnprobedPeerPorts,
    lacksPeerPorts: options.quorumTls && !arePeerPortsKnown && !selected.isStandalone,
  })
  return {
    ensemble: target === null ? null : targetName(target),
    status: statusOf(findings, ports, stores),
    at: new Date(now).toISOString(),
    ports: ports.map((port) => portView(port, now)),
    stores,
    caller: caller.chain.map((certificate) => certificateView(certificate, now)),
    findings: [...findings, ...(foundTarget?.findings ?? [])],
  }
}

interface SelectedPorts {
  readonly ports: readonly TlsPort[]
  /** The members that are known. */
  readonly ids: readonly number[]
  readonly isStandalone: boolean
}

const NO_PORTS: SelectedPorts = { ports: [], ids: [], isStandalone: false }

/** A connect string stands for the whole ensemble, as in the health check, so the members are asked for the others. */
async function portsOfTarget(
  found: FoundTarget,
  configs: readonly Member[],
  { quorumTls, signal }: CertsOptions,
): Promise<SelectedPorts> {
  const { target } = found
  const allUseQuorumTls = usesQuorumTls(configs, quorumTls)
  const named = tlsPorts(target, configs, allUseQuorumTls)
  const listedIds = target.servers.map(({ id }) => id)
  const discoversClientPorts = listedIds.length === 0 && target.tls !== null
  const needsMembership = discoversClientPorts || allUseQuorumTls
  const observed = needsMembership
    ? await observeFound(found, { observers: true, signal }).catch(nullUnlessFatal)
    : null
  if (observed === null) return { ports: named, ids: listedIds, isStandalone: false }

  const { overview } = observed
  const addresses = overview.members.map(({ address }) => address)
  const clientPorts = discoversClientPorts ? discoveredPorts(named, addresses) : []
  const peerPorts = peerPortsOf(overview, listedIds)
  return {
    ports: [...named, ...clientPorts, ...(allUseQuorumTls ? peerPorts : [])],
    ids: [...new Set([...listedIds, ...peerPorts.map(({ member }) => member!)])],
    isStandalone: isStandalone(overview),
  }
}

async function probePorts(
  ports: readonly TlsPort[],
  target: FoundTarget['target'],
  tls: TlsMaterial | null,
  signal: AbortSignal,
): Promise<readonly ProbedPort[]> {
  const probedPorts = await Promise.all(
    ports.map(async (port): Promise<readonly ProbedPort[]> => {
      const options = { timeoutMs: target.timeoutMs, routes: routesOf(target), signal }
      // A plaintext client port would log a handshake as a fault of some client.
      const mayBePlain = port.member === null && !port.certain
      if (mayBePlain && (await answersInPlaintext(port, options))) return []
      // A member would log a client's certificate as that of a peer with a wrong name.
      const closeAfterChain = port.kind === 'quorum' || port.kind === 'election'
      const served = await servedChain({ host: port.host, port: port.port, tls }, { ...options, closeAfterChain })
      return [{ ...port, served }]
    }),
  )
  // A port that need not use TLS, such as that of the AdminServer, is reported only if it does.
  return probedPorts.flat().filter(({ certain, served }) => certain || served.state === 'tls')
}

const hasElectionPort = (ports: readonly TlsPort[], id: number): boolean =>
  ports.some(({ member, kind }) => member === id && kind === 'election')

function statusOf(
  findings: readonly Finding[],
  ports: readonly ProbedPort[],
  stores: readonly StoreCertificates[],
): CertsResult['status'] {
  if (hasError(findings)) return 'critical'
  if (findings.some(({ severity }) => severity === 'warning')) return 'warning'
  const hasCertificates =
    ports.some(({ served }) => served.state === 'tls') || stores.some(({ certificates }) => certificates.length > 0)
  const isUndecided = findings.some(({ code }) => code === 'certs.not-checked')
  return hasCertificates && !isUndecided ? 'ok' : 'unknown'
}

function portView({ member, kind, host, port, served }: ProbedPort, now: number): PortCertificates {
  const endpoint = { member, kind, host, port, state: served.state }
  if (served.state !== 'tls') return { ...endpoint, protocol: null, refusedUs: false, reason: served.why, chain: [] }
  const { protocol, refusedUs } = served
  return {
    ...endpoint,
    protocol,
    refusedUs,
    reason: null,
    chain: served.chain.map((certificate) => certificateView(certificate, now)),
  }
}

function storeView({ id, config }: MemberFiles, { location, outcome }: MemberStore, now: number): StoreCertificates {
  return { member: id, config: config.file, key: location.key, file: location.value, ...contentView(outcome, now) }
}

function givenView({ file, isDer, outcome }: GivenStore, now: number): StoreCertificates {
  return { member: null, config: '', key: '', file, ...contentView(outcome, now), ...(isDer && { kind: 'DER' }) }
}

function contentView(outcome: MemberStore['outcome'], now: number) {
  const openedStore = outcome.state === 'opened' ? outcome : null
  return {
    kind: openedStore?.kind ?? null,
    state: outcome.state,
    certificates: (openedStore?.certificates ?? []).map((certificate) => certificateView(certificate, now)),
  }
}
