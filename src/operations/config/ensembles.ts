/* Divides the files that are linted together into ensembles. Pure. */

import type { Member } from '../../config/member.ts'
import { hostKind, isMembershipUnknown } from '../../config/topology.ts'
import type { Finding } from '../../support/finding.ts'

/** Files whose server lists share a host belong together. The groups keep the order of their first files. */
export function ensemblesOf(members: readonly Member[]): readonly (readonly Member[])[] {
  let groups: Member[][] = []
  for (const member of members.filter((config) => hostsOf(config).length > 0)) {
    const hosts = hostsOf(member)
    const related = groups.filter((group) => group.flatMap(hostsOf).some((host) => hosts.includes(host)))
    groups = [...groups.filter((group) => !related.includes(group)), [...related.flat(), member]]
  }

  const unlisted: Member[][] = []
  for (const member of members.filter((config) => hostsOf(config).length === 0)) {
    const isUnknown = isMembershipUnknown(member)
    const group =
      groups.find((listed) => isMissingFrom(listed, member)) ??
      unlisted.find(([first]) => isUnknown && isMembershipUnknown(first!))
    if (group === undefined) unlisted.push([member])
    else group.push(member)
  }

  return [...groups, ...unlisted]
    .map((group) => members.filter((member) => group.includes(member)))
    .sort(([a], [b]) => members.indexOf(a!) - members.indexOf(b!))
}

/** A member that has lost its server list would run standalone, which must still be reported. */
function isMissingFrom(group: readonly Member[], member: Member): boolean {
  const isIncomplete = group.length < group[0]!.ensemble.servers.size
  const mayBeMember = group.length > 1 || isMembershipUnknown(member) || member.myid.state === 'id'
  return isIncomplete && mayBeMember
}

export function separationFindings(ensembles: readonly (readonly Member[])[]): readonly Finding[] {
  if (ensembles.length < 2) return []
  const message = `the server lists have no host in common, so the files were checked as ${ensembles.length} separate ensembles`
  const evidence = { ensembles: ensembles.map((group) => group.map(({ file }) => file)) }
  const code = 'config.separate-ensembles'
  return ensembles.flat().map(({ file }) => ({ code, severity: 'info', level: 'INFO', message, file, evidence }))
}

function hostsOf({ ensemble }: Member): readonly string[] {
  const hosts = [...ensemble.servers.values()].flatMap(({ addresses }) =>
    addresses.map(({ host }) => host.toLowerCase()),
  )
  return hosts.filter((host) => hostKind(host) !== 'wildcard')
}
