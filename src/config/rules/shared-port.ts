import { dirname, win32 } from 'node:path'
import { type Member, memberId, settingOf } from '../member.ts'
import { advertisedHosts, hostKind } from '../topology.ts'
import { filesRule } from './rule.ts'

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

export const rule = filesRule(
  {
    id: 'L-S17',
    code: 'config.shared-port',
    level: 'ERROR',
    summary: 'Two members on one host share a port or a directory.',
    cause: 'An entry or file was copied. The second member cannot bind its port, or both write to the same directory.',
    evidence: 'The members and the shared port or directory.',
    remedy: 'Assign separate ports and directories to each member.',
    source: 'QuorumCnxManager, NIOServerCnxnFactory',
  },
  function* ({ members }) {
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
)
