/* Checks one Patroni cluster. Null represents an unreadable value, from which no conclusion is drawn. */

import type { Context } from '../application.ts'
import { type AddFinding, type Evidence, namesOf } from './evidence.ts'
import { checkMember, isReplicating } from './member-checks.ts'
import { explainNoLeader } from './no-leader.ts'

const LEADING_ROLES: ReadonlySet<string | null> = new Set(['primary', 'standby_leader', 'promoted'])

export function checkCluster(evidence: Evidence, context: Context): void {
  const { cluster, observedMembers } = evidence
  const { path, scope, group, leader, leaderKnown, members } = cluster
  const subject = `cluster ${scope}${group === null ? '' : ` (group ${group})`}`
  const addFinding: AddFinding = (code, severity, text, remedy) =>
    context.report.add(code, severity, `${subject} ${text}`, { path, remedy })
  if (cluster.paused) addFinding('patroni.paused', 'info', 'is paused, so it does not fail over automatically')
  if (leaderKnown && leader === null) {
    const { awaitsData } = explainNoLeader(evidence, addFinding)
    if (awaitsData) return
  }
  if (members === null) return
  if (leader !== null) {
    checkLeader(evidence, addFinding)
    checkSynchronousStandby(evidence, addFinding)
  }
  checkPrimaries(evidence, addFinding)
  for (const member of observedMembers) checkMember(member, evidence, context.nowMs, addFinding)
  if (leader !== null && cluster.leaderLsn === null && members.length > 1) {
    const message = `the replication lag of ${subject} was not checked: the leader has not published its position`
    context.report.notChecked(path, message, 'Read pg_stat_replication on the leader.')
  }
  if (leader !== null && cluster.absentMembers.length > 0) {
    addFinding(
      'patroni.member-left',
      'info',
      `still keeps replication slots for absent members: ${cluster.absentMembers.join(', ')}`,
    )
  }
}

function checkPrimaries({ cluster: { leader }, observedMembers }: Evidence, addFinding: AddFinding): void {
  const primaries = observedMembers.filter(({ record }) => record?.role === 'primary' && record.state === 'running')
  const otherPrimaries = primaries.filter(({ member }) => member.name !== leader)
  // Without a leader, one primary conflicts with no other.
  const toleratedCount = leader === null ? 1 : 0
  if (otherPrimaries.length > toleratedCount) {
    const lockText = leader === null ? '' : `, but ${leader} holds the leader lock`
    addFinding('patroni.second-primary', 'error', `has a running primary on ${namesOf(otherPrimaries)}${lockText}`)
  }
}

function checkLeader({ cluster: { leader }, observedMembers, lock }: Evidence, addFinding: AddFinding): void {
  const holder = observedMembers.find(({ member }) => member.name === leader)
  // An unreadable record is taken to be healthy.
  const { state, role } = holder?.record ?? { state: 'running', role: 'primary' }
  const reportUnavailable = (text: string, remedy?: string): void =>
    addFinding('patroni.leader-unavailable', 'error', `has the leader ${leader}, but ${text}`, remedy)
  // The leader's name was read from the lock, so the lock exists.
  if (lock!.session === null) {
    reportUnavailable(
      'the lock is persistent and never expires',
      `Check on ${leader} whether Patroni and PostgreSQL run. No failover can take place while the lock exists.`,
    )
  } else if (holder === undefined) {
    reportUnavailable('no member has that name')
  } else if (state !== 'running') {
    reportUnavailable(`the state of its PostgreSQL is "${state}"`)
  } else if (!LEADING_ROLES.has(role)) {
    reportUnavailable(`its role is still ${role}`)
  }
}

function checkSynchronousStandby(
  { cluster: { leader }, observedMembers, settings, sync }: Evidence,
  addFinding: AddFinding,
): void {
  if (settings === null || settings.synchronousMode === 'off' || sync === null) return

  const replicas = observedMembers.filter(
    ({ member, record }) => member.name !== leader && (record === null || isReplicating(record)),
  )
  if (replicas.some(({ member }) => member.synchronous)) return

  // In strict mode, any replica can confirm commits until Patroni has chosen one, so commits block only without any.
  const blocksCommits = settings.strict && replicas.length === 0
  const effect = blocksCommits ? 'commits block' : 'it cannot fail over automatically'
  addFinding(
    'patroni.no-sync-standby',
    blocksCommits ? 'error' : 'warning',
    `has no synchronous standby that replicates, so ${effect}`,
  )
}
