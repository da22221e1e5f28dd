import type { Membership } from '../../../net/observe/membership.ts'
import { idOf, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import type { Issue } from '../rule.ts'
import type { HealthView } from '../view.ts'

type Servers = NonNullable<HealthView['expected']['servers']>

/** How the running membership differs from the expected servers. */
interface Differences {
  /** Members that are not expected. */
  readonly unexpectedIds: readonly number[]
  /** Expected servers that are not members. Each is either joining or absent. */
  readonly nonMemberIds: readonly number[]
  /** Non-members that follow the leader. */
  readonly joiningIds: readonly number[]
  readonly absentIds: readonly number[]
  /** Each has the role that the membership gives it. */
  readonly serversWithWrongRole: Servers
}

/** Compares the running membership with the servers in the inventory or zoo.cfg. */
export function* inventoryIssues({ expected, membership, members }: HealthView): Iterable<Issue> {
  if (expected.servers === null || membership === null) return
  const differences = findDifferences(expected.servers, membership, members)
  const descriptions = describeDifferences(differences)
  if (descriptions.length === 0) return

  const { unexpectedIds, nonMemberIds, absentIds, serversWithWrongRole } = differences
  const evidence = { unknown: unexpectedIds, missing: nonMemberIds, roles: serversWithWrongRole.map(({ id }) => id) }
  if (isDeliberate(differences, membership, members)) {
    const message = `listed, but not a member: ${absentIds.map((id) => `server ${id}`).join(', ')}`
    yield { severity: 'info', message, evidence, remedy: 'If a server was removed, delete its entry from zkops.yaml.' }
  } else {
    const message = `the membership differs from the expected one: ${descriptions.join('; ')}`
    yield { severity: 'warning', message, evidence }
  }
}

function findDifferences(
  expectedServers: Servers,
  membership: Membership,
  members: readonly ObservedMember[],
): Differences {
  // The voting view omits observers, so only participants can be found missing from it.
  const listsObservers = membership.from !== 'voting-view'
  const comparableServers = expectedServers.filter(({ role }) => listsObservers || role === 'participant')
  const actualServers = [...membership.servers.values()].map(({ id, role }) => ({ id: Number(id), role }))
  const unexpectedIds = idsMissingFrom(actualServers, expectedServers)
  const nonMemberIds = idsMissingFrom(comparableServers, actualServers)
  const serversWithWrongRole = actualServers.filter(({ id, role }) =>
    expectedServers.some((server) => server.id === id && server.role !== role),
  )
  const joiningIds = nonMemberIds.filter((id) =>
    members.some((member) => idOf(member) === id && stateOf(member) === 'following'),
  )
  const absentIds = nonMemberIds.filter((id) => !joiningIds.includes(id))
  return { unexpectedIds, nonMemberIds, joiningIds, absentIds, serversWithWrongRole }
}

function describeDifferences({ unexpectedIds, absentIds, joiningIds, serversWithWrongRole }: Differences): string[] {
  const descriptions: string[] = []
  if (unexpectedIds.length > 0) descriptions.push(`${unexpectedIds.join(', ')} not expected`)
  if (absentIds.length > 0) descriptions.push(`${absentIds.join(', ')} missing`)
  descriptions.push(...joiningIds.map((id) => `server ${id} is running, but has not been added or was removed`))
  if (serversWithWrongRole.length > 0) {
    descriptions.push(serversWithWrongRole.map(({ id, role }) => `${id} is ${role}`).join(', '))
  }
  return descriptions
}

/**
 * A dynamic configuration, whose version is not 0, changes only on request. If it merely lacks servers that do not
 * respond, those were removed or have not been added yet.
 */
function isDeliberate(
  { unexpectedIds, joiningIds, absentIds, serversWithWrongRole }: Differences,
  membership: Membership,
  members: readonly ObservedMember[],
): boolean {
  const isDynamic = Boolean(membership.version)
  const hasOnlyAbsences = unexpectedIds.length + joiningIds.length + serversWithWrongRole.length === 0
  const responds = (id: number): boolean => members.some((member) => member.answer !== null && idOf(member) === id)
  return isDynamic && hasOnlyAbsences && !absentIds.some(responds)
}

function idsMissingFrom(servers: Servers, otherServers: Servers): readonly number[] {
  return servers.map(({ id }) => id).filter((id) => !otherServers.some((server) => server.id === id))
}
