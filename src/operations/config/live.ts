/* --live: compares configuration files with the settings of the running members. */

import type { Difference } from '../../config/compare.ts'
import { compareRunning } from '../../config/compare-running.ts'
import { baseOfConfig } from '../../config/inventory/from-config.ts'
import type { TargetServer } from '../../config/inventory/target.ts'
import { type Member, memberId } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { type FoundTarget, type LazyTarget, targetAt } from '../../ensemble/inventory/target.ts'
import { type RunningConfig, type RunningMember, runningConfig } from '../../ensemble/running-config.ts'
import { isKind, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { hostPort, unbracketed } from '../../support/host-port.ts'
import { settingAdvice } from '../../support/setup-gaps.ts'
import type { DiffedPair } from './diff.ts'

const NOT_SEEN = { code: 'config.live-not-seen', severity: 'info', level: 'INFO' } as const
const DIFFERS = { code: 'config.live-differs', severity: 'warning', level: 'HIGH' } as const

/** Returns the given target, or else all members in the files, preferring the address in a member's own file. */
async function queriedTarget({ target, timeoutMs }: LiveQuery, members: readonly Member[]): Promise<FoundTarget> {
  if (target !== undefined) return target.live()
  const addresses = members.flatMap((member) => {
    const { servers, connect } = baseOfConfig(member)
    const ownEntry = servers.find(({ id, ports }) => BigInt(id) === memberId(member) && ports.client !== null)
    return ownEntry === undefined ? connect : [{ host: ownEntry.clientHost, port: ownEntry.ports.client! }, ...connect]
  })
  return targetAt({ connect: [...new Set(addresses.map(hostPort))].join(','), timeoutMs })
}

export interface LiveQuery {
  /** If undefined, the members listed in each file are queried. */
  readonly target: LazyTarget | undefined
  readonly timeoutMs: number | undefined
  /** The files are linted even if no member responds. */
  readonly isOptional?: boolean | undefined
}

export interface LiveComparison {
  /** The versions that the members report. */
  readonly versions: readonly string[]
  /** The differences between each file and its running member. */
  findings(release: Release): readonly Finding[]
}

/** Throws `usage.*`, `server.refused`. */
export async function compareLive(
  members: readonly Member[],
  query: LiveQuery,
  signal: AbortSignal,
): Promise<LiveComparison> {
  const live = await queriedTarget(query, members)
  let running: RunningConfig
  try {
    running = await runningConfig(live, signal)
  } catch (error) {
    if (!query.isOptional || !isKind(error, 'server')) throw error
    const message = `not compared with the running configuration: ${error.message}`
    return { versions: [], findings: () => members.map(({ file }) => ({ ...NOT_SEEN, message, file })) }
  }
  return {
    versions: running.members.flatMap(({ version }) => version ?? []),
    findings: (release) => [...running.findings, ...members.flatMap((member) => findingsOf(member, running, release))],
  }
}

function findingsOf(member: Member, running: RunningConfig, release: Release): readonly Finding[] {
  const id = memberId(member)
  const location = { file: member.file, ...(id === null ? {} : { member: String(id) }) }
  const server = runningMember(member, running)
  if (server === undefined) {
    const cause = id === null ? 'the member cannot be identified without myid' : `server ${id} does not respond`
    return [{ ...NOT_SEEN, message: `not compared with the running configuration: ${cause}`, ...location }]
  }
  const differences = differencesOf(member, server, running, release).map(
    ({ key, a: inFile, b: onServer }): Finding => {
      const message = `${server.name} runs with ${key} ${onServer.value ?? 'unset'}, but its files have ${inFile.value ?? 'unset'}`
      const evidence = {
        running: onServer.value,
        file: inFile.value,
        ...(inFile.line === null ? {} : { line: inFile.line }),
      }
      return { ...DIFFERS, ...location, file: inFile.file ?? member.file, message, key, evidence }
    },
  )
  if (server.requiredSetting === null) return differences
  const message = `${server.name} does not report its settings`
  const setting = server.requiredSetting
  const remedy = `${settingAdvice(setting)}.`
  return [{ ...NOT_SEEN, ...location, message, evidence: { setting }, remedy }, ...differences]
}

/** A configuration without a myid can be matched only if there is exactly one server. */
export function runningMember(member: Member, { members, silent }: RunningConfig): RunningMember | undefined {
  const id = memberId(member)
  const isOnlyServer = members.length === 1 && silent.length === 0
  if (id === null) return isOnlyServer ? members[0] : undefined
  // A server that reports no id, such as a standalone one, matches if it is the only one.
  return members.find((candidate) => candidate.id === Number(id) || (candidate.id === null && isOnlyServer))
}

function differencesOf(
  member: Member,
  server: RunningMember,
  running: RunningConfig,
  release: Release,
): readonly Difference[] {
  // A membership without the observers is not compared, because they would appear to be missing.
  const membership = running.votersOnly ? null : running.membership
  return compareRunning(member, { ...server, membership }, release)
}

/** Whether `servers` have this id, and the file does not list it at another address, as that of another ensemble would. */
export function listsMember(servers: readonly TargetServer[], { ensemble }: Member, id: number): boolean {
  const server = servers.find((candidate) => candidate.id === id)
  if (server === undefined) return false
  const addresses = ensemble.servers.get(BigInt(id))?.addresses
  if (addresses === undefined) return true
  return addresses.some(({ host, quorumPort }) => host === server.host && quorumPort === server.ports.quorum)
}

/** Compares a file with the member of `query` that has this id or `host:port`. Throws `usage`, `server.*`. */
export async function diffLive(
  member: Member,
  idOrAddress: string,
  query: LiveQuery,
  release: Release,
  signal: AbortSignal,
): Promise<Omit<DiffedPair, 'a'>> {
  const selector = /^\d+$/.test(idOrAddress) ? selectById(idOrAddress) : selectByAddress(idOrAddress)
  const running = await runningConfig(await queriedTarget(query, [member]), signal)
  const server = running.members.find(selector.matches)
  if (server === undefined) {
    const respondingNames = running.members.map(({ name }) => name).join(', ')
    throw new ZkopsError('server.refused', `${selector.label} does not respond`, {
      hint: `Responding ${running.members.length === 1 ? 'member' : 'members'}: ${respondingNames}.`,
    })
  }
  if (server.settings.size === 0) {
    throw new ZkopsError('server.not-allowed', `${server.name} does not report its settings`, {
      hint: server.requiredSetting === null ? undefined : `${settingAdvice(server.requiredSetting)}.`,
    })
  }
  return { b: server.name, differences: differencesOf(member, server, running, release) }
}

/** How to recognize the requested server among those that respond. */
interface ServerSelector {
  readonly label: string
  readonly matches: (server: RunningMember) => boolean
}

function selectById(id: string): ServerSelector {
  return { label: `server ${id}`, matches: (server) => server.id === Number(id) }
}

function selectByAddress(address: string): ServerSelector {
  return { label: address, matches: (server) => isAt(server, address) }
}

/** Distinguishes the requested server from the other members that were discovered through it. */
function isAt({ host, settings }: RunningMember, address: string): boolean {
  const port = /:(\d+)$/.exec(address)?.[1] ?? '2181'
  const name = unbracketed(address.replace(/:\d+$/, ''))
  if (host !== name) return false

  // A server that does not report its port is matched by its host alone.
  const clientPort = settings.get('clientPort')
  return clientPort === undefined || clientPort === port || settings.get('secureClientPort') === port
}
