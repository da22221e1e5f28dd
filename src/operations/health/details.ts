/* Collects data beyond the members' standard responses, but only if a selected rule needs it and it is permitted. */

import type { InventoryBackup } from '../../config/inventory/inventory.ts'
import { accessOf } from '../../ensemble/access.ts'
import { checkClientPorts, type PortAnswer } from '../../ensemble/client-ports/check.ts'
import { withDirectProbes } from '../../ensemble/client-ports/direct.ts'
import { MAX_LISTED } from '../../ensemble/clients/clients.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { memberKey, type Overview } from '../../ensemble/overview.ts'
import { type TopClient, topClient } from '../../net/observe/connections.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { withRelayedAdmin } from '../../net/observe/relayed-admin.ts'
import type { PodReport } from '../../net/platform/pod-reports.ts'
import { type BackupFacts, backupFacts } from './backup.ts'
import { certificatesOf } from './certificate-details.ts'
import type { CertificateValidity } from './certs/validity.ts'
import { type CountSamples, type DataFacts, dataFacts, recount } from './data.ts'
import { readFormerVoters } from './former-voters.ts'
import type { HostDetails, LocalFacts } from './local.ts'
import type { Measured } from './measure.ts'
import { mergeMetrics } from './merge-metrics.ts'
import type { MemberStart, StartOptions } from './next-start.ts'
import type { Progress } from './progress.ts'
import type { Rule } from './rule.ts'

export interface HealthDetails {
  /** Host facts, only for the members whose hosts may be inspected. */
  readonly local: ReadonlyMap<string, LocalFacts>
  /** Why a host that should be inspected was not. Undefined if no host was tried. */
  readonly hostFailures?: HostDetails['unseen'] | undefined
  /** Host checks were switched off, or no selected rule needs them. */
  readonly skipsHosts?: boolean
  readonly certificates: readonly CertificateValidity[]
  /** Undefined if the client ports were not tried. */
  readonly clientPorts?: ReadonlyMap<string, readonly PortAnswer[]> | undefined
  /** The client with the most connections, only for members that have enough connections to approach the limit. */
  readonly clients: ReadonlyMap<string, TopClient>
  /** Null unless something suggests that the members' data differs. */
  readonly data?: DataFacts | null
  /** A second sample of the members, only if their counts differ. */
  readonly recounted?: CountSamples['recounted']
  /** The preflight results for the members whose hosts were surveyed. */
  readonly nextStarts?: ReadonlyMap<string, MemberStart> | undefined
  /** For the members whose `exec` enters a pod. */
  readonly pods?: ReadonlyMap<string, PodReport> | undefined
  /** Null unless a backup repository is configured. */
  readonly backup?: BackupFacts | null
  /** The voters that a standalone server stores, if there are several. Null if they could not be read. */
  readonly formerVoters?: readonly number[] | null
  /** The latency measurements of this run. */
  readonly measured?: Measured
  /** Only for the members that had outstanding requests. */
  readonly progress?: ReadonlyMap<string, Progress> | undefined
  /** The local time at which this machine's monotonic clock began. It moves if the local clock jumps. */
  readonly clockOriginMs?: number | undefined
}

export const NO_DETAILS: HealthDetails = { local: new Map(), certificates: [], clients: new Map() }

export interface DetailOptions extends Pick<StartOptions, 'before'> {
  /** How much the check of the next start may cost (default: full). */
  readonly effort?: StartOptions['effort'] | undefined
  /** Host checks. True: also on this machine. False: none. Undefined: only on hosts with `exec` in the inventory. */
  readonly local: boolean | undefined
  readonly backup?: InventoryBackup | undefined
  readonly rules: readonly Rule[]
  /** The operator has switched the rule client-port off, so a TLS port that is not queried gets no handshake. */
  readonly sparesClientPorts?: boolean
  /** The `host:port` of the client ports that earlier checks have reached. */
  readonly reachedPorts?: readonly string[]
  /** A session is a write, which would endanger a member. */
  readonly avoidsSessions?: boolean
  readonly signal: AbortSignal
}

export interface CollectedDetails {
  /** Includes the host metrics that members do not report themselves. */
  readonly overview: Overview
  readonly details: HealthDetails
}

export async function collectDetails(
  initialOverview: Overview,
  target: Target,
  options: DetailOptions,
): Promise<CollectedDetails> {
  const isSelected = (code: Rule['code']) => options.rules.some((rule) => rule.code === code)
  const { signal } = options
  const skipsHosts = hostScopeOf(options) === 'none' || !HOST_RULES.some(isSelected)
  const [hostDetails, fullOverview, pods] = await Promise.all([
    skipsHosts ? null : surveyPermittedHosts(initialOverview, target, options),
    overviewWithRelayedAdmins(initialOverview, target, options),
    podsOf(initialOverview, target, options),
  ])
  const overview = hostDetails === null ? fullOverview : overviewWithHostMetrics(fullOverview, hostDetails)

  const comparesData = isSelected('health.digest-mismatches') || isSelected('health.znodes-differ')
  const comparesCounts = isSelected('health.znodes-differ') || isSelected('health.ephemerals-differ')
  const portProbes = isSelected('health.client-port')
    ? clientPortsOf(overview, target, hostDetails, options)
    : Promise.resolve(undefined)
  const nextStarts = checkNextStarts(overview, hostDetails, pods, target, options)
  // The certificate check waits for the port probes, to reuse the chains that they have received.
  const certificates = isSelected('health.certificate-expiry')
    ? portProbes.then((ports) => certificatesOf(target, overview, hostDetails?.configs ?? [], ports, options))
    : []
  const clients = isSelected('health.client-connections') ? clientsOf(overview, target, signal) : NO_DETAILS.clients
  const data = comparesData ? dataFacts(overview.members, target, signal) : null
  const recounted = comparesCounts ? recount(overview.members, target, signal) : undefined
  const backup =
    isSelected('health.backup-age') && options.backup ? backupFacts(options.backup, target.timeoutMs, signal) : null
  const formerVoters = readFormerVoters(overview.members, target, options)
  // The queries run in parallel. Awaiting them together leaves no rejection unhandled.
  await Promise.all([portProbes, nextStarts, certificates, clients, data, recounted, backup, formerVoters])

  const details: HealthDetails = {
    local: hostDetails?.facts ?? NO_DETAILS.local,
    hostFailures: hostDetails?.unseen,
    skipsHosts,
    pods,
    nextStarts: await nextStarts,
    clientPorts: await portProbes,
    certificates: await certificates,
    clients: await clients,
    data: await data,
    recounted: await recounted,
    backup: await backup,
    formerVoters: await formerVoters,
    clockOriginMs: Date.now() - Number(process.hrtime.bigint() / 1_000_000n),
  }
  return { overview, details }
}

/** Which hosts may be inspected. */
function hostScopeOf({ local }: DetailOptions): 'none' | 'exec-only' | 'exec-and-local' {
  if (local === undefined) return 'exec-only'
  return local ? 'exec-and-local' : 'none'
}

/** The rules that need data from the member's host. */
const HOST_RULES: readonly Rule['code'][] = [
  'health.disk-usage',
  'health.swapped',
  'health.purge',
  'health.file-differs',
  'health.restart-pending',
  'health.stale-store',
  'health.certificate-expiry',
  'health.open-files',
  'health.clock-offset',
  'health.reconfig-pending',
  'health.anonymous-volume',
  'health.empty-dir',
  'health.not-enabled',
  'health.heap-too-large',
  'health.next-start',
  'health.client-port',
  'health.exec-failed',
]

/** Null if no host may be inspected. */
async function surveyPermittedHosts(
  { members }: Overview,
  target: Target,
  options: DetailOptions,
): Promise<HostDetails | null> {
  const includeLocal = hostScopeOf(options) === 'exec-and-local'
  const hasExec = target.servers.some(({ exec }) => exec !== null)
  if (!includeLocal && !hasExec) return null
  const { surveyHosts } = await import('./local.ts')
  return surveyHosts(members, target, { includeLocal, signal: options.signal })
}

/** A member that does not respond has been explained by its pod already, and its alert must not be delayed. */
async function podsOf({ members }: Overview, target: Target, options: DetailOptions): Promise<HealthDetails['pods']> {
  const selects = (...codes: readonly Rule['code'][]): boolean => options.rules.some(({ code }) => codes.includes(code))
  const withStarts = hostScopeOf(options) !== 'none' && selects('health.next-start', 'health.restart-pending')
  const withServices = selects('health.service-unready')
  const withNodes = selects('health.domain-majority')
  const isNeeded = withStarts || withServices || withNodes || selects('health.pod-unready')
  const hasExec = target.servers.some(({ exec }) => exec !== null)
  if (!isNeeded || !hasExec || members.every(({ answer }) => answer === null)) return undefined
  const { readMemberPods } = await import('./pods.ts')
  return readMemberPods(members, target, { withStarts, withServices, withNodes }, options.signal)
}

/** Runs beside the survey, so that it adds little time. The roles are settled by then, so it changes none. */
async function overviewWithRelayedAdmins(
  overview: Overview,
  target: Target,
  options: DetailOptions,
): Promise<Overview> {
  if (hostScopeOf(options) === 'none') return overview
  const access = { ...(await accessOf(target)), signal: options.signal }
  const members = await Promise.all(
    overview.members.map((member) => (member.answer?.zxid == null ? member : withRelayedAdmin(member, access))),
  )
  const leaderKey = overview.leader && memberKey(overview.leader)
  const leader = members.find((member) => member.answer?.isAdminRelayed && memberKey(member) === leaderKey)
  return { ...overview, members, leader: leader ?? overview.leader }
}

function overviewWithHostMetrics(overview: Overview, hosts: HostDetails): Overview {
  return { ...overview, members: overview.members.map((member) => withHostMetrics(member, hosts)) }
}

async function checkNextStarts(
  overview: Overview,
  hosts: HostDetails | null,
  pods: HealthDetails['pods'],
  target: Target,
  options: DetailOptions,
): Promise<HealthDetails['nextStarts']> {
  const codes = options.rules.map(({ code }) => code)
  const triesStart = codes.includes('health.next-start') || codes.includes('health.not-enabled')
  if (hosts === null || !(triesStart || codes.includes('health.restart-pending'))) return undefined
  const effort = triesStart ? (options.effort ?? 'full') : 'launcher'
  const { nextStartsOf } = await import('./next-start.ts')
  return nextStartsOf(overview, hosts.surveys, target, { ...options, effort, pods })
}

function withHostMetrics(member: ObservedMember, { metrics }: HostDetails): ObservedMember {
  const { answer } = member
  if (answer === null) return member
  const hostMetrics = metrics.get(memberKey(member)) ?? new Map()
  return { ...member, answer: { ...answer, metrics: mergeMetrics(answer.metrics, hostMetrics) } }
}

async function clientPortsOf(
  { members, membership }: Overview,
  target: Target,
  hosts: HostDetails | null,
  { reachedPorts = [], signal }: DetailOptions,
): Promise<HealthDetails['clientPorts']> {
  const access = await accessOf(target)
  const checks = members.map(async (member) => {
    const survey = hosts?.surveys.get(memberKey(member))
    return { member, ports: await checkClientPorts(member, target, { survey, membership, access, signal }) }
  })
  const answers = await withDirectProbes(await Promise.all(checks), reachedPorts, { ...access, signal })
  return new Map(answers.map(({ member, ports }) => [memberKey(member), ports]))
}

/** Clients are listed only if the total reaches this share of the limit, since no address can exceed the total. */
const CONNECTION_LIST_THRESHOLD = 0.5

async function clientsOf(
  { members }: Overview,
  target: Target,
  signal: AbortSignal,
): Promise<HealthDetails['clients']> {
  const nearLimit = members.filter(({ answer }) => {
    const limit = Number(answer?.settings.get('maxClientCnxns') ?? 0)
    const connections = answer?.metrics.get('num_alive_connections') ?? 0
    return limit > 0 && connections >= limit * CONNECTION_LIST_THRESHOLD && connections <= MAX_LISTED
  })
  if (nearLimit.length === 0) return NO_DETAILS.clients
  const options = { ...(await accessOf(target)), signal }
  const topClients = await Promise.all(
    nearLimit.map(async (member) => [memberKey(member), await topClient(member, options)] as const),
  )
  return new Map(topClients.flatMap(([key, top]) => (top === null ? [] : [[key, top] as const])))
}
