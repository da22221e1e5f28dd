/* Divides the files that are linted together into ensembles. Pure. */

import type { Member } from '../../config/member.ts'
import { hostKind, isMembershipUnknown } from '../../config/topology.ts'
import type { Finding } from '../../support/finding.ts'

/** Files whose server lists share a host belong together. The groups keep the order of their first files. */
export function ensemblesOf(members: readonly Member[]): readonly (readonly Member[])[] {
  const ensembles = groupBySharedHost(members.filter((member) => listedHosts(member).length > 0))

  // A file without a server list completes an ensemble, joins the others whose list is unknown, or stands alone.
  const groupsWithoutList: Member[][] = []
  for (const member of members.filter((config) => listedHosts(config).length === 0)) {
    let group = ensembles.find((ensemble) => isMissingFrom(ensemble, member))
    if (group === undefined && isMembershipUnknown(member)) {
      group = groupsWithoutList.find(([first]) => isMembershipUnknown(first!))
    }
    if (group === undefined) groupsWithoutList.push([member])
    else group.push(member)
  }

  const inFileOrder = (group: readonly Member[]): Member[] => members.filter((member) => group.includes(member))
  return [...ensembles, ...groupsWithoutList]
    .map(inFileOrder)
    .sort(([a], [b]) => members.indexOf(a!) - members.indexOf(b!))
}

/** Each file merges all groups with which it shares a host. */
function groupBySharedHost(members: readonly Member[]): Member[][] {
  let groups: Member[][] = []
  for (const member of members) {
    const hosts = listedHosts(member)
    const relatedGroups = groups.filter((group) => group.flatMap(listedHosts).some((host) => hosts.includes(host)))
    const otherGroups = groups.filter((group) => !relatedGroups.includes(group))
    groups = [...otherGroups, [...relatedGroups.flat(), member]]
  }
  return groups
}

/**
 * Whether a file without a server list may belong to a group that has fewer files than servers. A member that has lost
 * its list would run standalone, so its file is kept with the group for lint to report that.
 */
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

function listedHosts({ ensemble }: Member): readonly string[] {
  const hosts = [...ensemble.servers.values()].flatMap(({ addresses }) =>
    addresses.map(({ host }) => host.toLowerCase()),
  )
  return hosts.filter((host) => hostKind(host) !== 'wildcard')
}
