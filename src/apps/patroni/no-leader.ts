/* Explains why a Patroni cluster has no leader. */

import { shell } from '../quoting.ts'
import type { PatroniCluster } from './cluster.ts'
import { type AddFinding, type Evidence, namesOf, type ObservedMember } from './evidence.ts'

function patronictlCommand(command: string, { scope, group }: PatroniCluster): string {
  return shell`patronictl ${command} ${scope}` + (group === null ? '' : ` --group ${group}`)
}

/**
 * Reports why there is no leader. `awaitsData` is true if a bootstrap is unfinished or no member has data; the checks
 * of the members do not apply then.
 */
export function explainNoLeader(evidence: Evidence, addFinding: AddFinding): { awaitsData: boolean } {
  const { cluster, observedMembers, systemId } = evidence
  // The system id is undefined before a bootstrap, and empty during one.
  const hasBootstrapBegun = systemId === ''
  const busyMembers = observedMembers.filter((member) => !isIdle(member))
  if (hasBootstrapBegun && busyMembers.length > 0) {
    addFinding('patroni.bootstrapping', 'info', `has no leader yet: ${namesOf(busyMembers)} is bootstrapping it`)
    return { awaitsData: true }
  }
  if (hasBootstrapBegun && cluster.members !== null) {
    reportAbandonedBootstrap(cluster, addFinding)
    return { awaitsData: true }
  }
  if (observedMembers.length > 0 && observedMembers.every(hasNoData)) {
    reportNoData(evidence, addFinding)
    return { awaitsData: true }
  }

  const { reason, remedy } = diagnoseFailedElection(evidence)
  addFinding('patroni.no-leader', 'error', `has no leader: ${reason}`, remedy)
  return { awaitsData: false }
}

function isIdle({ record }: ObservedMember): boolean {
  return /^stopped$|failed$/.test(record?.state ?? 'stopped')
}

function hasNoData(member: ObservedMember): boolean {
  return member.record?.role === 'uninitialized' && isIdle(member)
}

function reportAbandonedBootstrap(cluster: PatroniCluster, addFinding: AddFinding): void {
  const removeCommand = patronictlCommand('remove', cluster)
  const remedy = `Check the log of the member that began the bootstrap. Only if no member has data to keep, run "${removeCommand}" to start again.`
  addFinding(
    'patroni.waiting-for-bootstrap',
    'error',
    'has no leader: a bootstrap began, but no member continues it',
    remedy,
  )
}

function reportNoData({ cluster, observedMembers, systemId }: Evidence, addFinding: AddFinding): void {
  if (systemId === undefined) {
    addFinding(
      'patroni.not-initialized',
      'error',
      `has no leader: it is not initialized, and no data is on ${namesOf(observedMembers)}`,
    )
    return
  }
  const removeCommand = patronictlCommand('remove', cluster)
  const text = `has no leader: it is initialized, but no data is on ${namesOf(observedMembers)} ("waiting for leader to bootstrap")`
  const remedy = `Start a member that has the data, or restore a backup. Only if no host has the data any more, and an empty cluster is wanted, run "${removeCommand}".`
  addFinding('patroni.waiting-for-bootstrap', 'error', text, remedy)
}

interface Diagnosis {
  readonly reason: string
  readonly remedy?: string
}

function diagnoseFailedElection({ cluster, observedMembers, settings, sync }: Evidence): Diagnosis {
  const lastLeader = sync?.leader ?? inferLastLeader(cluster)
  const lastLeaderText = lastLeader === null ? 'the last leader' : `the last leader (${lastLeader})`
  const startAdvice = `Start Patroni on ${lastLeaderText}.`
  // A missing znode shows only that Patroni has stopped, so the advice requires a check that PostgreSQL has too.
  const failoverAdvice = `Only if you have confirmed on that host that PostgreSQL is stopped and stays so, run "${patronictlCommand('failover', cluster)} --candidate NAME". That loses the transactions that the candidate has not received.`
  const runningMembers = observedMembers.filter(({ record }) => record?.state === 'running')
  const candidates = runningMembers.filter(({ member }) => !member.noFailover)
  if (cluster.members === null || observedMembers.some(({ record }) => record === null)) {
    return { reason: 'its members are unknown' }
  }
  if (observedMembers.length === 0) {
    return { reason: 'no member is registered', remedy: `${startAdvice} Then start the other members.` }
  }
  if (cluster.paused) {
    const reason = `it is paused, and PostgreSQL on ${lastLeaderText} may still be the primary${streamingText(observedMembers)}`
    const remedy = `${startAdvice} Do not resume before it leads again: that can create a second primary. ${failoverAdvice}`
    return { reason, remedy }
  }
  if (runningMembers.length === 0) {
    return { reason: 'PostgreSQL is not running on any member', remedy: `${startAdvice} Check the log of PostgreSQL.` }
  }
  if (candidates.length === 0) return { reason: 'every running member has the tag nofailover', remedy: startAdvice }

  const mayLead = ({ member }: ObservedMember): boolean => member.synchronous || member.name === sync?.leader
  const isSynchronous = settings !== null && settings.synchronousMode !== 'off'
  if (isSynchronous && sync?.leader && !candidates.some(mayLead)) {
    return { reason: 'neither the last leader nor a synchronous standby is running', remedy: startAdvice }
  }
  if (settings !== null && candidates.every(({ member }) => (member.lagBytes ?? 0) > settings.maxLagBytes)) {
    return {
      reason: 'every running member lags by more than maximum_lag_on_failover',
      remedy: `${startAdvice} ${failoverAdvice}`,
    }
  }
  return { reason: `the leader lock is free, although PostgreSQL runs on ${namesOf(candidates)}` }
}

function inferLastLeader({ timelines, absentMembers }: PatroniCluster): string | null {
  const onlyAbsentMember = absentMembers.length === 1 ? absentMembers[0]! : null
  return timelines.at(-1)?.newLeader ?? onlyAbsentMember
}

function streamingText(observedMembers: readonly ObservedMember[]): string {
  const streamingMembers = observedMembers.filter(({ record }) => record?.replicationState === 'streaming')
  return streamingMembers.length === 0 ? '' : ` (still streaming: ${namesOf(streamingMembers)})`
}
