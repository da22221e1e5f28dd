/*
 * Checks the network between the servers that must form a quorum after a membership change. Each future member probes
 * the quorum and election ports of the others. A joiner is a server that the change adds; it is pending if the plan
 * has yet to install it.
 */

import type { ServerLine } from '../../../config/ensemble.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import type { PathMember, PathReport, PortKind } from '../../../ensemble/network/model.ts'
import { executorOf, probePaths } from '../../../ensemble/network/paths.ts'
import { memberHost } from '../../../hosts/member-host.ts'
import { idOf, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import type { Executor } from '../../../net/remote/command.ts'
import type { ParsedMembership } from '../../../quorum/membership.ts'
import { nullUnlessFatal } from '../../../support/errors.ts'
import { listedExecutor } from '../host-access.ts'
import type { EnsembleObservation, JoinerObservation } from '../observe/observe.ts'
import type { PreCheck } from './check-result.ts'
import type { PlannedChange } from './ensemble-checks.ts'
import { applyAccepted, reportChecks } from './path-report.ts'

type Change = Pick<PlannedChange, 'committed' | 'path' | 'joiners'>

/** The committed membership, and the one after the last step that is checked. */
interface Transition {
  readonly before: ParsedMembership
  readonly after: ParsedMembership
}

/** Returns one check per joiner and one for the paths between the other members, or no checks if there is no plan. */
export async function pathChecks(
  seen: Pick<EnsembleObservation, 'target' | 'overview'>,
  { committed, path, joiners }: Change,
  accept: readonly string[],
  signal: AbortSignal,
): Promise<readonly PreCheck[]> {
  const after = path.at(-1)
  if (after === undefined) return []
  const transition = { before: committed.membership, after }
  const { target, overview } = seen

  const { members, silentVoters } = futureMembers(seen, joiners, transition, signal)
  const probeReport = await probePaths(members, {
    needs: (from, to) => needsProbe(from, to, transition, overview.leader),
    timeoutMs: target.timeoutMs,
    signal,
  })
  const report = withUnchecked(probeReport, silentVoters)

  const probedJoiners = joiners.filter(({ id }) => members.some((member) => member.id === id))
  const checks = await reportChecks(report, probedJoiners, target, signal)
  return checks.map((check) => applyAccepted(check, accept))
}

/** Paths between voters are always probed, those between observers never, and the others if the change affects them. */
function needsProbe(from: PathMember, to: PathMember, transition: Transition, leader: ObservedMember | null): boolean {
  if (from.votes && to.votes) return true
  if (!from.votes && !to.votes) return false
  const observer = from.votes ? to : from
  if (changesRoleOrPorts(observer.id, transition)) return true

  // After a handover, observers have to connect to the new leader.
  const leaderHandsOver = leader !== null && transition.after.servers.get(idOf(leader)!) !== 'participant'
  return leaderHandsOver && from === observer
}

function changesRoleOrPorts(id: number, transition: Transition): boolean {
  const { before, after } = transition
  return before.servers.get(id) !== after.servers.get(id) || movedPorts(id, transition).length > 0
}

function withUnchecked(report: PathReport, silentVoters: readonly number[]): PathReport {
  const unchecked = new Map(report.unchecked)
  for (const id of silentVoters) unchecked.set(id, 'not responding')
  return { ...report, unchecked }
}

/** The future members that can be probed, and the ids of the voters that cannot because they do not respond. */
function futureMembers(
  { target, overview }: Pick<EnsembleObservation, 'target' | 'overview'>,
  joiners: readonly JoinerObservation[],
  transition: Transition,
  signal: AbortSignal,
): { readonly members: readonly PathMember[]; readonly silentVoters: readonly number[] } {
  const { after } = transition
  const observedServers = [...joiners.map(({ member }) => member), ...overview.members]
  const pendingIds = joiners.filter(({ isPending }) => isPending).map(({ id }) => id)
  const members: PathMember[] = []
  const silentVoters: number[] = []
  for (const id of after.lines.keys()) {
    const observed = observedServers.find((server) => idOf(server) === id)
    if (pendingIds.includes(id)) {
      members.push({ ...plannedMember(id, after, target, signal), ...NOT_INSTALLED })
    } else if (observed?.answer != null) {
      members.push({ ...plannedMember(id, after, target, signal), ...runningState(id, observed, transition) })
    } else if (after.servers.get(id) === 'participant') {
      silentVoters.push(id)
    }
  }
  return { members, silentVoters }
}

/** The ports on which a server listens now, and whether its addresses for the others are about to change. */
type PortState = Pick<PathMember, 'listening' | 'electionPort' | 'hasChanged'>

const NOT_INSTALLED: PortState = { listening: [], electionPort: undefined, hasChanged: () => false }

function runningState(id: number, observed: ObservedMember, transition: Transition): PortState {
  const { before, after } = transition
  // Only the leader listens on its quorum port.
  const openPorts: readonly PortKind[] = stateOf(observed) === 'leading' ? ['election', 'quorum'] : ['election']
  const currentLine = before.lines.get(id) ?? after.lines.get(id)!
  return {
    listening: openPorts.filter((port) => !movedPorts(id, transition).includes(port)),
    electionPort: currentLine.addresses[0]?.electionPort ?? undefined,
    hasChanged: (peerId) => !before.lines.has(peerId) || movedPorts(peerId, transition).length > 0,
  }
}

/** What the new membership and the inventory say about a server, whether or not it runs. */
function plannedMember(
  id: number,
  after: ParsedMembership,
  target: Target,
  signal: AbortSignal,
): Omit<PathMember, keyof PortState> {
  const line = after.lines.get(id)!
  const executor = executorOf(listedExecutor(id, line, target))
  return {
    id,
    votes: line.role === 'participant',
    assumed: false,
    executor,
    addressesOf: (peerId) => after.lines.get(peerId)!.addresses,
    nextConfig: () => readConfig(executor, signal),
  }
}

/** The ports of a member that get a new host or number, and therefore open only after the change. */
function movedPorts(id: number, { before, after }: Transition): readonly PortKind[] {
  const oldLine = before.lines.get(id)
  if (oldLine === undefined) return []
  const newLine = after.lines.get(id)!
  return (['election', 'quorum'] as const).filter(
    (port) => endpointsText(oldLine, port) !== endpointsText(newLine, port),
  )
}

function endpointsText({ addresses }: ServerLine, port: 'election' | 'quorum'): string {
  return addresses.map((address) => `${address.host}:${address[`${port}Port`]}`).join()
}

async function readConfig(executor: Executor | null, signal: AbortSignal): Promise<Uint8Array | null> {
  if (executor?.config == null) return null
  const bytes = await memberHost(executor.exec, executor, signal).read(executor.config).catch(nullUnlessFatal)
  return bytes === 'missing' || bytes === 'denied' ? null : bytes
}
