import { idOf, stateOf } from '../../../net/observe/model.ts'
import type { Issue } from '../rule.ts'
import type { HealthView } from '../view.ts'

/** Compares the running membership with the servers in the inventory or zoo.cfg. */
export function* inventoryIssues(view: HealthView): Iterable<Issue> {
  const { expected, membership, members } = view
  const expectedServers = expected.servers
  if (expectedServers === null || membership === null) return

  const listsObservers = membership.from !== 'voting-view'
  const comparableServers = expectedServers.filter(({ role }) => listsObservers || role === 'participant')
  const runningServers = [...membership.servers.values()].map(({ id, role }) => ({ id: Number(id), role }))
  const unexpectedIds = idsMissingFrom(runningServers, expectedServers)
  const missingIds = idsMissingFrom(comparableServers, runningServers)
  const wrongRoles = runningServers.filter(({ id, role }) =>
    expectedServers.some((server) => server.id === id && server.role !== role),
  )
  const joiningIds = missingIds.filter((id) =>
    members.some((member) => idOf(member) === id && stateOf(member) === 'following'),
  )
  const absentIds = missingIds.filter((id) => !joiningIds.includes(id))

  const differences: string[] = []
  if (unexpectedIds.length > 0) differences.push(`${unexpectedIds.join(', ')} not expected`)
  if (absentIds.length > 0) differences.push(`${absentIds.join(', ')} missing`)
  differences.push(...joiningIds.map((id) => `server ${id} is running, but has not been added or was removed`))
  if (wrongRoles.length > 0) differences.push(wrongRoles.map(({ id, role }) => `${id} is ${role}`).join(', '))
  if (differences.length === 0) return

  const evidence = { unknown: unexpectedIds, missing: missingIds, roles: wrongRoles.map(({ id }) => id) }
  // A dynamic configuration changes only on request, so an unlisted server was either removed or not yet added.
  const isDynamic = Boolean(membership.version)
  const hasOnlyAbsences = unexpectedIds.length + joiningIds.length + wrongRoles.length === 0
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
