/* Checks whether new members (joiners) can join safely. The first check that fails gives the refusal. */

import { type Refusal, refusal } from '../../support/change.ts'
import { quoted } from '../../support/shell-words.ts'
import { readEnsemble, type ServerLine } from '../ensemble.ts'
import type { Member } from '../member.ts'
import type { Release } from '../release.ts'
import { unreachableLoopback } from '../topology.ts'
import { wildcardEntries } from '../wildcard-hosts.ts'
import type { Joiner } from './addresses.ts'
import { type LiveSetting, liveDiffersRefusal, membersDisagreeRefusal } from './ambiguous-settings.ts'
import { addressTakenRefusal, idTakenRefusal, sharedDirectoriesRefusal } from './collisions.ts'
import type { JoinerInputs } from './inputs.ts'

export function refuseJoiners(
  inputs: JoinerInputs,
  members: readonly Member[],
  liveSettings: readonly LiveSetting[],
): Refusal | undefined {
  const { servers, groups } = readEnsemble(inputs.present)
  const currentServers = [...servers.values()]
  const { joiners, release } = inputs
  if (currentServers.length === 0) return standaloneRefusal(inputs.base)

  // An id that appears only in a file has been used before.
  const idHolders = [...currentServers, ...inputs.base.ensemble.servers.values()]
  const futureServers = [...currentServers, ...joiners.map(({ line }) => line)]
  const joinersNeedingGroup = groups.size > 0 ? joiners : []
  return (
    oldReleaseRefusal(release) ??
    wildcardHostRefusal(inputs) ??
    firstRefusal(joiners, (joiner) => idTakenRefusal(joiner, idHolders)) ??
    firstRefusal(joiners, (joiner) => addressTakenRefusal(joiner, futureServers)) ??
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
