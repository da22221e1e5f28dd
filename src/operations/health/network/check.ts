/*
 * Tests connectivity between the members, and from this machine to each member.
 *
 *   1. Discover the members, their ports and the leader, as `health check` does.
 *   2. From this machine and from every member with an exec command, try each relevant port once, in parallel. Each
 *      attempt is a TCP handshake that sends no data. Host names are resolved on the same hosts.
 *   3. Query the members again. A member counts as the leader only if it leads both times.
 *   4. Evaluate the results (judge.ts, names.ts).
 *
 * The check changes nothing, but each handshake adds lines to the server log (docs/network.md).
 */

import { flagsForAllHosts, withoutHostAccess } from '../../../ensemble/all-hosts.ts'
import type { FoundTarget, Target } from '../../../ensemble/inventory/target.ts'
import { HERE, type JudgedLink, type NetworkMember } from '../../../ensemble/network/model.ts'
import { observeFound, targetName } from '../../../ensemble/observe-target.ts'
import { CUT_OFF, isCutOff } from '../../../ensemble/outage.ts'
import { memberKey, type Overview } from '../../../ensemble/overview.ts'
import { interrupted } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import type { HealthResult } from '../check.ts'
import { networkFinding } from './findings.ts'
import { judgeLinks } from './judge.ts'
import { type ComparedName, compareNames } from './names.ts'
import { type ProbePlan, planProbes } from './probe-plan.ts'
import { probeFromAllHosts, reachedNothing } from './probes.ts'

export interface NetworkView {
  /** @description A member, or "here" for the machine that runs zkops. */
  readonly from: string
  readonly looked: boolean
  /** Why the tests could not be run from this host. */
  readonly reason: string | null
}

export interface NetworkCheck extends Pick<HealthResult, 'ensemble' | 'at' | 'tookMs' | 'findings'> {
  readonly verdict: 'ok' | 'faulty'
  /** @description Null if no member was the leader throughout the check. */
  readonly leader: string | null
  readonly members: readonly NetworkMember[]
  readonly views: readonly NetworkView[]
  readonly links: readonly JudgedLink[]
  readonly names: readonly ComparedName[]
}

export interface NetworkOptions {
  readonly live: FoundTarget
  /** Run no commands on the members. */
  readonly localOnly: boolean
}

export async function checkNetwork(options: NetworkOptions, signal: AbortSignal): Promise<NetworkCheck> {
  const startedAt = performance.now()
  const foundTarget = options.live
  const { overview } = await observeFound(foundTarget, { observers: true, signal })
  const plan = await planProbes(overview, foundTarget.target, options.localOnly, signal)
  const { members, direct, names } = plan
  const probes = await probeFromAllHosts(plan)
  if (signal.aborted) throw interrupted()

  const secondSample = await observeFound(foundTarget, { signal })
  const stableLeader = commonLeader(overview, secondSample.overview)
  const linkReport = judgeLinks(
    probes.flatMap(({ links }) => links),
    members,
    stableLeader,
  )
  const nameReport = compareNames(
    names,
    probes.flatMap(({ namesSeen }) => namesSeen ?? []),
    members,
    direct,
  )

  const cutOff = isCutOff(overview) && probes.every(reachedNothing)
  const findings = [
    ...(cutOff ? [networkFinding('network.cut-off', 'error', CUT_OFF)] : []),
    ...nameReport.findings.map((finding) => asCause(finding, linkReport.links)),
    ...linkReport.findings,
    ...viewFindings(probes.map(({ view }) => view)),
    ...unprobedMembers(plan, foundTarget.target),
    ...unknownPorts(members),
    ...unknownObserverMasters(members),
    ...foundTarget.findings,
  ]
  return {
    ensemble: targetName(foundTarget.target),
    at: overview.at.toISOString(),
    tookMs: Math.round(performance.now() - startedAt),
    verdict: findings.some(({ severity }) => severity !== 'info') ? 'faulty' : 'ok',
    leader: stableLeader,
    members,
    views: probes.map(({ view }) => view),
    links: linkReport.links,
    names: nameReport.names,
    findings,
  }
}

function commonLeader(first: Overview, second: Overview): string | null {
  if (first.leader === null || second.leader === null) return null
  const leader = memberKey(first.leader)
  return leader === memberKey(second.leader) ? leader : null
}

/** A name that members resolve differently becomes an error if connections to it fail, because it explains them. */
function asCause(finding: Finding, links: readonly JudgedLink[]): Finding {
  const fails = links.some(
    ({ from, host, verdict }) => from !== HERE && host === finding.evidence?.name && verdict === 'fault',
  )
  return finding.code === 'network.names-differ' && fails ? { ...finding, severity: 'error' } : finding
}

/** If no member runs probes, `viewFindings` says so. */
function unprobedMembers({ members, probingServers }: ProbePlan, target: Target): readonly Finding[] {
  const unprobed = withoutHostAccess(target).filter(({ id }) => members.some((member) => member.id === id))
  if (probingServers.length === 0 || unprobed.length === 0) return []
  const ids = unprobed.map(({ id }) => id)
  const names = ids.map((id) => `server ${id}`).join(' and ')
  const message = `connections from ${names} were not tested, because zkops cannot run commands there`
  const widerFlags = flagsForAllHosts(target)
  const remedy = widerFlags && `Run: zkops health network${widerFlags}`
  return [networkFinding('network.not-checked', 'info', message, { evidence: { members: ids }, remedy })]
}

function viewFindings(views: readonly NetworkView[]): readonly Finding[] {
  const failedViews = views.filter(({ looked }) => !looked)
  if (views.every(({ from }) => from === HERE)) {
    return [
      networkFinding('network.here-only', 'info', 'ports were tested only from this machine, not between members'),
    ]
  }
  return failedViews.map(({ from, reason }) =>
    networkFinding('network.no-view', 'warning', `cannot run tests from this member: ${reason}`, { member: from }),
  )
}

function unknownPorts(members: readonly NetworkMember[]): readonly Finding[] {
  const membersWithoutPorts = members.filter(({ peers, state }) => peers.length === 0 && state !== 'standalone')
  if (membersWithoutPorts.length === 0) return []
  const names = membersWithoutPorts.map(({ name }) => name)
  return [
    networkFinding('network.ports-unknown', 'info', `the quorum and election ports of ${names.join(', ')} are unknown`),
  ]
}

function unknownObserverMasters(members: readonly NetworkMember[]): readonly Finding[] {
  return members
    .filter(({ observerMasterPort }) => observerMasterPort === null)
    .map(({ name }) =>
      networkFinding('network.ports-unknown', 'info', 'it follows an observer master, whose port is unknown', {
        member: name,
      }),
    )
}
