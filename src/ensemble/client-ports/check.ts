/* Answers whether clients can use each client port of a member now, as seen from this machine. */
import { hasInventory } from '../../config/inventory/target.ts'
import { type Member, memberId, settingOf } from '../../config/member.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { observeMember } from '../../net/observe/member.ts'
import type { Membership } from '../../net/observe/membership.ts'
import { idOf, type ObservedMember, type ObserveOptions } from '../../net/observe/model.ts'
import { accessOf } from '../access.ts'
import type { Target } from '../inventory/target.ts'
import { bypassesFirewall, type ClientPort, configuredPorts, hasAnswered, type PortSources } from './configured.ts'
import { hasSucceeded, judgePort, type PortVerdict, type ServerLoad } from './judge.ts'
import type { Probe } from './probe.ts'

export type PortAnswer = ClientPort &
  PortVerdict & {
    readonly probe: Probe
    /** The port is meant for other hosts, but the probe has started on the member's own. */
    readonly bypassesFirewall?: boolean
    /** The port has replied to this machine without a relay. */
    readonly isReached?: boolean
  }

export interface PortCheckOptions {
  /** Adds the ports that only the member's zoo.cfg names. */
  readonly survey?: Survey | undefined
  /** Used if the member does not report the membership itself. */
  readonly membership?: Membership | null | undefined
  /** The target's credentials, if the caller has already loaded them. */
  readonly access?: ObserveOptions | undefined
  readonly signal: AbortSignal
}

/** A port that need not be reachable must not hold up every check for the whole timeout. */
export const POSSIBLE_PORT_TIMEOUT_MS = 1000
const DEFAULT_MAX_CLIENT_CNXNS = 60

/**
 * `member` must be a fresh sample, because a port that replied to it is not tried again. The list is empty for a member
 * that serves no clients. Throws `interrupted`, and `input.*` for unreadable credentials.
 */
export async function checkClientPorts(
  member: ObservedMember,
  target: Target,
  options: PortCheckOptions,
): Promise<readonly PortAnswer[]> {
  const access = { ...(options.access ?? (await accessOf(target))), signal: options.signal }
  if (!servesClients(member)) return []
  const sources = await sourcesOf(member, target, options)
  const ports = configuredPorts(sources)
  const probes = await Promise.all(ports.map((port) => probePort(port, sources, access)))
  const hasFailure = probes.some((probe) => !hasSucceeded(probe) && probe.outcome !== 'untested')
  // A second sample shows whether a probe failed because the server stopped serving or reached a connection limit.
  const laterSample = hasFailure ? await observeMember(member.address, access) : member
  const load = loadOf(sources, laterSample)
  return ports.map((port, i) => ({
    ...port,
    ...judgePort(port, probes[i]!, load),
    probe: probes[i]!,
    ...(bypassesFirewall(port, sources) && { bypassesFirewall: true }),
    ...(hasSucceeded(probes[i]!) && member.answer?.relay === undefined && { isReached: true }),
  }))
}

const servesClients = ({ answer }: ObservedMember): boolean =>
  answer !== null && answer.state !== 'looking' && !answer.refusesClients

async function sourcesOf(member: ObservedMember, target: Target, options: PortCheckOptions): Promise<PortSources> {
  const server = target.servers.find(({ id }) => id === idOf(member))
  const file = await configOf(member, target, options.survey)
  const isInContainer = await runsInContainer(server)
  const hasListedPorts = server !== undefined && hasInventory(target) && !target.guessed?.has(server.id)
  return {
    member,
    inventory: hasListedPorts ? server.ports : undefined,
    membership: member.answer?.membership ?? options.membership ?? file?.config.ensemble,
    fileSetting: file === undefined ? undefined : (key) => settingOf(file.config, key)?.value,
    isFileUncertain: file?.isUncertain,
    // A server has the pid 1 only as the main process of a container.
    isContainer: isInContainer || options.survey?.process?.pid === 1,
  }
}

async function runsInContainer(server: Target['servers'][number] | undefined): Promise<boolean> {
  if (!server?.exec) return false
  const { containerOf } = await import('../../net/platform/container.ts')
  return containerOf(server) !== undefined
}

/**
 * Finds the member's zoo.cfg: the one surveyed on its host, or else the one passed as the target. It is uncertain if it
 * was edited after the server started, or belongs to another member.
 */
async function configOf(
  member: ObservedMember,
  { source, servers }: Target,
  survey: Survey | undefined,
): Promise<{ readonly config: Member; readonly isUncertain: boolean } | undefined> {
  if (survey !== undefined) {
    const { isUnknownStart, nextStartOf, predatesConfig } = await import('../../hosts/survey/next-start.ts')
    const next = nextStartOf(idOf(member) ?? 0, survey)
    if (!isUnknownStart(next)) return { config: next.config, isUncertain: predatesConfig(survey) }
  }
  if (source.kind !== 'config') return undefined

  const { loadMember } = await import('../../config/files/load.ts')
  const config = loadMember(source.file).member
  const isStandalone = servers.length === 0
  const isOwnConfig = isStandalone || memberId(config) === BigInt(idOf(member) ?? -1)
  if (isOwnConfig) return { config, isUncertain: false }
  // Another member probably has the same ports, unless it shares its host.
  const hasOwnHost = servers.filter(({ clientHost }) => clientHost === member.address.host).length === 1
  return hasOwnHost ? { config, isUncertain: true } : undefined
}

async function probePort(
  { kind, host, port, exposure }: ClientPort,
  { member, fileSetting }: PortSources,
  access: ObserveOptions,
): Promise<Probe> {
  if (exposure === 'none') return { outcome: 'untested', detail: 'it is bound to loopback or mapped to another number' }
  const queriedKind = member.address.clientPort === null ? 'tls' : 'plain'
  const isVerified = hasAnswered(member) && kind === queriedKind
  if (isVerified && kind === 'plain') return { outcome: 'answered' }
  const { probeCommand, probeTls } = await import('./probe.ts')
  const timeoutMs = Math.min(access.timeoutMs, exposure === 'possible' ? POSSIBLE_PORT_TIMEOUT_MS : Infinity)
  if (kind === 'plain') return probeCommand({ host, port }, { ...access, timeoutMs })
  const isCertificateOptional = fileSetting?.('ssl.clientAuth')?.toLowerCase() === 'want'
  return probeTls({ host, port, tls: access.tls }, { ...access, timeoutMs, isVerified, isCertificateOptional })
}

function loadOf({ member, fileSetting }: PortSources, later: ObservedMember): ServerLoad {
  const before = member.answer?.metrics.get('connection_rejected')
  const after = later.answer?.metrics.get('connection_rejected')
  const perClient = member.answer?.settings.get('maxClientCnxns') ?? fileSetting?.('maxClientCnxns')
  const limits = [perClient ?? DEFAULT_MAX_CLIENT_CNXNS, fileSetting?.('maxCnxns') ?? 0].map(Number)
  return {
    isServing: servesClients(later),
    rejected: before === undefined || after === undefined ? undefined : after - before,
    connections: later.answer?.metrics.get('num_alive_connections'),
    // A setting of 0 means no limit.
    limit: Math.min(...limits.filter((limit) => limit > 0)),
  }
}
