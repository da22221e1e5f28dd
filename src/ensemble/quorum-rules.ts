/*
 * Determines the rules by which an ensemble forms a quorum: its voters, groups and weights. Servers may report all of
 * them, only the voters (the AdminServer's voting view), or nothing.
 */

import { type Membership, membershipOf } from '../net/observe/membership.ts'
import { groupDefinedBy } from '../support/group.ts'
import { hostPort } from '../support/host-port.ts'
import type { Target } from './inventory/target.ts'
import type { Overview } from './overview.ts'

/** Falls back on the inventory or zoo.cfg where the servers do not report voters, groups or weights. */
export function quorumRules({ membership, members }: Overview, { servers }: Target): Membership | null {
  if (isComplete(membership)) return membership
  const groups = groupLines(servers)
  const needsListedVoters = membership === null && members.some(({ address }) => address.loopbackOnly)
  if (groups.length === 0 && !needsListedVoters) return membership

  // The rules are written as lines of a zoo.cfg, so that the usual parser builds the membership.
  const entries = membership === null ? serverLines(servers) : membership.text.split('\n')
  return membershipOf([...entries, ...groups, ...weightLines(servers)], 'file')
}

function serverLines(servers: Target['servers']): readonly string[] {
  return servers.map(
    ({ id, host, ports, role }) => `server.${id}=${hostPort({ host, port: ports.quorum })}:${ports.election}:${role}`,
  )
}

function groupLines(servers: Target['servers']): readonly string[] {
  const groups = groupDefinedBy(servers, ({ group }) => (group === null ? undefined : String(group)))
  return [...groups].map(([group, groupServers]) => `group.${group}=${groupServers.map(({ id }) => id).join(':')}`)
}

function weightLines(servers: Target['servers']): readonly string[] {
  return servers.filter(({ weight }) => weight !== null).map(({ id, weight }) => `weight.${id}=${weight}`)
}

/** Whether any groups and weights are known, so that a simple majority need not be assumed. */
export function areRulesKnown(rules: Membership | null, { source }: Target): boolean {
  return source.kind === 'config' || isComplete(rules)
}

/** A voting view has no groups or weights. */
function isComplete(membership: Membership | null): boolean {
  return membership !== null && membership.from !== 'voting-view'
}
