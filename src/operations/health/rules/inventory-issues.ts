import { idOf, stateOf } from '../../../net/observe/model.ts'
import type { Issue } from '../rule.ts'
import type { HealthView } from '../view.ts'

/** Compares the running membership with the servers in the inventory or zoo.cfg. */
export function* inventoryIssues(view: HealthView): Iterable<Issue> {
  const { expected, membership, members } = view
  const expectedServers = expected.servers
  if (expectedServers === null || membership === null) return

  // The voting view omits observers, so only participants can be found missing from it.
  const listsObservers = membership.from !== 'voting-view'
  const comparableServers = expectedServers.filter(({ role }) => listsObservers || role === 'participant')
  const actualServers = [...membership.servers.values()].map(({ id, role }) => ({ id: Number(id), role }))
  const unexpectedIds = idsMissingFrom(actualServers, expectedServers)
  const nonMemberIds = idsMissingFrom(comparableServers, actualServers)
  const serversWithWrongRole = actualServers.filter(({ id, role }) =>
    expectedServers.some((server) => server.id === id && server.role !== role),
  )
  // An expected server outside the membership is joining if it follows the leader, and is otherwise absent.
  const joiningIds = nonMemberIds.filter((id) =>
    members.some((member) => idOf(member) === id && stateOf(member) === 'following'),
  )
  const absentIds = nonMemberIds.filter((id) => !joiningIds.includes(id))

  const differences: string[] = []
  if (unexpectedIds.length > 0) differences.push(`${unexpectedIds.join(', ')} not expected`)
  if (absentIds.length > 0) differences.push(`${absentIds.join(', ')} missing`)
  differences.push(...joiningIds.map((id) => `server ${id} is running, but has not been added or was removed`))
  if (serversWithWrongRole.length > 0) {
    differences.push(serversWithWrongRole.map(({ id, role }) => `${id} is ${role}`).join(', '))
  }
  if (differences.length === 0) return

  const evidence = { unknown: unexpectedIds, missing: nonMemberIds, roles: serversWithWrongRole.map(({ id }) => id) }
  // A dynamic configuration has a version other than 0, and changes only on request. An absent server that does not
  // respond was therefore removed or not yet added, which is only a note.
  const isDynamic = Boolean(membership.version)
  const hasOnlyAbsences = unexpectedIds.length + joiningIds.length + serversWithWrongRole.length === 0
  const responds = (id: number): boolean => members.some((member) => member.answer !== null && idOf(member) === id)
  if (isDynamic && hasOnlyAbsences && !absentIds.some(responds)) {
    const message = `listed, but not a member: ${absentIds.map((id) => `server ${id}`).join(', ')}`
    yield { severity: 'info', message, evidence, remedy: 'If a server was removed, delete its entry from zkops.yaml.' }
  } else {
    const message = `the membership differs from the expected one: ${differences.join('; ')}`
    yield { severity: 'warning', message, evidence }
  }
}

type Servers = NonNullable<HealthView['expected']['servers']>

function idsMissingFrom(servers: Servers, otherServers: Servers): readonly number[] {
  return servers.map(({ id }) => id).filter((id) => !otherServers.some((server) => server.id === id))
}
