/*
 * Decides which probed links are faults. A link is a connection from a member to one port at one address of a peer:
 * `port` is the kind of that port, and `number` its number. Pure.
 */

import { hostKind } from '../../config/topology.ts'
import { hostPort } from '../../support/host-port.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import type { MemberResult } from './member-links.ts'
import {
  type MemberProbe,
  OUTCOME_TEXT,
  type PathFault,
  type PathMember,
  type PathReport,
  type ProbedLink,
} from './model.ts'

interface LinkVerdicts extends Pick<PathReport, 'passed' | 'faults'> {
  /** The members that have a link without a verdict, with the reason. */
  readonly inconclusive: ReadonlyMap<number, string>
}

/** `results` has one entry for each of `members`, in the same order. */
export function judgeLinks(
  probes: readonly MemberProbe[],
  members: readonly PathMember[],
  results: readonly MemberResult[],
): LinkVerdicts {
  const triedLinks = probes.flatMap(({ links }) => links)
  const passed: ProbedLink[] = []
  const faults: PathFault[] = []
  const inconclusive = new Map<number, string>()
  // One working address is enough for a member that has several.
  for (const links of Map.groupBy(triedLinks, ({ from, to, port }) => `${from} ${to} ${port}`).values()) {
    const link = links[0]!
    const index = members.findIndex(({ id }) => String(id) === link.to)
    const from = Number(link.from)
    const to = members[index]!
    const workingLink = links.find((candidate) => isUsable(candidate, to))
    if (workingLink !== undefined) {
      passed.push(workingLink)
    } else if (link.outcome === 'failed') {
      inconclusive.set(from, `the probe failed: ${link.detail}`)
    } else if (mayHaveOtherAddresses(to, triedLinks)) {
      inconclusive.set(from, `server ${to.id} does not report its addresses, and those in zkops.yaml do not respond`)
    } else {
      faults.push(faultOf(link, results[index]!))
    }
  }

  return { passed, faults, inconclusive }
}

/** If addresses come only from the inventory and no member reaches them, the inventory may be wrong, not the network. */
function mayHaveOtherAddresses({ id, assumed }: PathMember, links: readonly ProbedLink[]): boolean {
  if (!assumed) return false
  return !links.some(({ to, outcome }) => to === String(id) && outcome === 'open')
}

/** Only a leader listens on its quorum port, and only some followers are observer masters, so refusals are expected. */
function isUsable({ port, outcome }: ProbedLink, to: PathMember): boolean {
  return outcome === 'open' || (outcome === 'refused' && !to.listening.includes(port))
}

function faultOf({ from, to, port, host, number, outcome }: ProbedLink, target: MemberResult): PathFault {
  const listenerProblem = port === 'election' && outcome === 'refused' ? electionListenerProblem(target) : undefined
  const unbound = listenerProblem !== undefined
  const cause = unbound ? ` (server ${to} ${listenerProblem})` : ''
  const problem = `cannot reach the ${port} port ${hostPort({ host, port: number })}: ${OUTCOME_TEXT[outcome]}${cause}`
  return { from: Number(from), to: Number(to), problem, unbound }
}

/** Why a member's election port refuses its peers, if the probe on its own host shows that. */
function electionListenerProblem(target: MemberResult): string | undefined {
  if (target.kind === 'unchecked' && target.why === SETUP_GAPS.noListener) return 'is not listening'
  if (target.kind !== 'probed') return undefined
  const isOnLoopback = target.probe.listeners?.every((address) => hostKind(address) === 'loopback')
  return isOnLoopback ? 'is bound to a loopback address' : undefined
}

/** An observer tries the voters in turn, so it needs one that listens. */
export function masterFaults(probes: readonly MemberProbe[], members: readonly PathMember[]): readonly PathFault[] {
  const voters = members.filter(({ votes }) => votes)
  const faults: PathFault[] = []
  for (const { member, links } of probes) {
    const masterLinks = links.filter(({ port }) => port === 'observer-master')
    if (masterLinks.length === 0 || !isRefusedByAll(masterLinks, voters)) continue
    const problem = `finds no observer master: every voter refuses port ${masterLinks[0]!.number}`
    faults.push({ from: member.id, to: member.id, problem, unbound: false })
  }
  return faults
}

/** Whether every voter was probed, and all the connections were refused. */
function isRefusedByAll(links: readonly ProbedLink[], voters: readonly PathMember[]): boolean {
  const probedIds = new Set(links.map(({ to }) => to))
  return voters.every(({ id }) => probedIds.has(String(id))) && links.every(({ outcome }) => outcome === 'refused')
}
