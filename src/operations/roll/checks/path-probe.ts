/* Selects and probes the paths between members that a restart depends on. */

import type { RollMember, RollView } from '../../../change/restart/view.ts'
import { networkMembers } from '../../../ensemble/network/members.ts'
import type { PathMember, PathReport, PeerAddress } from '../../../ensemble/network/model.ts'
import { executorOf, probePaths } from '../../../ensemble/network/paths.ts'
import { addressChanges } from '../../../ensemble/preflight/server-lists.ts'
import { predatesConfig } from '../../../hosts/survey/next-start.ts'
import type { Membership } from '../../../net/observe/membership.ts'
import { nullUnlessFatal } from '../../../support/errors.ts'
import { listedAddresses } from '../../preflight/running-paths.ts'
import { readConfig } from '../drafts/member-config.ts'
import type { Surveys } from '../members/member-facts.ts'
import { deployedList } from '../members/server-lists.ts'
import type { Roll } from './preflight.ts'

/**
 * Probes the paths to and from the restarted members, or those between all members if the leader is among them.
 * `betweenAllVoters` adds the paths on which the other voters keep the quorum in the meantime.
 */
export function probeFor(
  view: RollView,
  restartedMembers: readonly RollMember[],
  surveys: Surveys,
  roll: Roll,
  { betweenAllVoters }: { readonly betweenAllVoters: boolean },
): Promise<PathReport> {
  // Every member has to reconnect after an election.
  const causesElection = restartedMembers.some(({ state }) => state === 'leading')
  const isRestarted = ({ id }: PathMember): boolean => restartedMembers.some((member) => member.id === id)
  const needs = (from: PathMember, to: PathMember): boolean => {
    if (to.listening.length === 0) return false
    // An observer with the higher id opens the connection itself, and elections do not depend on it.
    if (!to.votes && (!from.votes || to.id > from.id)) return false
    if (causesElection || isRestarted(from) || isRestarted(to)) return true
    return betweenAllVoters && from.votes && to.votes
  }
  const members = view.members
    .filter((member) => member.ready || (restartedMembers.includes(member) && isStray(member, view, surveys, roll)))
    .map((member) => pathMember(member, view, surveys, roll))
  return probePaths(members, { needs, timeoutMs: roll.found.target.timeoutMs, signal: roll.signal })
}

/** The keys of the entries that differ from those in use, or undefined if one of the lists is unknown. */
function changedEntries(
  { ready, answer }: RollMember,
  deployed: Membership | undefined,
  view: RollView,
): string[] | undefined {
  const running = ready ? answer?.membership : view.membership
  if (!deployed || !running) return undefined
  return addressChanges(deployed, running, 'all').map(({ key }) => key)
}

/**
 * Whether a voter does not serve, and its file has other addresses than the ensemble uses. It could start as a member
 * of another ensemble.
 */
export function isStray(member: RollMember, view: RollView, surveys: Surveys, roll: Roll): boolean {
  if (member.ready || member.role !== 'participant') return false
  const changedKeys = changedEntries(member, deployedList(member, view, surveys, roll), view)
  return changedKeys !== undefined && changedKeys.length > 0
}

function listeningPorts({ ready, state }: RollMember): PathMember['listening'] {
  if (!ready) return []
  return state === 'leading' ? ['election', 'quorum'] : ['election']
}

function pathMember(member: RollMember, view: RollView, surveys: Surveys, roll: Roll): PathMember {
  const { id, role, ready } = member
  const { target } = roll.found
  // A member that the roll restarts will use the addresses in its file.
  const onDisk = deployedList(member, view, surveys, roll)
  const willRestart = view.rollout !== undefined || roll.members.some((candidate) => candidate.id === id)
  const deployed = willRestart ? onDisk : undefined

  // The lists from which this member's peers are looked up, best first: its own file, its running list, the lists of
  // the other members, those seen when the roll began, and the ensemble's.
  const runningLists = [member, ...view.members, ...roll.observer.first.members].map(({ answer }) => answer?.membership)
  const lists = [deployed, ...runningLists, view.membership]
  const inventoryMembers = networkMembers({ ...view.overview, membership: null }, target)
  const addressesOf = (serverId: number): readonly PeerAddress[] =>
    listedAddresses(lists, id, serverId) ?? inventoryMembers.find((server) => server.id === serverId)?.peers ?? []

  const changedKeys = changedEntries(member, deployed, view)
  // The entries may be untried if the member does not serve, or its process is older than its zoo.cfg. If the lists
  // cannot be compared, every entry then counts as changed.
  const mayHaveUntriedEntries = !ready || predatesConfig(surveys.get(id))
  return {
    id,
    votes: role === 'participant',
    listening: listeningPorts(member),
    electionPort: ready ? (addressesOf(id)[0]?.electionPort ?? undefined) : undefined,
    assumed: listedAddresses(lists, id, id) === undefined,
    executor: executorOf(target.servers.find((server) => server.id === id)),
    addressesOf,
    hasChanged: (serverId) => mayHaveUntriedEntries && (changedKeys?.includes(`server.${serverId}`) ?? true),
    nextConfig: async () =>
      roll.kind.phases.at(-1)?.newConfig?.(member) ?? readConfig(member, roll).catch(nullUnlessFatal),
  }
}
