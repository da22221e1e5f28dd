/*
 * Probes the network from this machine and from the members, in parallel. Each host tries its links, which are the
 * other members' ports, and resolves their host names.
 */

import type { TargetServer } from '../../../config/inventory/target.ts'
import { HERE, type ProbedLink, type ResolvedNames } from '../../../ensemble/network/model.ts'
import { probeFrom } from '../../../ensemble/network/probe.ts'
import { reach, resolveName } from '../../../net/reach.ts'
import type { NetworkView } from './check.ts'
import { linksFrom, namesIn } from './links.ts'
import type { ProbePlan } from './probe-plan.ts'

interface HostProbe {
  readonly view: NetworkView
  readonly links: readonly ProbedLink[]
  readonly namesSeen: ResolvedNames | null
}

export function probeFromAllHosts(plan: ProbePlan): Promise<readonly HostProbe[]> {
  const servers = plan.probingServers
  const usesOnlyExec = plan.direct.length === 0 && servers.length > 0
  const localProbes = usesOnlyExec ? [] : [probeFromHere(plan)]
  return Promise.all([...localProbes, ...servers.map((server) => probeFromMember(server, plan))])
}

async function probeFromHere({ direct, timeoutMs, signal }: ProbePlan): Promise<HostProbe> {
  const links = linksFrom(HERE, direct)
  const names = namesIn(direct)
  const [probedLinks, lookups] = await Promise.all([
    Promise.all(
      links.map(async (link) => ({
        ...link,
        ...(await reach(link.host, link.number, { timeoutMs, routes: null, signal })),
      })),
    ),
    Promise.all(names.map(async (name) => [name, await resolveName(name, timeoutMs)] as const)),
  ])
  const addressesByName = lookups.map(
    ([name, addresses]) => [name, addresses === 'timeout' ? null : [...new Set(addresses)].sort()] as const,
  )
  return {
    view: { from: HERE, looked: true, reason: null },
    links: probedLinks,
    namesSeen: { from: HERE, names: new Map(addressesByName) },
  }
}

async function probeFromMember(
  server: TargetServer,
  { members, names, timeoutMs, signal }: ProbePlan,
): Promise<HostProbe> {
  const from = String(server.id)
  const probe = await probeFrom(server, { links: linksFrom(from, members), names, timeoutMs, signal })
  if (probe.failed !== undefined) {
    return { view: { from, looked: false, reason: probe.failed }, links: [], namesSeen: null }
  }
  return { view: { from, looked: true, reason: null }, links: probe.links, namesSeen: { from, names: probe.names } }
}

/** Whether this machine got no contact: it found no open port, or could not run the probe on the member. */
export function reachedNothing({ view, links }: HostProbe): boolean {
  return view.from === HERE ? links.every(({ outcome }) => outcome !== 'open') : !view.looked
}
