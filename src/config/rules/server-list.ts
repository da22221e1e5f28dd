/* Lint rules about the ids and hosts of the server list. */

import { groupBy } from '../../support/group.ts'
import { canonicalEntries, type Ensemble, votersOf } from '../ensemble.ts'
import { ipv4, ipv6 } from '../java/inet.ts'
import { isOn, type Member, memberId } from '../member.ts'
import { advertisedHosts, hostKind, isEnsembleMember } from '../topology.ts'
import { outliers } from './mismatches.ts'
import { ensembleRule, filesRule, type Issue, memberRule, type Rule } from './rule.ts'

/** The remedy for a missing myid. The file is in dataDir, so its absence usually means that the data is gone too. */
export const MISSING_MYID =
  'Check that the disk of dataDir is mounted. If the data is lost, see: zkops help replace-a-dead-disk. Otherwise write the id of this host, and no other, to dataDir/myid.'

/** Replaces the wildcard in a member's own entry with the host that the other members use for it. */
function withOwnHost(member: Member, hosts: ReadonlyMap<bigint, string>): Ensemble {
  const servers = new Map(member.ensemble.servers)
  for (const [id, server] of servers) {
    const host = hosts.get(id)
    // A null id is unknown, so any entry may be the member's own.
    const mayBeOwnEntry = memberId(member) === null || memberId(member) === id
    if (host === undefined || !mayBeOwnEntry) continue
    const addresses = server.addresses.map((address) =>
      hostKind(address.host) === 'wildcard' ? { ...address, host } : address,
    )
    servers.set(id, { ...server, addresses })
  }
  return { ...member.ensemble, servers }
}

/** Returns the entries without their client addresses, which may differ between the members' files. */
const comparableEntries = (ensemble: Ensemble): readonly string[] =>
  canonicalEntries(ensemble).map((entry) => entry.split(';')[0]!)

/** The maximum number of differences that are listed individually. */
const MAX_DIFFERENCES = 20

function listDifferences(majorityList: Ensemble, ownList: Ensemble): readonly string[] {
  const majorityEntries = new Set(comparableEntries(majorityList))
  const ownEntries = new Set(comparableEntries(ownList))
  const differences = [
    ...[...majorityEntries].filter((line) => !ownEntries.has(line)).map((line) => `missing here: ${line}`),
    ...[...ownEntries].filter((line) => !majorityEntries.has(line)).map((line) => `only here: ${line}`),
  ]
  if (differences.length <= MAX_DIFFERENCES) return differences
  return [...differences.slice(0, MAX_DIFFERENCES), `and ${differences.length - MAX_DIFFERENCES} more`]
}

/** True if the two memberships can form quorums that have no member in common. */
function haveDisjointQuorums(a: Ensemble, b: Ensemble): boolean {
  const votersOfA = new Set(votersOf(a).map(({ id }) => id))
  const votersOfB = new Set(votersOf(b).map(({ id }) => id))
  if (votersOfA.size === 0 || votersOfB.size === 0) return false

  // Each majority uses all voters that only its own list has, and takes the rest from the shared voters.
  const sharedCount = [...votersOfA].filter((id) => votersOfB.has(id)).length
  const sharedNeeded = (voterCount: number) => {
    const majority = Math.floor(voterCount / 2) + 1
    const exclusiveCount = voterCount - sharedCount
    return Math.max(0, majority - exclusiveCount)
  }
  return sharedNeeded(votersOfA.size) + sharedNeeded(votersOfB.size) <= sharedCount
}

function isHostName(host: string): boolean {
  return ipv4(host) === undefined && ipv6(host) === undefined
}

function myidIssue(member: Member, message: string, evidence: Readonly<Record<string, unknown>>): Issue {
  return { member, key: 'myid', message, evidence }
}

function* invalidMyidIssues(member: Member): Generator<Issue> {
  const { myid, ensemble } = member
  const ids = [...ensemble.servers.keys()].map(String)
  if (myid.state === 'missing') {
    // The file may exist on a host that could not be inspected, so its absence here is not reported.
    if (myid.unchecked) return
    yield { ...myidIssue(member, 'the myid file is missing', { ids }), remedy: MISSING_MYID }
  } else if (myid.state === 'bad') {
    const { text } = myid
    yield myidIssue(member, `invalid myid ${JSON.stringify(text)}: expected only a number`, { text, ids })
  } else if (!ensemble.servers.has(myid.id)) {
    yield myidIssue(member, `the id ${myid.id} is not in the server list`, { id: String(myid.id), ids })
  }
}

function* duplicateMyidIssues(members: readonly Member[]): Generator<Issue> {
  for (const [id, [owner, ...duplicates]] of groupBy(members, (member) => memberId(member)?.toString())) {
    for (const member of duplicates) {
      yield myidIssue(member, `the id ${id} is already used by ${owner!.file}`, {
        id,
        files: [owner!.file, member.file],
      })
    }
  }
}

export const SERVER_LIST_RULES: readonly Rule[] = [
  filesRule({
    id: 'L-S07',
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
    id: 'L-S08',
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
    id: 'L-S09',
    code: 'config.server-lists-differ',
    level: 'HIGH',
    summary: 'Members have different server lists.',
    cause:
      'A rolling change is unfinished or missed a member. Members that disagree on the quorum can elect two leaders.',
    evidence: 'The differences, and whether disjoint quorums are possible.',
    remedy:
      'If these files are in use, run zkops diagnose --collect first: a member that has led its own quorum has other data. Then make the lists identical, and apply them with zkops roll restart.',
    source: 'zkops help quorum; zkops help preflight',
    *check({ members }) {
      const hosts = advertisedHosts(members)
      // An unreadable dynamic file has no settings. Another finding reports it, so its member is skipped here.
      const readableMembers = members.filter(({ dynamic }) => dynamic?.settings.length !== 0)
      const listText = (member: Member): string => comparableEntries(withOwnHost(member, hosts)).join('\n')
      for (const [member, majorityMember] of outliers(readableMembers, listText)) {
        const maySplitBrain = haveDisjointQuorums(majorityMember.ensemble, member.ensemble)
        const differences = listDifferences(withOwnHost(majorityMember, hosts), withOwnHost(member, hosts))
        const message = `the server list differs from that of ${majorityMember.file}: ${differences.join('; ')}`
        const riskNote = maySplitBrain ? '; two leaders at once are possible' : ''
        yield {
          member,
          message: `${message}${riskNote}`,
          level: maySplitBrain ? 'ERROR' : 'HIGH',
          evidence: { differences, disjointQuorums: maySplitBrain },
        }
      }
    },
  }),
  memberRule({
    id: 'L-S10',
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
    id: 'L-S11',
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
