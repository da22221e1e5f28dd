/* Lint rules about a member's own ports, directories and role. */

import { dirname, posix, win32 } from 'node:path'
import { whileStopped } from '../../support/advice.ts'
import { type Member, memberId, type Setting, settingOf } from '../member.ts'
import { advertisedHosts, hostKind, isMembershipUnknown, ownEntries } from '../topology.ts'
import { filesRule, type Issue, type MemberIssue, memberRule, type Rule } from './rule.ts'

const endpointOf = ({ host, port }: { host: string; port: number }) => `${host.toLowerCase()}:${port}`

/** Finds ports that one file's server entries assign to two servers on the same host. */
function* clashes({ ensemble }: Member): Generator<MemberIssue> {
  const taken = new Map<string, bigint>()
  for (const { id, addresses, client, setting } of ensemble.servers.values()) {
    const ports = addresses.flatMap(({ host, quorumPort, electionPort }) =>
      [quorumPort, electionPort, client?.port].filter((port) => port != null).map((port) => ({ host, port })),
    )
    // An entry with multiple addresses may repeat an address.
    const endpoints = addresses.length > 1 ? new Set(ports.map(endpointOf)) : ports.map(endpointOf)
    for (const endpoint of endpoints) {
      const other = taken.get(endpoint)
      taken.set(endpoint, id)
      if (other === undefined || endpoint.endsWith(':0')) continue
      yield {
        setting,
        message:
          other === id ? `server.${id} uses ${endpoint} twice` : `server.${other} and server.${id} share ${endpoint}`,
        evidence: { place: endpoint, ids: [String(other), String(id)] },
      }
    }
  }
}

/** Members usually have the same server list, so each clash is reported only for the first file that has it. */
function* entryClashes(members: readonly Member[]): Generator<Issue> {
  const seen = new Set<string>()
  for (const member of members) {
    for (const issue of clashes(member)) {
      if (!seen.has(issue.message)) yield { member, ...issue }
      seen.add(issue.message)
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
  const host = hostOf(member, hosts)?.toLowerCase()
  if (host === undefined) return
  for (const key of EXCLUSIVE_KEYS) {
    const setting = settingOf(member, key)
    if (setting === undefined || setting.value === '0') continue
    yield { member, host, key, setting, resource: key.endsWith('Dir') ? setting.value : `port ${setting.value}` }
  }
}

function hostOf(member: Member, advertised: ReadonlyMap<bigint, string>): string | undefined {
  const id = memberId(member)
  if (id === null) return undefined
  const host = member.ensemble.servers.get(id)?.addresses[0]?.host
  return host !== undefined && hostKind(host) === 'wildcard' ? advertised.get(id) : host
}

function* settingClashes(members: readonly Member[]): Generator<Issue> {
  const hosts = advertisedHosts(members)
  const owners = new Map<string, Member>()
  for (const member of members) {
    for (const claim of claimsOf(member, hosts)) {
      const name = `${claim.host} ${claim.resource}`
      const other = owners.get(name)
      owners.set(name, member)
      // A duplicate id is a different problem.
      if (other !== undefined && memberId(other) !== memberId(member)) yield sharedResource(claim, other)
    }
  }
}

function sharedResource({ member, host, key, setting, resource }: Claim, other: Member): Issue {
  const isRelative = key.endsWith('Dir') && !win32.isAbsolute(setting.value)
  const mayBeSeparate = isRelative && dirname(other.file) !== dirname(member.file)
  // In an ensemble, a conflict on this port disables only the AdminServer.
  const level = key === 'admin.serverPort' || mayBeSeparate ? 'MEDIUM' : undefined
  const condition = isRelative ? ', if both servers have the same working directory' : ''
  const message = `${resource} on ${host} is also used by ${other.file}${condition}`
  return { member, setting, level, message, evidence: { host, other: other.file } }
}

export const MEMBER_SETUP_RULES: readonly Rule[] = [
  memberRule({
    id: 'L-S15',
    code: 'config.no-client-port',
    level: 'HIGH',
    summary: 'The member has no client port.',
    cause: "clientPort is not set, and the member's server entry has no client address.",
    evidence: "The member's server entry.",
    remedy: 'Append ;2181 to the server entry, or set clientPort. Even with reconfig, the member needs a restart.',
    source: 'QuorumPeerConfig.setupClientPort',
    *check(member, { release }) {
      const { settings, ensemble } = member
      if (release.minor < 5 || settings.has('clientPort') || settings.has('secureClientPort')) return
      if (isMembershipUnknown(member) || !settings.has('dataDir')) return
      if (ensemble.servers.size === 0) {
        yield {
          key: 'clientPort',
          message: 'clientPort is not set: clients cannot connect',
          remedy: 'Set clientPort=2181.',
        }
        return
      }
      const entries = ownEntries(member)
      if (entries.length === 0 || entries.some((entry) => (entry.client ?? entry.secureClient) != null)) return
      const subject = entries.length === 1 ? `server.${entries[0]!.id} has no` : 'no server entry has a'
      yield {
        setting: entries[0]!.setting,
        message: `${subject} client address and clientPort is not set: clients cannot connect`,
      }
    },
  }),
  memberRule({
    id: 'L-S16',
    code: 'config.relative-directory',
    level: 'MEDIUM',
    summary: 'A data directory has a relative path.',
    cause:
      'dataDir or dataLogDir does not begin with a slash. If started from another working directory, the server starts with an empty database.',
    evidence: 'The path.',
    remedy: 'Use an absolute path.',
    source: 'VerifyingFileFactory',
    *check(member) {
      for (const key of ['dataDir', 'dataLogDir']) {
        const setting = member.settings.get(key)
        if (setting === undefined || setting.value.startsWith('/')) continue
        yield { setting, message: `${key}=${setting.value} depends on the working directory of the server` }
      }
    },
  }),
  filesRule({
    id: 'L-S17',
    code: 'config.shared-port',
    level: 'ERROR',
    summary: 'Two members on one host share a port or a directory.',
    cause: 'An entry or file was copied. The second member cannot bind its port, or both write to the same directory.',
    evidence: 'The members and the shared port or directory.',
    remedy: 'Assign separate ports and directories to each member.',
    source: 'QuorumCnxManager, NIOServerCnxnFactory',
    check: ({ members }) => [...entryClashes(members), ...settingClashes(members)],
  }),
  memberRule({
    id: 'L-S18',
    code: 'config.peer-type',
    level: 'MEDIUM',
    summary: 'peerType contradicts the server entry.',
    cause: 'The role was changed in only one place. The server entry takes precedence, and the server logs a warning.',
    evidence: 'Both roles.',
    remedy: 'Remove peerType. Since 3.5, the server entry is sufficient.',
    source: 'QuorumPeerConfig.setupPeerType',
    *check(member, { release }) {
      const setting = member.settings.get('peerType')
      // Since 3.5, an observer needs no peerType.
      if (setting === undefined && release.minor >= 5) return
      const peerType = setting?.value.toLowerCase() ?? 'participant'
      const entries = ownEntries(member)
      if (entries.length === 0 || entries.some(({ role }) => role === peerType)) return
      const { id, role } = entries[0]!
      const contradiction = entries.length === 1 ? `server.${id} is ${role}` : 'no server entry has that role'
      yield {
        setting,
        key: 'peerType',
        message: `peerType is ${peerType}, but ${contradiction}`,
        evidence: { peerType, role },
      }
    },
  }),
  memberRule({
    id: 'L-S19',
    code: 'config.temporary-directory',
    level: 'HIGH',
    summary: 'Data is stored in a directory that gets cleaned up.',
    cause:
      'Temporary directories are emptied at boot or after some days. In /var/log, transaction logs are mistaken for text logs and deleted.',
    evidence: 'The path.',
    remedy: `Use a persistent directory such as /var/lib/zookeeper. ${whileStopped('move the data there')}`,
    source: 'conf/zoo_sample.cfg',
    *check(member) {
      for (const key of ['dataDir', 'dataLogDir']) {
        const setting = member.settings.get(key)
        if (setting === undefined) continue
        const path = posix.normalize(setting.value)
        if (/^\/(tmp|var\/tmp|dev\/shm|run|var\/run)(\/|$)/.test(path)) {
          yield {
            setting,
            message: `${key} is ${setting.value}: a reboot or the cleanup of temporary files deletes the data`,
          }
        } else if (/^\/var\/log(\/|$)/.test(path)) {
          const message = `${key} is ${setting.value}: a cleanup of old log files there deletes data`
          yield { setting, level: 'MEDIUM', message }
        }
      }
    },
  }),
]
