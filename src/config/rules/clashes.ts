/* Finds the ports and directories that two servers on one host would both use. */

import { dirname, win32 } from 'node:path'
import { type Member, memberId, type Setting, settingOf } from '../member.ts'
import { hostKind } from '../topology.ts'
import { advertisedHosts } from '../wildcard-hosts.ts'
import type { Issue, MemberIssue } from './rule.ts'

const formatEndpoint = ({ host, port }: { host: string; port: number }) => `${host.toLowerCase()}:${port}`

/** Finds ports that one file's server entries assign to two servers on the same host. */
function* findEntryClashesInFile({ ensemble }: Member): Generator<MemberIssue> {
  const endpointOwners = new Map<string, bigint>()
  for (const { id, addresses, client, setting } of ensemble.servers.values()) {
    const ports = addresses.flatMap(({ host, quorumPort, electionPort }) =>
      [quorumPort, electionPort, client?.port].filter((port) => port != null).map((port) => ({ host, port })),
    )
    // With multiple addresses, an entry may repeat an endpoint, so its duplicates are removed and are not a clash.
    const endpoints = addresses.length > 1 ? new Set(ports.map(formatEndpoint)) : ports.map(formatEndpoint)
    for (const endpoint of endpoints) {
      const otherId = endpointOwners.get(endpoint)
      endpointOwners.set(endpoint, id)
      const isUnassignedPort = endpoint.endsWith(':0')
      if (otherId === undefined || isUnassignedPort) continue
      yield {
        setting,
        message:
          otherId === id
            ? `server.${id} uses ${endpoint} twice`
            : `server.${otherId} and server.${id} share ${endpoint}`,
        evidence: { place: endpoint, ids: [String(otherId), String(id)] },
      }
    }
  }
}

/** Members usually have the same server list, so each clash is reported only for the first file that has it. */
export function* entryClashes(members: readonly Member[]): Generator<Issue> {
  const seenMessages = new Set<string>()
  for (const member of members) {
    for (const issue of findEntryClashesInFile(member)) {
      if (!seenMessages.has(issue.message)) yield { member, ...issue }
      seenMessages.add(issue.message)
    }
  }
}

/** The keys whose port or directory only one server on a host can use. */
const EXCLUSIVE_KEYS = [
  'clientPort',
  'secureClientPort',
  'metricsProvider.httpPort',
  'metricsProvider.httpsPort',
  'dataDir',
  'dataLogDir',
  'admin.serverPort',
]

/** A member's use of a port or directory on its host. */
interface Claim {
  readonly member: Member
  readonly host: string
  readonly key: string
  readonly setting: Setting
  readonly resource: string
}

function* claimsOf(member: Member, hosts: ReadonlyMap<bigint, string>): Generator<Claim> {
  const host = findOwnHost(member, hosts)?.toLowerCase()
  if (host === undefined) return
  for (const key of EXCLUSIVE_KEYS) {
    const setting = settingOf(member, key)
    if (setting === undefined || setting.value === '0') continue
    yield { member, host, key, setting, resource: key.endsWith('Dir') ? setting.value : `port ${setting.value}` }
  }
}

/** The host in the member's own entry, or undefined if unknown. A wildcard is replaced with the host that peers use. */
function findOwnHost(member: Member, hostsById: ReadonlyMap<bigint, string>): string | undefined {
  const id = memberId(member)
  if (id === null) return undefined
  const host = member.ensemble.servers.get(id)?.addresses[0]?.host
  return host !== undefined && hostKind(host) === 'wildcard' ? hostsById.get(id) : host
}

/** Finds the ports and directories that the files of two members on the same host both set. */
export function* settingClashes(members: readonly Member[]): Generator<Issue> {
  const hosts = advertisedHosts(members)
  const owners = new Map<string, Member>()
  for (const member of members) {
    for (const claim of claimsOf(member, hosts)) {
      const claimKey = `${claim.host} ${claim.resource}`
      const otherMember = owners.get(claimKey)
      owners.set(claimKey, member)
      // Two files with the same id are a different problem, so they are not reported as a clash.
      if (otherMember !== undefined && memberId(otherMember) !== memberId(member)) {
        yield sharedResourceIssue(claim, otherMember)
      }
    }
  }
}

function sharedResourceIssue({ member, host, key, setting, resource }: Claim, otherMember: Member): Issue {
  // The Windows test accepts POSIX paths too, so it serves for the files of either system.
  const isRelative = key.endsWith('Dir') && !win32.isAbsolute(setting.value)
  const mayBeSeparate = isRelative && dirname(otherMember.file) !== dirname(member.file)
  // The level is lowered if the directories may be separate, or for admin.serverPort, where a conflict in an ensemble
  // disables only the AdminServer. Undefined keeps the level of the rule.
  const level = key === 'admin.serverPort' || mayBeSeparate ? 'MEDIUM' : undefined
  const condition = isRelative ? ', if both servers have the same working directory' : ''
  const message = `${resource} on ${host} is also used by ${otherMember.file}${condition}`
  return { member, setting, level, message, evidence: { host, other: otherMember.file } }
}
