/* The text view of a Patroni cluster: its leader, its members, a pending switchover and the latest promotions. */

import type { PatroniCluster, PatroniMember } from '../../apps/patroni/cluster.ts'
import type { Switchover } from '../../apps/patroni/formats.ts'
import { hostText } from '../../support/host-port.ts'
import { sizeText } from '../common/amounts.ts'
import {
  blockView,
  firstRows,
  joined,
  listRow,
  optionalRow,
  type Rows,
  sinceText,
  timeText,
  type View,
} from './common.ts'

const SHOWN_PROMOTIONS = 3

export const PATRONI_VIEW: View<PatroniCluster> = blockView('Patroni clusters', (cluster) => ({
  title: titleText(cluster),
  rows: [
    ['leader', leaderText(cluster)],
    ...memberRows(cluster.members),
    ...listRow('left recently', cluster.absentMembers),
    ...optionalRow('switchover', cluster.switchover, switchoverText),
    ...promotionRows(cluster),
  ],
}))

function titleText({ standbyCluster, scope, group, paused, synchronousMode }: PatroniCluster): string {
  const isSynchronous = synchronousMode !== null && synchronousMode !== 'off'
  return joined(
    `Patroni ${standbyCluster ? 'standby ' : ''}cluster ${scope}`,
    group !== null && `group ${group}`,
    paused && 'paused',
    isSynchronous && `synchronous mode ${synchronousMode}`,
  )
}

function leaderText({ leader, leaderKnown, leaderSince }: PatroniCluster): string {
  if (!leaderKnown) return 'not checked'
  return (leader ?? 'none') + sinceText(leaderSince)
}

/** A history entry names the timeline that a promotion ended, so the new leader's timeline is one higher. */
function promotionRows({ timelines }: PatroniCluster): Rows {
  const latestEntries = timelines.slice(-SHOWN_PROMOTIONS)
  return latestEntries.map(({ timeline, time, newLeader }) => [
    `timeline ${timeline + 1}`,
    `${newLeader ?? 'unknown member'} promoted, ${timeText(time)}`,
  ])
}

function memberRows(members: PatroniCluster['members']): Rows {
  if (members === null) return [['members', 'not checked']]
  if (members.length === 0) return [['members', 'none']]
  return firstRows(members, (member) => [`member ${member.name}`, memberText(member)])
}

/** Lists what is known about a member. `joined` skips the parts that are false or null. */
function memberText(member: PatroniMember): string {
  const { host, port, role, state, timeline, lagBytes, replayLagBytes } = member
  return joined(
    host !== null && hostText(host, port),
    member.synchronous ? 'synchronous standby' : role,
    state ?? 'not checked',
    timeline !== null && `timeline ${timeline}`,
    lagBytes !== null && `lag ${sizeText(lagBytes)}`,
    replayLagBytes !== null && replayLagBytes !== lagBytes && `replay lag ${sizeText(replayLagBytes)}`,
    member.noFailover && 'nofailover',
    member.pendingRestart && 'pending restart',
  )
}

function switchoverText({ from, to, scheduledAt }: Switchover): string {
  const schedule = scheduledAt === null ? 'requested' : `scheduled for ${timeText(scheduledAt)}`
  return `from ${from ?? 'the leader'} to ${to ?? 'any member'}, ${schedule}`
}
