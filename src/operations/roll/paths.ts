/* The network paths that restarts will need. They are probed for the plan, and again before each restart. */

import type { RollMember, RollView } from '../../change/restart/view.ts'
import { hostKind } from '../../config/topology.ts'
import { networkMembers } from '../../ensemble/network/members.ts'
import type { PathMember, PathReport, PeerAddress } from '../../ensemble/network/model.ts'
import {
  BLOCKED_PATH,
  executorOf,
  faultsText,
  IDLE_CAVEAT,
  misdirectedText,
  probePaths,
  uncheckedText,
} from '../../ensemble/network/paths.ts'
import { predatesConfig } from '../../ensemble/preflight/next-start.ts'
import { addressChanges } from '../../ensemble/preflight/server-lists.ts'
import type { Judgement } from '../../ensemble/verify-executors.ts'
import type { Membership } from '../../net/observe/membership.ts'
import { refusal } from '../../support/change.ts'
import { nullOnFailure, ZkopsError } from '../../support/errors.ts'
import { clauseList, PASSED_NOTE, UNCHECKED_NOTE } from '../../support/plan-phrases.ts'
import { plural } from '../../support/plural.ts'
import { rollFinding } from './findings.ts'
import { readConfig } from './member-config.ts'
import { deployedList, type Roll, type Surveys } from './preflight.ts'

export interface PathJudgement extends Judgement {
  /** Notes for the plan on which paths were checked. */
  readonly notes: readonly string[]
}

/** `ids` are the members that are still to be restarted. */
export async function checkPaths(
  view: RollView,
  ids: readonly number[],
  roll: Roll,
  surveys: Surveys = new Map(),
): Promise<PathJudgement> {
  const restarted = view.members.filter(({ id }) => ids.includes(id))
  // A member that is not serving is restarted first, which cannot break the quorum. Paths are probed after it rejoins.
  const repairsVoter = restarted.some(({ ready, role }) => !ready && role === 'participant')
  const deferredNotes = restarted.length > 1 ? ['the network paths are probed once all voters are serving'] : []
  if (repairsVoter && !restarted.some((member) => isStray(member, view, surveys, roll))) {
    return { refused: null, findings: [], notes: deferredNotes }
  }

  const restartsVoter = restarted.some(({ role }) => role === 'participant')
  const report = await probeFor(view, restarted, surveys, roll, restartsVoter)
  const faults = repairsVoter ? [] : relevantFaults(report, ids)
  const notes = repairsVoter ? deferredNotes : notesOf(report)
  const misdirected = report.misdirected.length === 0 ? [] : [misdirectedText(report.misdirected)]
  if (misdirected.length > 0 && !roll.accept.includes('membership')) {
    return { refused: refusal('membership', `${misdirected[0]}, or pass --accept membership`), findings: [], notes }
  }

  const findings = misdirected.map((message) => rollFinding('roll.preflight', 'warning', message))
  if (faults.length === 0) return { refused: null, findings, notes }
  const what = faultsText(faults)
  if (roll.accept.includes(BLOCKED_PATH)) {
    return { refused: null, findings: [...findings, rollFinding('roll.blocked-path', 'warning', what)], notes }
  }

  // A static list is probed as it is on disk, so the fault may be in an edit and not in the network.
  const isEdited = (member: RollMember): boolean =>
    predatesConfig(surveys.get(member.id)) && deployedList(member, view, surveys, roll) !== undefined
  const edited = restarted.some((member) => isEdited(member) && faults.some(({ from }) => from === member.id))
  const repair = edited ? 'Check the server.N entries in the changed zoo.cfg and the network' : 'Repair the network'
  const advice = faults.every(({ unbound, to }) => unbound && to === faults[0]!.to)
    ? `Restart that member first (zkops roll restart --member ${faults[0]!.to}${roll.flags})`
    : `${repair} first (zkops health network${roll.found.target.flags})`
  const why = `${what}. A restart could leave a member out or stop the ensemble. ${advice}, or pass --accept ${BLOCKED_PATH}`
  return { refused: refusal('blocked-path', why), findings: [], notes }
}

/** Probes what the restart of `member` needs, which for a leader is every path. Throws `refused.*`. */
export async function requirePaths(
  view: RollView,
  member: RollMember,
  roll: Roll,
  surveys: Surveys = new Map(),
): Promise<void> {
  if (!member.ready) return
  const report = await probeFor(view, [member], surveys, roll, false)
  if (report.misdirected.length > 0 && !roll.accept.includes('membership')) {
    throw new ZkopsError('refused.membership', `cannot restart ${member.name}: ${misdirectedText(report.misdirected)}`)
  }
  const faults = relevantFaults(report, [member.id])
  if (faults.length === 0 || roll.accept.includes(BLOCKED_PATH)) return
  throw new ZkopsError('refused.blocked-path', `cannot restart ${member.name}: ${faultsText(faults)}`, {
    hint: `Repair the network (zkops health network${roll.found.target.flags}), or pass --accept ${BLOCKED_PATH}.`,
  })
}

/** A missing listener is ignored if only that member is restarted, because the restart repairs it. */
const relevantFaults = ({ faults }: PathReport, ids: readonly number[]): PathReport['faults'] =>
  faults.filter(({ unbound, to }) => !(unbound && ids.length === 1 && ids[0] === to))

function notesOf({ passed, unchecked }: PathReport): readonly string[] {
  const ports = 'quorum and election ports'
  const notes: string[] = []
  if (passed.length > 0) {
    const probed = `${plural(passed.length, 'path')} to the ${ports}`
    notes.push(`${PASSED_NOTE}${clauseList([probed, IDLE_CAVEAT])}`)
  }
  if (unchecked.size > 0) notes.push(`${UNCHECKED_NOTE}the paths to the ${ports} from ${uncheckedText(unchecked)}`)
  return notes
}

function probeFor(
  view: RollView,
  restarted: readonly RollMember[],
  surveys: Surveys,
  roll: Roll,
  allVoters: boolean,
): Promise<PathReport> {
  // Every member has to reconnect after an election.
  const electing = restarted.some(({ state }) => state === 'leading')
  const isRestarted = ({ id }: PathMember): boolean => restarted.some((member) => member.id === id)
  const needs = (from: PathMember, to: PathMember): boolean => {
    if (to.listening.length === 0) return false
    // An observer with the higher id opens the connection itself, and elections do not depend on it.
    if (!to.votes && (!from.votes || to.id > from.id)) return false
    if (electing || isRestarted(from) || isRestarted(to)) return true
    return allVoters && from.votes && to.votes
  }
  const members = view.members
    .filter((member) => member.ready || (restarted.includes(member) && isStray(member, view, surveys, roll)))
    .map((member) => pathMember(member, view, surveys, roll))
  return probePaths(members, { needs, timeoutMs: roll.found.target.timeoutMs, signal: roll.signal })
}

/** The keys of the entries that differ from those in use, or undefined if one of the lists is unknown. */
function changedEntries(
  { ready, answer }: RollMember,
  deployed: Membership | undefined,
  view: RollView,
): string[] | undefined {
  const running = (ready ? answer?.membership : view.membership) ?? undefined
  return deployed && running && addressChanges(deployed, running, 'all').map(({ key }) => key)
}

/** A voter that is not serving and has other hosts than the ensemble could start as a member of another one. */
function isStray(member: RollMember, view: RollView, surveys: Surveys, roll: Roll): boolean {
  if (member.ready || member.role !== 'participant') return false
  return (changedEntries(member, deployedList(member, view, surveys, roll), view)?.length ?? 0) > 0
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
  const deployed = onDisk && (view.rollout || roll.members.some((selected) => selected.id === id)) ? onDisk : undefined
  const reported = (serverId: number): readonly PeerAddress[] | undefined => {
    const lists = [member, ...view.members, ...roll.observer.first.members].map(({ answer }) => answer?.membership)
    const entries = [deployed, ...lists, view.membership].flatMap((list) => list?.servers.get(BigInt(serverId)) ?? [])
    // A wildcard is valid only in the member's own entry.
    return entries.find(
      ({ addresses }) => serverId === id || addresses.every(({ host }) => hostKind(host) !== 'wildcard'),
    )?.addresses
  }
  const listed = networkMembers({ ...view.overview, membership: null }, target)
  const addressesOf = (serverId: number): readonly PeerAddress[] =>
    reported(serverId) ?? listed.find((server) => server.id === serverId)?.peers ?? []
  const changed = changedEntries(member, deployed, view)
  const isEdited = !ready || predatesConfig(surveys.get(id))
  return {
    id,
    votes: role === 'participant',
    listening: listeningPorts(member),
    electionPort: ready ? (addressesOf(id)[0]?.electionPort ?? undefined) : undefined,
    assumed: reported(id) === undefined,
    executor: executorOf(target.servers.find((server) => server.id === id)),
    addressesOf,
    hasChanged: (serverId) => isEdited && (changed?.includes(`server.${serverId}`) ?? true),
    nextConfig: async () =>
      roll.kind.phases.at(-1)?.newConfig?.(member) ?? readConfig(member, roll).catch(nullOnFailure),
  }
}
