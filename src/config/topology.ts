/* Derives hosts and failure domains from server entries. */

import { unbracketed } from '../support/host-port.ts'
import { type ServerLine, votersOf } from './ensemble.ts'
import { ipv4, ipv6, isLoopback } from './java/inet.ts'
import { type Member, memberId } from './member.ts'
import type { Facts } from './rules/rule.ts'

export type HostKind = 'wildcard' | 'loopback' | 'other'

export function hostKind(host: string): HostKind {
  const address = ipv4(host) ?? ipv6(unbracketed(host))
  if (address === '0.0.0.0' || address === '0:0:0:0:0:0:0:0' || host === '*') return 'wildcard'
  if (host === '' || /^localhost(\.localdomain)?$/i.test(host)) return 'loopback'
  return address !== undefined && isLoopback(address) ? 'loopback' : 'other'
}

/** True if this configuration starts an ensemble member rather than a standalone server. */
export function isEnsembleMember(member: Member): boolean {
  const allowsStandalone = member.settings.get('standaloneEnabled')?.value.toLowerCase() !== 'false'
  const minVoters = allowsStandalone ? 2 : 1
  return votersOf(member.ensemble).length >= minVoters
}

/** Whether server entries may be missing because the dynamic file or a line could not be read. */
export function isMembershipUnknown({ settings, ensemble }: Member): boolean {
  return ensemble.unreadable.length > 0 || (settings.has('dynamicConfigFile') && ensemble.servers.size === 0)
}

/** The member's own entry, or all entries if its id is unknown. Rules report only what is true for all of them. */
export function ownEntries(member: Member): readonly ServerLine[] {
  const ownId = memberId(member)
  return [...member.ensemble.servers.values()].filter(({ id }) => ownId === null || id === ownId)
}

/** Returns each voter's failure domain: its zone, or else its group. Empty if any voter has neither. */
export function domainsOf(member: Member, facts: Facts): ReadonlyMap<bigint, string> {
  const domains = new Map<bigint, string>()
  const groups = [...member.ensemble.groups].flatMap(([group, ids]) => ids.map((id) => [id, `group ${group}`] as const))
  const groupOf = new Map(groups)
  for (const { id } of votersOf(member.ensemble)) {
    const domain = facts.zones.get(id) ?? groupOf.get(id)
    if (domain === undefined) return new Map()
    domains.set(id, domain)
  }
  return domains
}

/** Returns an entry with a loopback host, if the list also has another host, from which that entry is unreachable. */
export function unreachableLoopback(lines: readonly ServerLine[]): ServerLine | undefined {
  const isLocal = ({ addresses }: ServerLine): boolean => addresses.every(({ host }) => hostKind(host) === 'loopback')
  return lines.every(isLocal) ? undefined : lines.find(isLocal)
}
