/* Probes the quorum and election ports between the members that serve, as each would use them after a restart. */

import { hostKind } from '../../config/topology.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { networkMembers } from '../../ensemble/network/members.ts'
import type { PathMember, PeerAddress } from '../../ensemble/network/model.ts'
import { BLOCKED_PATH, executorOf, faultsText, probePaths } from '../../ensemble/network/paths.ts'
import type { Overview } from '../../ensemble/overview.ts'
import { type Answer, no, unknown } from '../../ensemble/preflight/answer.ts'
import { hasEnsembleState } from '../../ensemble/votes.ts'
import { bytesOf } from '../../hosts/survey/next-start.ts'
import type { Membership } from '../../net/observe/membership.ts'
import type { PreflightMember } from './preflight.ts'

const IN_TRANSIT = 'a probe failed, but its pod may be ending or starting'

/**
 * Returns the faults, each for the member that no peer reaches, or else for the one that fails to connect. After a failed
 * probe, `findInTransit` gives the members that may have been replaced since their response. Their paths are unknown.
 */
export async function pathAnswers(
  members: readonly PreflightMember[],
  overview: Overview,
  target: Target,
  signal: AbortSignal,
  findInTransit: () => Promise<readonly number[]>,
): Promise<readonly Answer[]> {
  const serving = members.filter(({ observed, answer }) => hasEnsembleState(observed) && answer?.state !== 'looking')
  const listed = networkMembers({ ...overview, membership: null }, target)
  const pathMembers = serving.map(({ id, votes, answer, survey, executor }): PathMember => {
    const lists = [answer?.membership, ...serving.map((member) => member.answer?.membership), overview.membership]
    const reported = (peer: number) => listedAddresses(lists, id, peer)
    const addressesOf = (peer: number) => reported(peer) ?? listed.find((server) => server.id === peer)?.peers ?? []
    return {
      id,
      votes,
      listening: answer!.state === 'leading' ? ['election', 'quorum'] : ['election'],
      electionPort: addressesOf(id)[0]?.electionPort ?? undefined,
      assumed: reported(id) === undefined,
      executor: survey === undefined ? null : executorOf(executor ?? undefined),
      addressesOf,
      hasChanged: () => false,
      nextConfig: async () => bytesOf(survey?.files.config) ?? null,
    }
  })
  if (pathMembers.length === 0) return []

  const report = await probePaths(pathMembers, { needs: (_, to) => to.votes, timeoutMs: target.timeoutMs, signal })
  if (report.faults.length === 0) return []
  const failedEnds = report.faults.flatMap(({ from, to }) => [from, to])
  const inTransit = (await findInTransit()).filter((id) => failedEnds.includes(id))
  const faults = report.faults.filter(({ from, to }) => !inTransit.includes(from) && !inTransit.includes(to))

  const isCutOff = (id: number): boolean =>
    serving.every((peer) => peer.id === id || faults.some(({ from, to }) => from === peer.id && to === id))
  const faultsByServer = Map.groupBy(faults, ({ from, to }) => (isCutOff(to) ? to : from))
  const remedy = 'Check the paths with "zkops health network"'
  return [
    ...[...faultsByServer].map(([server, group]) => ({ ...no(BLOCKED_PATH, faultsText(group), remedy), server })),
    ...inTransit.map((server) => ({ ...unknown(IN_TRANSIT), server })),
  ].map((outcome) => ({ ...outcome, question: 'paths' }))
}

/** The addresses at which one server looks for another, from the first list that has a usable entry. */
export function listedAddresses(
  lists: readonly (Membership | null | undefined)[],
  fromId: number,
  toId: number,
): readonly PeerAddress[] | undefined {
  const entries = lists.flatMap((list) => list?.servers.get(BigInt(toId)) ?? [])
  // A wildcard is valid only in the server's own entry.
  const isUsable = ({ host }: PeerAddress): boolean => toId === fromId || hostKind(host) !== 'wildcard'
  return entries.find(({ addresses }) => addresses.every(isUsable))?.addresses
}
