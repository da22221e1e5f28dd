/*
 * `reconfig show`: reports each member's configuration.
 *
 * 1. All members are observed (conf, AdminServer, config znode). If that does not reveal a member's version, it is read
 *    through a session with that member.
 * 2. The newest configuration is the reference. A member that has another one is reported with the differing entries.
 * 3. A proposal that is not known to be committed is stored in .dynamic.next beside the member's zoo.cfg. That file is
 *    read if the zoo.cfg is on this machine (--config, or `config` in the inventory).
 */

import { peerAddress } from '../../config/ensemble.ts'
import { accessOf } from '../../ensemble/access.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { observeFound } from '../../ensemble/observe-target.ts'
import type { Membership } from '../../net/observe/membership.ts'
import { idOf, isSynced, type MemberState, type ObservedMember } from '../../net/observe/model.ts'
import { listGroups } from '../../net/observe/server-lists.ts'
import { maxOf } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count, Int } from '../../support/json-types.ts'
import { configOf, differencesOf, type MemberConfig, newestOf, proposalsOf } from './observe/member-configs.ts'
import { configFindings, pendingFinding, shownState, unqueriedFindings } from './show-findings.ts'

export interface ServerRow {
  readonly id: Int
  readonly role: 'participant' | 'observer'
  readonly host: string
  readonly quorumPort: Int
  readonly electionPort: Int | null
  /** @description Additional host:quorum:election addresses of the member. */
  readonly addresses: readonly string[]
  readonly clientAddress: string | null
  readonly clientPort: Int | null
  /** @description Null in a majority quorum system. */
  readonly weight: Int | null
  readonly group: Int | null
  readonly state: MemberState
  readonly synced: boolean
}

export interface MemberVersionRow {
  readonly id: Int
  /** Null if the version could not be read. */
  readonly version: bigint | null
  readonly agrees: boolean
}

export interface ReconfigShowResult {
  readonly ensemble: string
  /** @description Number of members that responded. */
  readonly answered: Count
  /** @description Version of the newest configuration; null if none is stored. */
  readonly version: bigint | null
  readonly leader: Int | null
  readonly quorumSystem: 'majority' | 'hierarchical'
  readonly servers: readonly ServerRow[]
  readonly byMember: readonly MemberVersionRow[]
  /** @description Version of a proposal that is not known to be committed. */
  readonly pending: bigint | null
  readonly findings: readonly Finding[]
}

/** Throws the errors of `observeFound`. */
export async function showReconfig(found: FoundTarget, signal: AbortSignal): Promise<ReconfigShowResult> {
  const { target } = found
  const access = await accessOf(target)
  const poll = async () => {
    const observed = await observeFound(found, { access, ownLists: true, signal })
    const configs = await Promise.all(observed.overview.members.map((member) => configOf(member, access, signal)))
    return { ...observed, configs, newest: referenceConfig(configs) ?? observed.overview.membership }
  }
  const first = await poll()
  // Members report no membership during an election. If the election has ended, a second poll discovers the others.
  const needsSecondPoll = first.overview.membership === null && first.newest !== null
  const { name, overview, findings, configs, newest } = needsSecondPoll ? await poll() : first

  const version = newest?.version ?? null
  const byMember = configs.map(({ id, membership }) => ({
    id,
    version: membership?.version ?? null,
    agrees: membership !== null && version !== null && differencesOf(membership, newest!) === null,
  }))
  // A proposal that is no newer than the committed version is obsolete.
  const proposals = proposalsOf(target).filter(({ version: proposed }) => proposed > (version ?? 0n))
  return {
    ensemble: name,
    answered: overview.members.filter(({ answer }) => answer !== null).length,
    version,
    leader: overview.leader === null ? null : idOf(overview.leader),
    quorumSystem: newest !== null && newest.groups.size > 0 ? 'hierarchical' : 'majority',
    servers: newest === null ? [] : serversOf(newest, overview.members),
    byMember,
    pending: proposals.length === 0 ? null : proposals.map((proposal) => proposal.version).reduce(maxOf),
    findings: [
      ...configFindings(overview, configs, newest),
      ...unqueriedFindings(overview, newest),
      ...proposals.map((proposal) => pendingFinding(proposal, version)),
      ...findings,
    ],
  }
}

/** The newest configuration. Static lists all have version 0, so the most common one is taken. */
function referenceConfig(configs: readonly MemberConfig[]): Membership | null {
  const newest = newestOf(configs)
  // `listGroups` groups members by the list in their answer, so each answer gets the configuration that was read.
  const peers = configs.flatMap(({ member, membership }) =>
    membership !== null && membership.version === newest?.version
      ? [{ ...member, answer: { ...member.answer!, membership } }]
      : [],
  )
  return listGroups(peers)[0]?.list ?? newest
}

function serversOf(membership: Membership, members: readonly ObservedMember[]): readonly ServerRow[] {
  const groups = new Map(
    [...membership.groups].flatMap(([group, ids]) => ids.map((id) => [id, Number(group)] as const)),
  )
  const hierarchical = membership.groups.size > 0
  return [...membership.servers.values()]
    .map((server): ServerRow => {
      const id = Number(server.id)
      const member = members.find((observed) => idOf(observed) === id)
      const { host = '', quorumPort = 0, electionPort = null } = server.addresses[0] ?? {}
      return {
        id,
        role: server.role,
        host,
        quorumPort,
        electionPort,
        addresses: server.addresses.slice(1).map(peerAddress),
        clientAddress: server.client === null ? null : server.client.host,
        clientPort: server.client?.port ?? null,
        weight: hierarchical ? Number(membership.weights.get(server.id) ?? 1n) : null,
        group: groups.get(server.id) ?? null,
        state: member === undefined ? 'down' : shownState(member),
        synced: member !== undefined && isSynced(member),
      }
    })
    .sort((a, b) => a.id - b.id)
}
