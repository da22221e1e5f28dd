/*
 * Evaluates the TCP handshake results. These rules apply to a port that is not open:
 *
 *   1. If a member seems down (no interface responds and no port is open from any host), only that is reported.
 *   2. client: must be open from this machine. No server needs it.
 *   3. quorum: must be open on the leader. Other members do not listen, so a refusal is expected. A timeout or an
 *      unreachable host is a fault, because the member may become the leader.
 *   4. election: must be open from every member that needs it (links.ts).
 *   5. observer-master: only followers that have the setting listen, so refused is expected as long as one is open.
 *   6. This machine is not a member, so a firewall may legitimately block its access to quorum and election ports.
 *      A refusal usually comes from the host itself, however, so it is a warning. So is the election port of a member
 *      without a leader, if no member can probe it and this machine reaches that port of another member.
 */

import {
  HERE,
  type JudgedLink,
  type LinkVerdict,
  type NetworkMember,
  nameList,
  OUTCOME_TEXT,
  type ProbedLink,
} from '../../../ensemble/network/model.ts'
import type { Finding } from '../../../support/finding.ts'
import { networkFinding } from './findings.ts'

export interface LinkEvaluation {
  readonly links: readonly JudgedLink[]
  readonly findings: readonly Finding[]
}

/** `leader` is the leader's name, or null if no member was the leader throughout the check. */
export function judgeLinks(
  links: readonly ProbedLink[],
  members: readonly NetworkMember[],
  leader: string | null,
): LinkEvaluation {
  const byName = new Map(members.map((member) => [member.name, member]))
  const judgedLinks = links.map((link) => ({ ...link, verdict: judgeLink(link, byName.get(link.to)!, links, leader) }))
  const probedNames = new Set(links.map(({ to }) => to))
  const downMembers = members.filter((member) => probedNames.has(member.name) && seemsDown(member, links))

  // Identical faults from different source hosts share one finding.
  const faults = judgedLinks.filter(({ verdict }) => verdict === 'fault')
  const groups = Map.groupBy(faults, (link) =>
    [link.to, link.port, link.host, link.number, link.outcome, link.from === HERE].join(' '),
  )
  return {
    links: judgedLinks,
    findings: [
      ...downMembers.map(unreachedFinding),
      ...[...groups.values()].map((group) => faultFinding(group, byName, leader)),
    ],
  }
}

/** Applies the rules above to one of `links`. */
function judgeLink(
  link: ProbedLink,
  to: NetworkMember,
  links: readonly ProbedLink[],
  leader: string | null,
): LinkVerdict {
  const { from, port, outcome } = link
  const isLocal = from === HERE
  if (outcome === 'open') {
    const acceptsWithoutResponding = port === 'client' && isLocal && to.silent !== null
    return acceptsWithoutResponding ? 'fault' : 'ok'
  }

  if (seemsDown(to, links)) return 'unjudged'
  if (port === 'client') return isLocal ? 'fault' : 'unjudged'
  if (port === 'election' && to.state === 'looking' && canJudgeElectionFromHere(links)) return 'fault'
  if (outcome === 'refused') return mayBeIdle(link, links, leader) ? 'idle' : 'fault'
  // A firewall may keep this machine out on purpose.
  return isLocal ? 'unjudged' : 'fault'
}

function seemsDown({ name, state }: NetworkMember, links: readonly ProbedLink[]): boolean {
  if (state !== 'down' && state !== 'unknown') return false
  return !links.some(({ to, outcome }) => to === name && outcome === 'open')
}

/** No member ran probes, and an open election port shows that no firewall keeps this machine out in general. */
function canJudgeElectionFromHere(links: readonly ProbedLink[]): boolean {
  const areAllLocal = links.every(({ from }) => from === HERE)
  return areAllLocal && links.some(({ port, outcome }) => port === 'election' && outcome === 'open')
}

/** Whether the member need not listen on this port at present (rules 3 and 5). */
function mayBeIdle(link: ProbedLink, links: readonly ProbedLink[], leader: string | null): boolean {
  const isLeader = link.to === leader
  if (link.port === 'quorum') return !isLeader
  if (link.port !== 'observer-master') return false
  const hasOtherMaster = links.some(
    ({ from, port, outcome }) => from === link.from && port === 'observer-master' && outcome === 'open',
  )
  return isLeader || hasOtherMaster
}

function unreachedFinding({ name }: NetworkMember): Finding {
  return networkFinding('network.member-unreached', 'error', 'no port of this member is reachable', { member: name })
}

function faultFinding(
  group: readonly JudgedLink[],
  byName: ReadonlyMap<string, NetworkMember>,
  leader: string | null,
): Finding {
  const { from, to, port, host, number, outcome, detail } = group[0]!
  const isLocal = from === HERE
  const evidence = { from: group.map((link) => link.from), address: `${host}:${number}`, outcome, detail }
  if (outcome === 'open') {
    const { silent } = byName.get(to)!
    const message = `the client port ${host}:${number} accepts connections but does not respond`
    return networkFinding('network.half-open', 'error', message, {
      member: to,
      evidence: { ...evidence, detail: silent },
    })
  }

  const code = port === 'client' ? 'network.client-blocked' : (`network.${port}-blocked` as const)
  const sourceText = isLocal ? 'this machine' : nameList(group.map((link) => link.from))
  const role = to === leader ? 'current leader' : 'not the current leader'
  const leaderSuffix = port === 'quorum' ? ` (${role})` : ''
  const message = `${sourceText} cannot reach the ${port} port ${host}:${number}: ${OUTCOME_TEXT[outcome]}${leaderSuffix}`
  return networkFinding(code, isVital(group, byName, leader) ? 'error' : 'warning', message, { member: to, evidence })
}

/** Whether clients, the current leader's learners or an election between voters depend on the blocked links. */
function isVital(
  group: readonly JudgedLink[],
  byName: ReadonlyMap<string, NetworkMember>,
  leader: string | null,
): boolean {
  const { from, to, port } = group[0]!
  if (port === 'client') return true
  if (from === HERE) return false
  if (port === 'quorum') return to === leader
  const isVoter = (name: string): boolean => byName.get(name)?.role !== 'observer'
  return port === 'election' && isVoter(to) && group.some((link) => isVoter(link.from))
}
