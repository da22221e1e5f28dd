/* Lint rules about a member's own ports, directories and role. */

import { dirname, posix, win32 } from 'node:path'
import { whileStopped } from '../../support/advice.ts'
import { type Member, memberId, settingOf } from '../member.ts'
import { advertisedHosts, hostKind, isMembershipUnknown, ownEntries } from '../topology.ts'
import { filesRule, memberRule, type Rule } from './rule.ts'

const endpointOf = ({ host, port }: { host: string; port: number }) => `${host.toLowerCase()}:${port}`

/** Finds ports that one file's server entries assign to two servers on the same host. */
function* clashes({ ensemble }: Member) {
  const taken = new Map<string, bigint>()
  for (const { id, addresses, client, setting } of ensemble.servers.values()) {
    const ports = addresses.flatMap(({ host, quorumPort, electionPort }) => [
      { host, port: quorumPort },
      ...(electionPort === null ? [] : [{ host, port: electionPort }]),
      ...(client === null ? [] : [{ host, port: client.port }]),
    ])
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
      if (entries.length === 0 || entries.some((one) => (one.client ?? one.secureClient) != null)) return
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
    *check({ members }) {
      const seen = new Set<string>()
      for (const member of members) {
        for (const { setting, message, evidence } of clashes(member)) {
          if (!seen.has(message)) yield { member, setting, message, evidence }
          seen.add(message)
        }
      }
      const hosts = advertisedHosts(members)
      const resourceOwners = new Map<string, Member>()
      for (const member of members) {
        const id = memberId(member)
        const configuredHost = id === null ? undefined : member.ensemble.servers.get(id)?.addresses[0]?.host
        const host = (
          configuredHost !== undefined && hostKind(configuredHost) === 'wildcard' ? hosts.get(id!) : configuredHost
        )?.toLowerCase()
        if (host === undefined) continue
        for (const key of [
          'clientPort',
          'secureClientPort',
          'metricsProvider.httpPort',
          'metricsProvider.httpsPort',
          'dataDir',
          'dataLogDir',
          'admin.serverPort',
        ]) {
          const setting = settingOf(member, key)
          if (setting === undefined || setting.value === '0') continue
          const resource = /Dir$/.test(key) ? setting.value : `port ${setting.value}`
          const other = resourceOwners.get(`${host} ${resource}`)
          resourceOwners.set(`${host} ${resource}`, member)
          // A duplicate id is a different problem.
          if (other === undefined || memberId(other) === id) continue
          const isRelative = /Dir$/.test(key) && !win32.isAbsolute(setting.value)
          const mayBeSeparate = isRelative && dirname(other.file) !== dirname(member.file)
          // In an ensemble, a conflict on this port disables only the AdminServer.
          const level = key === 'admin.serverPort' || mayBeSeparate ? 'MEDIUM' : undefined
          const condition = isRelative ? ', if both servers have the same working directory' : ''
          yield {
            member,
            setting,
            level,
            message: `${resource} on ${host} is also used by ${other.file}${condition}`,
            evidence: { host, other: other.file },
          }
        }
      }
    },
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
      yield {
        setting,
        key: 'peerType',
        message: `peerType is ${peerType}, but ${entries.length === 1 ? `server.${id} is ${role}` : 'no server entry has that role'}`,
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
