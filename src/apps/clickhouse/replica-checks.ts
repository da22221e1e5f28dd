/*
 * Checks the replicas of a table. A replica is active while its server holds `is_active`, lost if it must copy the
 * state of another, and half-dropped if it lacks required znodes. A table accepts writes only on a replica that is
 * active and not lost.
 */

import { spanText } from '../../support/duration.ts'
import { shell, sql } from '../quoting.ts'
import { abbreviateList, type Report } from '../report.ts'
import { entriesText } from './formats.ts'
import { MAX_DELAY_MS, MAX_LAG, MAX_MERGE_MS, MAX_QUEUE_SIZE } from './limits.ts'
import { blocksCleanup } from './log.ts'
import type { Replica, ReplicaFacts } from './replica.ts'
import type { TableFacts } from './table.ts'

export type TableState = TableFacts['table']

export type AddFinding = Report['add']

export function checkReplicas(facts: TableFacts, addFinding: AddFinding): void {
  const { table, replicas } = facts
  // `active` is null for an unreadable replica, which may be working, so only false counts as inactive.
  const isReadOnly = replicas.length > 0 && table.replicas.every(({ active, lost }) => active === false || lost)
  const isOnlyReplicaDown = isReadOnly && replicas.length === 1
  if (isOnlyReplicaDown) reportOnlyReplicaDown(facts, addFinding)
  else if (isReadOnly) reportAllReplicasDown(facts, addFinding)

  // The read-only finding already describes a table's only replica, so that replica is not reported as inactive too.
  for (const replicaFacts of replicas) {
    const { replica } = replicaFacts
    if (replica.missing.length > 0) {
      reportHalfDropped(table, replica, addFinding)
    } else if (replica.active === true && !replica.lost) {
      checkLag(table, replica, addFinding)
      checkQueue(table, replicaFacts, addFinding)
    } else if (!isOnlyReplicaDown) {
      checkInactiveOrLost(table, replicaFacts, addFinding)
    }
  }
}

function reportAllReplicasDown({ table, replicas }: TableFacts, addFinding: AddFinding): void {
  const { path } = table
  const evidence = { replicas: replicas.length, active: table.activeReplicas }
  const recoveryAdvice = adviceIfAllLost(table)
  const state = recoveryAdvice === undefined ? 'inactive or lost' : 'lost'
  const message = `table ${path} is read-only or down: all replicas are ${state}: ${abbreviateList(table.replicas.map(replicaLabel))}`
  addFinding('clickhouse.read-only', 'error', message, { evidence, remedy: recoveryAdvice })
}

function reportOnlyReplicaDown({ table, replicas }: TableFacts, addFinding: AddFinding): void {
  const { path } = table
  const { replica, neverActive } = replicas[0]!
  const inactiveState = neverActive ? 'has never been active' : 'is inactive'
  const state = replica.lost ? 'is lost' : inactiveState
  const message = `table ${path} is read-only or down: its only replica ${replicaLabel(replica)} ${state}`
  const remedy =
    adviceIfAllLost(table) ??
    `Start the server. If it runs, check its log, and attach the table or run SYSTEM RESTART REPLICA. ${leftoverAdvice(table, replica)}`
  const evidence = { replicas: replicas.length, active: table.activeReplicas, replica: replica.name }
  addFinding('clickhouse.read-only', 'error', message, { evidence, remedy })
}

/** A lost replica recovers only from one that is not lost, so a restart alone does not help if all are lost. */
function adviceIfAllLost({ path, replicas }: TableState): string | undefined {
  if (!replicas.every(({ lost }) => lost)) return undefined
  const replicasPrefix = `${path}/replicas/`
  return `Find the replica with the most complete data in system.parts, because the others will copy it and lose what it lacks. For that replica only, run "${shell`zkops znode set ${replicasPrefix}`}NAME/is_lost 0". Restart its server, and then those of the other replicas.`
}

function reportHalfDropped(table: TableState, replica: Replica, addFinding: AddFinding): void {
  const { name, missing, active } = replica
  const cleanupText = `, which stops the cleanup of the log (${entriesText(table.logEntries ?? 0)})`
  const effect = blocksCleanup(replica) ? cleanupText : ''
  const message = `replica ${name} of table ${table.path} is half-dropped: it lacks ${missing.join(', ')}${effect}`
  const remedy = active
    ? 'Its server still uses it. Find out who deleted the znodes with "zkops log history" before you restart that server.'
    : `Only if the replica was meant to be dropped, finish that with: ${dropStatement(table, replica)}`
  const evidence = { replica: name, missing: missing.join(', ') }
  addFinding('clickhouse.replica-incomplete', 'warning', message, { evidence, remedy })
}

function checkInactiveOrLost(table: TableState, { replica, neverActive }: ReplicaFacts, addFinding: AddFinding): void {
  const { name, active, lost, lag, queueSize } = replica
  // Whether the replica is active is unknown, so there is nothing to report.
  if (active === null && !lost) return
  const subject = `replica ${replicaLabel(replica)} of table ${table.path}`
  const evidence = { replica: name, lag, queueSize }
  // If every replica is lost, the read-only finding already lists them.
  if (lost && table.replicas.every((other) => other.lost)) return
  if (lost && active) {
    const remedy = 'Wait until it has copied the state of another replica. If that does not end, check its server log.'
    addFinding('clickhouse.replica-lost', 'warning', `${subject} is lost and is recovering`, { evidence, remedy })
    return
  }

  const details: string[] = []
  if (neverActive) details.push('has never been active')
  if ((lag ?? 0) > 0) details.push(`is ${lagText(table, replica)}`)
  const state = lost ? 'is inactive and marked as lost' : 'is inactive (down or read-only)'
  const message = `${subject} ${state}${details.length === 0 ? '' : `: it ${details.join(' and ')}`}`
  const remedy = `Start its server. If it runs, attach the table or run SYSTEM RESTART REPLICA there. ${leftoverAdvice(table, replica)}`
  addFinding(lost ? 'clickhouse.replica-lost' : 'clickhouse.replica-inactive', 'warning', message, { evidence, remedy })
}

function checkLag(table: TableState, replica: Replica, addFinding: AddFinding): void {
  const { name, lag, lagMs } = replica
  if ((lag ?? 0) > MAX_LAG || (lagMs ?? 0) > MAX_DELAY_MS) {
    const message = `replica ${name} of table ${table.path} is ${lagText(table, replica)}`
    addFinding('clickhouse.replica-lag', 'warning', message, { evidence: { replica: name, lag, lagMs } })
  }
}

function checkQueue(table: TableState, { replica, entries }: ReplicaFacts, addFinding: AddFinding): void {
  const { name, queueSize, queueAgeMs } = replica
  // `operation` is set only for merges and mutations. They can take hours, so they have a longer limit.
  const overdueEntry = entries.find(
    ({ operation, ageMs }) => ageMs > (operation === null ? MAX_DELAY_MS : MAX_MERGE_MS),
  )
  if ((queueSize ?? 0) <= MAX_QUEUE_SIZE && overdueEntry === undefined) return
  const ageMs = overdueEntry?.ageMs ?? queueAgeMs
  const waitText = ageMs === null ? '' : `; ${overdueEntry?.name ?? 'the oldest'} has waited for ${spanText(ageMs)}`
  const message = `replica ${name} of table ${table.path} has ${entriesText(queueSize!)} in its queue${waitText}`
  addFinding('clickhouse.queue-backlog', 'warning', message, { evidence: { replica: name, queueSize, queueAgeMs } })
}

function dropStatement({ path }: TableState, { name }: Replica): string {
  return sql`SYSTEM DROP REPLICA ${name} FROM ZKPATH ${path}`
}

function leftoverAdvice(table: TableState, replica: Replica): string {
  return `Only if the server or its data is gone for good (CREATE TABLE then fails with REPLICA_ALREADY_EXISTS), run: ${dropStatement(table, replica)}`
}

function replicaLabel({ name, address }: Replica): string {
  return address === null ? name : `${name} (${address})`
}

function lagText({ logHeldBy, logEntries }: TableState, { name, lag }: Replica): string {
  const cleanupText = logHeldBy === name ? `, and holds back the cleanup of the log (${entriesText(logEntries!)})` : ''
  return `${entriesText(lag!)} behind${cleanupText}`
}
