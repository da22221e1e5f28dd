/*
 * The first leader with reconfigEnabled sends its own server list to all members, which store it in place of theirs.
 * The lists must therefore be equal, and no entry may have a host that is valid on only one machine.
 */

import type { RollMember } from '../../../change/restart/view.ts'
import { canonicalServer, type Ensemble, peerAddress } from '../../../config/ensemble.ts'
import { DEFAULT_PORTS, type InventoryServer } from '../../../config/inventory/inventory.ts'
import { isSince, releaseOf } from '../../../config/release.ts'
import { wildcardEntries, withPeerHosts } from '../../../config/topology.ts'
import type { Refusal } from '../../../support/change.ts'
import { DYNAMIC_FILE } from '../../roll/file-membership.ts'
import type { MemberSurvey, Survey } from './survey.ts'

interface ServerListPlan {
  readonly edits: readonly (readonly [key: string, value: string])[]
  readonly refused?: Refusal
}

/** Only an ensemble requires these. The values are those of zoo_sample.cfg. */
const LIMITS = { initLimit: '10', syncLimit: '5' }

export function planServerList(own: MemberSurvey, survey: Survey, listed: readonly InventoryServer[]): ServerListPlan {
  const { member, membership, file } = own
  const refuse = (code: string, why: string): ServerListPlan => ({
    edits: [],
    refused: { code, why, counterexample: { server: member.id } },
  })
  if (membership === null) {
    const needsEntry = member.state === 'standalone' && !file?.has(DYNAMIC_FILE)
    const limits = file === null ? [] : Object.entries(LIMITS).filter(([key]) => !file.has(key))
    return { edits: needsEntry ? [[`server.${member.id}`, firstEntry(member, listed)], ...limits] : [] }
  }
  if (!membership.servers.has(BigInt(member.id))) {
    return refuse(
      'refused.wrong-id',
      `the server list of ${member.name} has no server.${member.id}: correct its id in zkops.yaml`,
    )
  }
  if (survey.enabled === true) return { edits: [] }

  const known = survey.members.filter((other) => other.membership !== null)
  const lists = known.map((other) => other.membership!)
  const resolved = withPeerHosts(membership, lists, listed)
  const wildcards = wildcardEntries(membership)
  const fixable = wildcardEntries(resolved).length === 0 && !file?.has(DYNAMIC_FILE) && known.every(keepsListPrivate)
  if (wildcards.length > 0 && !fixable) {
    const { key, value } = wildcards[0]!.setting
    const why = `${member.name} has ${key}=${value}, and with reconfigEnabled it would send that wildcard host to all members. Replace it with the real host, set quorumListenOnAllIPs=true and run zkops roll restart first`
    return refuse('refused.wildcard-host', why)
  }
  for (const other of known) {
    const otherEntries = entriesOf(withPeerHosts(other.membership!, lists, listed))
    const extra = entriesOf(resolved).find((entry) => !otherEntries.includes(entry))
    if (extra === undefined) continue
    const why = `${member.name} has ${extra}, but ${other.member.name} does not. With reconfigEnabled the leader's list replaces the others, so make the lists equal first`
    return refuse('refused.members-differ', why)
  }
  const entries = wildcards.map(({ id, setting }) => [setting.key, resolved.servers.get(id)!.setting.value] as const)
  return { edits: entries.length === 0 ? [] : [...entries, ['quorumListenOnAllIPs', 'true']] }
}

/** The entry has no client address, so clientPort and secureClientPort stay in effect. */
function firstEntry({ id, address }: RollMember, listed: readonly InventoryServer[]): string {
  const { host, ports } = listed.find((server) => server.id === id) ?? { host: address.host, ports: DEFAULT_PORTS }
  return peerAddress({ host, quorumPort: ports.quorum, electionPort: ports.election })
}

/** Older leaders may publish their list even with reconfig disabled, before their own entry has been corrected. */
function keepsListPrivate({ member: { version, state } }: MemberSurvey): boolean {
  const release = releaseOf(version ?? '')
  if (release === undefined || state === 'standalone') return true
  return isSince(release, release.minor === 5 ? '3.5.10' : '3.6.4')
}

function entriesOf({ servers, groups, weights }: Ensemble): readonly string[] {
  return [
    ...[...servers].map(([id, line]) => `server.${id}=${canonicalServer(line)}`),
    ...[...groups].map(([id, ids]) => `group.${id}=${ids.toSorted().join(':')}`),
    ...[...weights].flatMap(([id, weight]) => (weight === 1n ? [] : [`weight.${id}=${weight}`])),
  ]
}
