/*
 * The findings of `reconfig show`: members whose configuration is unreadable or differs from the newest one, and
 * proposed memberships that are not known to be committed.
 */

import { CUT_OFF, isCutOff, isUnreached, noQuorumHint } from '../../ensemble/outage.ts'
import { isFormerMember, memberKey, memberName, type Overview } from '../../ensemble/overview.ts'
import type { Membership } from '../../net/observe/membership.ts'
import { idOf, type MemberState, type ObservedMember, platformOf, stateOf } from '../../net/observe/model.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import { reconfigFinding } from './findings.ts'
import { differencesOf, type MemberConfig, type Proposal } from './observe/member-configs.ts'

export const shownState = (member: ObservedMember): MemberState => (isUnreached(member) ? 'unknown' : stateOf(member))

export function configFindings(
  overview: Overview,
  configs: readonly MemberConfig[],
  newest: Membership | null,
): readonly Finding[] {
  if (newest?.version == null) return [noDynamicConfigFinding(overview)]
  return configs.flatMap((config) => memberFindings(config, newest))
}

export function unqueriedFindings(overview: Overview, newest: Membership | null): readonly Finding[] {
  const queriedIds = overview.members.map(idOf)
  const unqueriedIds = [...(newest?.servers.keys() ?? [])].filter((id) => !queriedIds.includes(Number(id)))
  return unqueriedIds.map((id) => notSeenFinding(String(id), 'no queried server has that id'))
}

function memberFindings({ id, member, membership }: MemberConfig, newest: Membership): readonly Finding[] {
  const key = memberKey(member)
  if (isFormerMember(member, newest)) {
    return [
      reconfigFinding('reconfig.not-a-member', 'info', `server ${id} is listed, but is not a member`, {
        member: key,
      }),
    ]
  }
  if (membership === null) return [unreadableFinding(member)]
  const entries = differencesOf(membership, newest)
  if (entries === null) return []
  // Different entries under one version occur only in static lists, which all have version 0.
  const isStatic = membership.version === newest.version
  const versions = `version ${versionText(membership)}, but the newest is ${versionText(newest)}`
  const what = entries.length === 0 ? '' : `: ${entries.join('; ')}`
  const message = `server ${id} has ${isStatic ? 'a different server list than the other members' : versions}${what}`
  const remedy = isStatic
    ? `Correct the server.N entries in the configuration of server ${id}, then run zkops roll restart.`
    : undefined
  const evidence = { differences: entries }
  return [reconfigFinding('reconfig.members-differ', 'error', message, { member: key, evidence, remedy })]
}

function unreadableFinding(member: ObservedMember): Finding {
  const mayBeRunning = isUnreached(member)
  const noResponseText = mayBeRunning ? 'the server is not reachable from here' : 'the server is down'
  const defaultRemedy = mayBeRunning ? `Check ${memberName(member)} from another host: it may be running.` : undefined
  const platform = platformOf(member)
  const why = member.answer === null ? (platform?.reason ?? noResponseText) : 'neither conf nor a session returned it'
  const remedy = platform?.remedy ?? defaultRemedy
  return notSeenFinding(memberKey(member), why, remedy || undefined)
}

function notSeenFinding(member: string, why: string, remedy?: string): Finding {
  const message = `cannot read the configuration of server ${member}: ${why}`
  return reconfigFinding('reconfig.not-seen', 'warning', message, { member, evidence: { why }, remedy })
}

const versionText = ({ version }: Membership): string => (version === null ? 'unknown' : hex64(version))

/** The absence of a dynamic configuration can be confirmed only by a member that is serving. */
function noDynamicConfigFinding(overview: Overview): Finding {
  const { members } = overview
  const states = members.map((member) => `${memberKey(member)}: ${shownState(member)}`)
  const finding = (message: string, remedy?: string): Finding =>
    reconfigFinding('reconfig.not-kept', 'error', message, { evidence: { states }, remedy })
  if (isCutOff(overview)) return finding(CUT_OFF, noQuorumHint(overview))
  if (members.every(({ answer }) => answer === null)) return finding('no member answers', noQuorumHint(overview))
  if (members.some(({ answer }) => answer !== null && answer.state !== 'looking')) {
    return finding('no member has a dynamic configuration')
  }
  return finding('cannot read the configuration: no member is serving', noQuorumHint(overview))
}

export function pendingFinding({ member, file, version }: Proposal, committed: bigint | null): Finding {
  const committedText = committed === null ? 'none' : hex64(committed)
  const message = `${file} contains proposed version ${hex64(version)}; the newest committed version is ${committedText}`
  return reconfigFinding('reconfig.pending', 'warning', message, { member: member?.toString(), file })
}
