/* Checks whether a requested joiner must be refused. */

import { type Refusal, refusal } from '../../support/change.ts'
import { quoted } from '../../support/shell-words.ts'
import { canonicalServer, readEnsemble, type ServerLine } from '../ensemble.ts'
import { normalizeSettingValue } from '../keys/meaning.ts'
import { effectiveOf, type Member, memberId } from '../member.ts'
import type { Release } from '../release.ts'
import { RULES } from '../rules/index.ts'
import { findMismatches } from '../rules/mismatches.ts'
import { NO_FACTS } from '../rules/rule.ts'
import { CRITICAL_KEYS, SHARED_KEYS } from '../rules/shared-keys.ts'
import { unreachableLoopback } from '../topology.ts'
import { wildcardEntries } from '../wildcard-hosts.ts'
import type { Joiner } from './addresses.ts'
import type { JoinerInputs } from './joiner.ts'

/** A setting that a running member reports. */
export interface LiveSetting {
  readonly member: string
  readonly key: string
  readonly value: string
}

export function refuseJoiners(
  inputs: JoinerInputs,
  members: readonly Member[],
  liveSettings: readonly LiveSetting[],
): Refusal | undefined {
  const { servers, groups } = readEnsemble(inputs.present)
  const currentServers = [...servers.values()]
  const { joiners, release } = inputs
  if (currentServers.length === 0) return standaloneRefusal(inputs.base)

  const joinersNeedingGroup = groups.size > 0 ? joiners : []
  return (
    oldReleaseRefusal(release) ??
    wildcardHostRefusal(inputs) ??
    // An id that appears only in a file has been used before.
    firstRefusal(joiners, (joiner) =>
      idTakenRefusal(joiner, [...currentServers, ...inputs.base.ensemble.servers.values()]),
    ) ??
    firstRefusal(joiners, (joiner) =>
      addressTakenRefusal(joiner, [...currentServers, ...joiners.map(({ line }) => line)]),
    ) ??
    loopbackHostRefusal(currentServers, joiners) ??
    twoParticipantsRefusal(joiners) ??
    firstRefusal(joinersNeedingGroup, ungroupedVoterRefusal) ??
    membersDisagreeRefusal(members, release) ??
    liveDiffersRefusal(inputs.base, liveSettings, release) ??
    firstRefusal(joiners, (joiner) => sharedDirectoriesRefusal(joiner, inputs, currentServers))
  )
}

function firstRefusal(joiners: readonly Joiner[], check: (joiner: Joiner) => Refusal | undefined): Refusal | undefined {
  return joiners.map(check).find((refused) => refused !== undefined)
}

function standaloneRefusal({ file }: Member): Refusal {
  const reason = `${file} configures a standalone server, which cannot be joined. Prepare it first with "zkops reconfig enable --config ${quoted(file)} --auth-user super"`
  return refusal('no-ensemble', reason)
}

function wildcardHostRefusal({ present, joiners }: JoinerInputs): Refusal | undefined {
  const [entry] = wildcardEntries(readEnsemble([...present, ...joiners.map(({ line }) => line.setting)]))
  if (entry === undefined) return undefined
  const remedy = joiners.some(({ id }) => id === entry.id)
    ? 'Pass its real host in --server'
    : "To find the real host, pass --from with a directory of several members' files, or --ensemble or --connect"
  const reason = `server.${entry.id}=${entry.setting.value} has a wildcard host, which other servers cannot connect to. ${remedy}`
  return refusal('wildcard-host', reason)
}

function loopbackHostRefusal(currentServers: readonly ServerLine[], joiners: readonly Joiner[]): Refusal | undefined {
  const entry = unreachableLoopback([...currentServers, ...joiners.map(({ line }) => line)])
  if (entry === undefined) return undefined
  const remedy = currentServers.includes(entry)
    ? 'Give that member its real host first: see "zkops reconfig address --help"'
    : 'Pass its real host in --server'
  const reason = `server.${entry.id}=${entry.setting.value} has a loopback host, which servers on other hosts cannot connect to. ${remedy}`
  return refusal('loopback-host', reason)
}

function oldReleaseRefusal({ minor, name }: Release): Refusal | undefined {
  if (minor > 4) return undefined
  const reason = `ZooKeeper ${name} has no dynamic reconfiguration: add the server entry to every member's zoo.cfg and run zkops roll restart`
  return refusal('no-reconfig', reason)
}

function idTakenRefusal({ id, value }: Joiner, currentServers: readonly ServerLine[]): Refusal | undefined {
  const holder = currentServers.find((server) => server.id === id)
  if (holder === undefined) return undefined
  const line = `server.${id}=${holder.setting.value}`
  const reason = `the id ${id} is already in use: ${line}. Adding it would silently replace that member; choose an id that was never used.`
  return refusal('id-taken', reason, { present: line, joining: `server.${id}=${value}` })
}

function addressTakenRefusal({ id, line, value }: Joiner, others: readonly ServerLine[]): Refusal | undefined {
  const endpointsOf = (server: ServerLine) =>
    server.addresses.flatMap(({ host, quorumPort, electionPort }) =>
      [quorumPort, electionPort].map((port) => `${host.toLowerCase()}:${port}`),
    )
  const ownEndpoints = new Set(endpointsOf(line))
  for (const other of others) {
    const sharedEndpoint =
      other.id === id ? undefined : endpointsOf(other).find((endpoint) => ownEndpoints.has(endpoint))
    if (sharedEndpoint === undefined) continue
    const counterexample = { present: `server.${other.id}=${other.setting.value}`, joining: `server.${id}=${value}` }
    return refusal(
      'address-taken',
      `server.${id} and server.${other.id} would both use ${sharedEndpoint}`,
      counterexample,
    )
  }
  return undefined
}

function twoParticipantsRefusal(joiners: readonly Joiner[]): Refusal | undefined {
  const voters = joiners.filter(({ line }) => line.role === 'participant')
  if (joiners.length < 2 || voters.length === 0) return undefined
  const ids = voters.map(({ id }) => id).join(' and ')
  const reason =
    voters.length === 1
      ? `server.${ids} would join as a participant together with other servers: join it alone, or join all of them as observers`
      : `servers ${ids} would list each other as participants: without data, they could elect a leader among themselves and outvote the members that have the data. Join and add them one at a time, or join all of them as observers.`
  return refusal('two-participants', reason, { participants: voters.map(({ id, value }) => `server.${id}=${value}`) })
}

function ungroupedVoterRefusal({ id, line }: Joiner): Refusal | undefined {
  if (line.role === 'observer') return undefined
  const reason = `the ensemble uses groups, and servers reject a voter without a group: join server.${id} as an observer, then set its role and group in one non-incremental reconfiguration`
  return refusal('groups', reason)
}

/** If the members disagree on a shared setting, there is no value to copy. */
function membersDisagreeRefusal(members: readonly Member[], release: Release): Refusal | undefined {
  const context = { release, exactRelease: false, members, verdicts: new Map(), facts: NO_FACTS }
  const issues = [...CRITICAL_KEYS, ...SHARED_KEYS].flatMap((key) => findMismatches(members, key, release))
  issues.push(...RULES.find(({ code }) => code === 'config.server-lists-differ')!.check(context))
  if (issues.length === 0) return undefined
  const differences = issues.map(({ member, message }) => `${member.file}: ${message}`)
  const reason = `the members' files disagree on shared settings, so the settings for the new member are ambiguous: ${differences[0]}`
  return refusal('members-differ', reason, { differences })
}

function liveDiffersRefusal(base: Member, liveSettings: readonly LiveSetting[], release: Release): Refusal | undefined {
  const differences = liveSettings.flatMap(({ member, key, value }) => {
    const fileValue = effectiveOf(base, key, release)
    const isSame = fileValue === null || normalizeSettingValue(key, fileValue) === normalizeSettingValue(key, value)
    return isSame ? [] : [{ member, key, running: value, file: fileValue }]
  })
  const [first] = differences
  if (first === undefined) return undefined
  const reason = `${base.file} differs from the running configuration: ${first.key} is ${first.running} on ${first.member} and ${first.file} in the file`
  return refusal('static-differs', reason, { differences })
}

/** Two servers on the same host must not share a directory. */
function sharedDirectoriesRefusal(
  { id, line }: Joiner,
  inputs: JoinerInputs,
  currentServers: readonly ServerLine[],
): Refusal | undefined {
  const { base, paths, joiners } = inputs
  const hosts = new Set(line.addresses.map(({ host }) => host.toLowerCase()))
  const isOnSameHost = (other: ServerLine) =>
    other.id !== id && other.addresses.some(({ host }) => hosts.has(host.toLowerCase()))
  const neighbour = [...currentServers, ...joiners.map((joiner) => joiner.line)].find(isOnSameHost)
  if (neighbour === undefined) return undefined
  const isNeighbourJoining = joiners.some((joiner) => joiner.id === neighbour.id)
  // Without --data-dir, a joiner copies the directories of the base member. Those of other members are unknown, and are
  // assumed to differ. Two joiners always get the same ones.
  const baseId = memberId(base)
  const isOtherThanBase = baseId !== null && baseId !== neighbour.id
  const hasOwnDirectory = paths.dataDir !== undefined || isOtherThanBase
  if (!isNeighbourJoining && hasOwnDirectory) return undefined

  const reason = `server.${id} and server.${neighbour.id} are on the same host and would share dataDir`
  return refusal('shared-directory', `${reason}: pass --data-dir and --log-dir for the new member`, {
    present: `server.${neighbour.id}=${canonicalServer(neighbour)}`,
  })
}
