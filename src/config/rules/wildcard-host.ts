import { hostKind } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S10',
    code: 'config.wildcard-host',
    level: 'HIGH',
    summary: 'A server entry has a host that other machines cannot reach.',
    cause:
      'The entry has a wildcard, loopback or localhost address. That address is advertised to the other members, and reconfiguration propagates it to all of them.',
    evidence: 'The host.',
    remedy: 'Use the address that other members connect to. To listen on all addresses, set quorumListenOnAllIPs=true.',
    source: 'QuorumCnxManager; ZOOKEEPER-2164',
  },
  function* (member) {
    const servers = [...member.ensemble.servers.values()]
    const hosts = servers.flatMap(({ addresses }) => addresses.map(({ host }) => host))
    // If all members are on loopback, this is a test setup and not a mistake.
    const local = hosts.every((host) => hostKind(host) === 'loopback')
    if (servers.length < 2 || local) return
    for (const { id, addresses, setting } of servers) {
      for (const { host } of addresses) {
        const kind = hostKind(host)
        if (kind !== 'other')
          yield {
            setting,
            message: `server.${id} has the ${kind} address ${host === '' ? 'of an empty host' : host}`,
            evidence: { id: String(id), host },
          }
      }
    }
  },
)
