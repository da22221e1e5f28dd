/*
 * Decides which server.N entries `reconfig enable` writes to a member's zoo.cfg: the first entry of a standalone
 * server, or real hosts in place of wildcards.
 */

import type { RollMember } from '../../../change/restart/view.ts'
import { canonicalEntries, peerAddress } from '../../../config/ensemble.ts'
import { DYNAMIC_FILE } from '../../../config/file-membership.ts'
import { DEFAULT_PORTS, type InventoryServer } from '../../../config/inventory/inventory.ts'
import { hasBehavior } from '../../../config/patch-releases.ts'
import { releaseOf } from '../../../config/release.ts'
import { wildcardEntries, withPeerHosts } from '../../../config/wildcard-hosts.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import type { MemberSurvey, Survey } from './survey.ts'

export interface ServerListPlan {
  readonly edits?: readonly (readonly [key: string, value: string])[]
  readonly refused?: Refusal
}

/** Only an ensemble requires these. The values are those of zoo_sample.cfg. */
const ENSEMBLE_LIMITS = { initLimit: '10', syncLimit: '5' }

/**
 * The first leader with reconfigEnabled sends its own server list to all members, which store it in place of theirs.
 * The lists must therefore be equal, and no entry may have a host that is valid on only one machine.
 */
export function planServerList(
  memberSurvey: MemberSurvey,
  survey: Survey,
  inventoryServers: readonly InventoryServer[],
): ServerListPlan {
  const { member, membership, file } = memberSurvey
  if (membership === null) {
    // A standalone server becomes an ensemble of one.
    const needsEntry = member.state === 'standalone' && !file?.has(DYNAMIC_FILE)
    const limits = file === null ? [] : Object.entries(ENSEMBLE_LIMITS).filter(([key]) => !file.has(key))
    return { edits: needsEntry ? [[`server.${member.id}`, firstEntry(member, inventoryServers)], ...limits] : [] }
  }
  if (!membership.servers.has(BigInt(member.id))) {
    const why = `the server list of ${member.name} has no server.${member.id}: correct its id in zkops.yaml`
    return { refused: refusal('wrong-id', why, { server: member.id }) }
  }
  if (survey.enabled === true) return { edits: [] }
  return planWildcardEdits(memberSurvey, membership, survey, inventoryServers)
}

/**
 * Replaces a wildcard host such as 0.0.0.0 with the real one, and sets quorumListenOnAllIPs so that the server listens
 * as before. Refuses if that is not possible, or if the members' lists would still differ.
 */
function planWildcardEdits(
  { member, file }: MemberSurvey,
  membership: NonNullable<MemberSurvey['membership']>,
  survey: Survey,
  inventoryServers: readonly InventoryServer[],
): ServerListPlan {
  const membersWithList = survey.members.filter((other) => other.membership !== null)
  const lists = membersWithList.map((other) => other.membership!)
  const resolvedList = withPeerHosts(membership, lists, inventoryServers)
  const wildcards = wildcardEntries(membership)
  const canReplaceWildcards =
    wildcardEntries(resolvedList).length === 0 && !file?.has(DYNAMIC_FILE) && membersWithList.every(keepsListPrivate)
  if (wildcards.length > 0 && !canReplaceWildcards) {
    const { key, value } = wildcards[0]!.setting
    const why = `${member.name} has ${key}=${value}, and with reconfigEnabled it would send that wildcard host to all members. Replace it with the real host, set quorumListenOnAllIPs=true and run "zkops roll restart" first`
    return { refused: refusal('wildcard-host', why, { server: member.id }) }
  }
  for (const other of membersWithList) {
    const otherEntries = canonicalEntries(withPeerHosts(other.membership!, lists, inventoryServers))
    const extra = canonicalEntries(resolvedList).find((entry) => !otherEntries.includes(entry))
    if (extra === undefined) continue
    const why = `${member.name} has ${extra}, but ${other.member.name} does not. With reconfigEnabled the leader's list replaces the others, so make the lists equal first`
    return { refused: refusal('members-differ', why, { server: member.id }) }
  }
  const entries = wildcards.map(
    ({ id, setting }) => [setting.key, resolvedList.servers.get(id)!.setting.value] as const,
  )
  return { edits: entries.length === 0 ? [] : [...entries, ['quorumListenOnAllIPs', 'true']] }
}

/** The entry has no client address, so clientPort and secureClientPort stay in effect. */
function firstEntry({ id, address }: RollMember, inventoryServers: readonly InventoryServer[]): string {
  const { host, ports } = inventoryServers.find((server) => server.id === id) ?? {
    host: address.host,
    ports: DEFAULT_PORTS,
  }
  return peerAddress({ host, quorumPort: ports.quorum, electionPort: ports.election })
}

/** Older leaders may publish their list even with reconfig disabled, before their own entry has been corrected. */
function keepsListPrivate({ member: { version, state } }: MemberSurvey): boolean {
  const release = releaseOf(version ?? '')
  return release === undefined || state === 'standalone' || hasBehavior(release, 'keepsListPrivate')
}
