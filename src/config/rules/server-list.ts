/* Lint rules about the ids and hosts of the server list. */

import { ipv4, ipv6 } from '../java/inet.ts'
import { isOn, type Member } from '../member.ts'
import { hostKind, isEnsembleMember } from '../topology.ts'
import { duplicateMyidIssues, invalidMyidIssues } from './myid.ts'
import { ensembleRule, filesRule, memberRule, type Rule } from './rule.ts'
import { serverListMismatches } from './server-list-mismatches.ts'

function isHostName(host: string): boolean {
  return ipv4(host) === undefined && ipv6(host) === undefined
}

export const SERVER_LIST_RULES: readonly Rule[] = [
  filesRule({
    code: 'config.myid',
    level: 'ERROR',
    summary: 'The myid file is missing or invalid.',
    cause:
      'The file is missing, contains more than a number, has an id that is not in the server list, or was copied from another member.',
    evidence: 'The content of the file and the ids in the server list.',
    remedy:
      'Write only the id of this host to dataDir/myid. Never reuse the current or former id of another server: the two would displace each other in elections.',
    source: 'QuorumPeerConfig.setupMyId, QuorumPeer.start',
    *check({ members }) {
      const ensembleMembers = members.filter(isEnsembleMember)
      for (const member of ensembleMembers) yield* invalidMyidIssues(member)
      yield* duplicateMyidIssues(ensembleMembers)
    },
  }),
  memberRule({
    code: 'config.id-range',
    level: 'MEDIUM',
    summary: 'The id of a member is outside 1 to 255.',
    cause:
      'The high byte of a session id is the id of the server that issued it, so larger ids collide. With TTL znodes, the maximum id is 254.',
    evidence: 'The id.',
    remedy: 'Use an id from 1 to 255 (254 with extendedTypesEnabled).',
    source: 'SessionTrackerImpl, EphemeralType',
    *check(member, { release }) {
      const maxId = isOn(member, 'extendedTypesEnabled', release) ? 254n : 255n
      for (const { id, setting } of member.ensemble.servers.values()) {
        if (id < 1n || id > maxId) {
          yield {
            setting,
            // The session ids of server 0 collide with no others, so it is LOW. Other ids keep the level of the rule.
            level: id === 0n ? 'LOW' : undefined,
            message: `the id ${id} is outside 1 to ${maxId}`,
            evidence: { id: String(id), last: Number(maxId) },
          }
        }
      }
    },
  }),
  ensembleRule({
    code: 'config.server-lists-differ',
    level: 'HIGH',
    summary: 'Members have different server lists.',
    cause:
      'A rolling change is unfinished or missed a member. Members that disagree on the quorum can elect two leaders.',
    evidence: 'The differences, and whether disjoint quorums are possible.',
    remedy:
      'If these files are in use, run "zkops diagnose --collect" first: a member that has led its own quorum has other data. Then make the lists identical, and apply them with zkops roll restart.',
    source: 'zkops help quorum; zkops help preflight',
    check: ({ members }) => serverListMismatches(members),
  }),
  memberRule({
    code: 'config.wildcard-host',
    level: 'HIGH',
    summary: 'A server entry has a host that other machines cannot reach.',
    cause:
      'The entry has a wildcard, loopback or localhost address. That address is advertised to the other members, and reconfiguration propagates it to all of them.',
    evidence: 'The host.',
    remedy: 'Use the address that other members connect to. To listen on all addresses, set quorumListenOnAllIPs=true.',
    source: 'QuorumCnxManager; ZOOKEEPER-2164',
    *check(member) {
      const servers = [...member.ensemble.servers.values()]
      const hosts = servers.flatMap(({ addresses }) => addresses.map(({ host }) => host))
      // If all members are on loopback, this is a test setup and not a mistake.
      const isTestSetup = hosts.every((host) => hostKind(host) === 'loopback')
      if (servers.length < 2 || isTestSetup) return
      for (const { id, addresses, setting } of servers) {
        for (const { host } of addresses) {
          const kind = hostKind(host)
          if (kind !== 'other') {
            yield {
              setting,
              message: `server.${id} has the ${kind} address ${host === '' ? 'of an empty host' : host}`,
              evidence: { id: String(id), host },
            }
          }
        }
      }
    },
  }),
  ensembleRule({
    code: 'config.mixed-addresses',
    level: 'MEDIUM',
    summary: 'Some members identify a server by host name and others by IP address.',
    cause:
      "The files were written at different times or by different tools. A member compares the leader's addresses literally, and restarts if they differ.",
    evidence: 'Both forms.',
    remedy: 'Use the same form on every member. Prefer host names if DNS is reliable.',
    source: 'QuorumPeer.processReconfig; ZOOKEEPER-4708',
    *check({ members }) {
      const firstHostById = new Map<bigint, { host: string; member: Member }>()
      for (const member of members) {
        for (const { id, addresses, setting } of member.ensemble.servers.values()) {
          const host = addresses[0]?.host ?? ''
          if (hostKind(host) === 'wildcard') continue
          const first = firstHostById.get(id)
          if (first === undefined) {
            firstHostById.set(id, { host, member })
          } else if (isHostName(first.host) !== isHostName(host)) {
            const message = `server.${id} is ${host} here and ${first.host} in ${first.member.file}`
            yield { member, setting, message, evidence: { id: String(id), hosts: [first.host, host] } }
          }
        }
      }
    },
  }),
]
