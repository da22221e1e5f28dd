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
import { groupBy } from '../../../support/group.ts'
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
  const reachedMembers = new Set(links.filter(({ outcome }) => outcome === 'open').map(({ to }) => to))
  const isUp = ({ name, state }: NetworkMember) => (state !== 'down' && state !== 'unknown') || reachedMembers.has(name)
  const hasMaster = (observer: string): boolean =>
    links.some(({ from, port, outcome }) => from === observer && port === 'observer-master' && outcome === 'open')
  // Rule 6: no member ran probes, and an open election port shows that no firewall keeps this machine out in general.
  const canJudgeElectionFromHere =
    links.every(({ from }) => from === HERE) &&
    links.some(({ port, outcome }) => port === 'election' && outcome === 'open')

  const judgedLinks = links.map((link): JudgedLink => {
    const to = byName.get(link.to)!
    const isCutOff = to.state === 'looking' && link.port === 'election' && link.outcome !== 'open'
    if (isCutOff && canJudgeElectionFromHere) return { ...link, verdict: 'fault' }
    const isLeader = link.to === leader
    const isUnusedQuorumPort = link.port === 'quorum' && !isLeader
    const isUnusedMasterPort = link.port === 'observer-master' && (isLeader || hasMaster(link.from))
    const mayBeIdle = isUnusedQuorumPort || isUnusedMasterPort
    return { ...link, verdict: isUp(to) ? verdictOf(link, to, mayBeIdle) : 'unjudged' }
  })

  // Identical faults from different source hosts share one finding.
  const faults = judgedLinks.filter(({ verdict }) => verdict === 'fault')
  const groups = groupBy(faults, (link) =>
    [link.to, link.port, link.host, link.number, link.outcome, link.from === HERE].join(' '),
  )
  return {
    links: judgedLinks,
    findings: [
      ...members
        .filter((member) => !isUp(member) && links.some(({ to }) => to === member.name))
        .map(({ name }) =>
          networkFinding('network.member-unreached', 'error', 'no port of this member is reachable', { member: name }),
        ),
      ...[...groups.values()].map((group) => faultFinding(group, byName, leader)),
    ],
  }
}

/** `mayBeIdle` means that the member need not listen on this port at present (rules 3 and 5). */
function verdictOf({ from, port, outcome }: ProbedLink, to: NetworkMember, mayBeIdle: boolean): LinkVerdict {
  const isLocal = from === HERE
  if (outcome === 'open') {
    const acceptsWithoutResponding = port === 'client' && isLocal && to.silent !== null
    return acceptsWithoutResponding ? 'fault' : 'ok'
  }
  if (port === 'client') return isLocal ? 'fault' : 'unjudged'
  if (mayBeIdle && outcome === 'refused') return 'idle'
  const mayBeIntendedFirewall = isLocal && outcome !== 'refused'
  return mayBeIntendedFirewall ? 'unjudged' : 'fault'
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

  const isVoter = (name: string): boolean => byName.get(name)?.role !== 'observer'
  const isBetweenVoters = isVoter(to) && evidence.from.some(isVoter)
  const isVital = (port === 'quorum' && to === leader) || (port === 'election' && isBetweenVoters)
  const severity = port === 'client' || (isVital && !isLocal) ? 'error' : 'warning'
  return networkFinding(code, severity, message, { member: to, evidence })
}
