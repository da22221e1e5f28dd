/* Checks a replicated table and reports its problems. */

import { spanText } from '../../support/duration.ts'
import { plural } from '../../support/plural.ts'
import { shell, sql } from '../quoting.ts'
import { abbreviateList, type Report } from '../report.ts'
import { entriesText } from './formats.ts'
import { MAX_DELAY_MS, MAX_LAG, MAX_MERGE_MS, MAX_QUEUE_SIZE, MUTATION_STALL_MS } from './limits.ts'
import type { Replica, ReplicaFacts } from './replica.ts'
import type { TableFacts } from './table.ts'

type Table = TableFacts['table']
type AddFinding = Report['add']

export function checkTable(facts: TableFacts, report: Report): void {
  const { table, drop, isCleanupOverdue } = facts
  const { path, missing } = table
  const addFinding: AddFinding = (code, severity, message, details) =>
    report.add(code, severity, message, { path, ...details })
  // A server is removing the table, so missing znodes and replicas are expected.
  if (drop === 'running') return
  if (drop === 'abandoned' || table.totalReplicas === 0) {
    addFinding('clickhouse.no-replicas', 'warning', `table ${path} has no replicas: its znodes are left from a drop`)
    return
  }
  if (missing.length > 0) {
    const evidence = { missing: missing.join(', ') }
    addFinding('clickhouse.table-incomplete', 'error', `table ${path} lacks the znodes ${evidence.missing}`, {
      evidence,
    })
  }
  checkReplicas(facts, addFinding)
  if (isCleanupOverdue) {
    const message = `the log of table ${path} has ${entriesText(table.logEntries!)} and is not being cleaned up`
    addFinding('clickhouse.log-growth', 'warning', message, { evidence: { entries: table.logEntries } })
  }
  checkCounters(table, addFinding)
  checkMutations(facts, addFinding)
}

function checkReplicas(facts: TableFacts, addFinding: AddFinding): void {
  const { table, replicas } = facts
  // `active` is null for an unreadable replica, which may be working, so only false counts as inactive.
  const isReadOnly = replicas.length > 0 && table.replicas.every(({ active, lost }) => active === false || lost)
  if (isReadOnly) reportReadOnly(facts, addFinding)

  // The read-only finding already describes a table's only replica, so that replica is not reported as inactive too.
  for (const replicaFacts of replicas) {
    const { replica } = replicaFacts
    if (replica.missing.length > 0) reportHalfDropped(table, replica, addFinding)
    else if (replica.active === true && !replica.lost) checkBacklog(table, replicaFacts, addFinding)
    else if (!isReadOnly || replicas.length > 1) checkInactiveOrLost(table, replicaFacts, addFinding)
  }
}

function dropStatement({ path }: Table, { name }: Replica): string {
  return sql`SYSTEM DROP REPLICA ${name} FROM ZKPATH ${path}`
}

function leftoverAdvice(table: Table, replica: Replica): string {
  return `Only if the server or its data is gone for good (CREATE TABLE then fails with REPLICA_ALREADY_EXISTS), run: ${dropStatement(table, replica)}`
}

function replicaLabel({ name, address }: Replica): string {
  return address === null ? name : `${name} (${address})`
}

function reportReadOnly({ table, replicas }: TableFacts, addFinding: AddFinding): void {
  const { path } = table
  const evidence = { replicas: replicas.length, active: table.activeReplicas }
  const replicasPrefix = `${path}/replicas/`
  // A lost replica recovers only from one that is not lost, so a restart alone does not help.
  const recoveryAdvice = table.replicas.every(({ lost }) => lost)
    ? `Find the replica with the most complete data in system.parts, because the others will copy it and lose what it lacks. For that replica only, run "${shell`zkops znode set ${replicasPrefix}`}NAME/is_lost 0". Restart its server, and then those of the other replicas.`
    : undefined
  if (replicas.length > 1) {
    const state = recoveryAdvice === undefined ? 'inactive or lost' : 'lost'
    const message = `table ${path} is read-only or down: all replicas are ${state}: ${abbreviateList(table.replicas.map(replicaLabel))}`
    addFinding('clickhouse.read-only', 'error', message, { evidence, remedy: recoveryAdvice })
    return
  }

  const { replica, neverActive } = replicas[0]!
  const inactiveState = neverActive ? 'has never been active' : 'is inactive'
  const state = replica.lost ? 'is lost' : inactiveState
  const message = `table ${path} is read-only or down: its only replica ${replicaLabel(replica)} ${state}`
  const remedy =
    recoveryAdvice ??
    `Start the server. If it runs, check its log, and attach the table or run SYSTEM RESTART REPLICA. ${leftoverAdvice(table, replica)}`
  addFinding('clickhouse.read-only', 'error', message, { evidence: { ...evidence, replica: replica.name }, remedy })
}

function reportHalfDropped(table: Table, replica: Replica, addFinding: AddFinding): void {
  const { name, missing, active } = replica
  const blocksCleanup = missing.includes('host') || missing.includes('log_pointer')
  const effect = blocksCleanup ? `, which stops the cleanup of the log (${entriesText(table.logEntries ?? 0)})` : ''
  const message = `replica ${name} of table ${table.path} is half-dropped: it lacks ${missing.join(', ')}${effect}`
  const remedy = active
    ? 'Its server still uses it. Find out who deleted the znodes with "zkops log history" before you restart that server.'
    : `Only if the replica was meant to be dropped, finish that with: ${dropStatement(table, replica)}`
  const evidence = { replica: name, missing: missing.join(', ') }
  addFinding('clickhouse.replica-incomplete', 'warning', message, { evidence, remedy })
}

function lagText({ logHeldBy, logEntries }: Table, { name, lag }: Replica): string {
  const cleanupText = logHeldBy === name ? `, and holds back the cleanup of the log (${entriesText(logEntries!)})` : ''
  return `${entriesText(lag!)} behind${cleanupText}`
}

function checkInactiveOrLost(table: Table, { replica, neverActive }: ReplicaFacts, addFinding: AddFinding): void {
  const { name, active, lost, lag, queueSize } = replica
  // Whether the replica is active is unknown, so there is nothing to report.
  if (active === null && !lost) return
  const subject = `replica ${replicaLabel(replica)} of table ${table.path}`
  const evidence = { replica: name, lag, queueSize }
  // If every replica is lost, `reportReadOnly` has already reported them together.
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

function checkBacklog(table: Table, { replica, entries }: ReplicaFacts, addFinding: AddFinding): void {
  const { name, lag, lagMs, queueSize, queueAgeMs } = replica
  if ((lag ?? 0) > MAX_LAG || (lagMs ?? 0) > MAX_DELAY_MS) {
    const message = `replica ${name} of table ${table.path} is ${lagText(table, replica)}`
    addFinding('clickhouse.replica-lag', 'warning', message, { evidence: { replica: name, lag, lagMs } })
  }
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

function checkCounters({ path, countersBehind }: Table, addFinding: AddFinding): void {
  const [firstCounter] = countersBehind
  if (firstCounter === undefined) return
  const { znode, next, highest } = firstCounter
  const effect = znode.startsWith('block_numbers/')
    ? `its parts use block ${highest}: new inserts can be acknowledged and discarded`
    : `entry ${highest} is in use: replicas skip new entries`
  const otherZnodes = countersBehind.slice(1).map((counter) => counter.znode)
  const othersText = otherZnodes.length === 0 ? '' : `; also behind: ${abbreviateList(otherZnodes)}`
  const message = `the counter ${znode} of table ${path} is at ${next}, but ${effect}${othersText}`
  addFinding('clickhouse.counter-behind', 'error', message, {
    evidence: { ...firstCounter, counters: countersBehind.length },
  })
}

function checkMutations({ table, replicas, logTail }: TableFacts, addFinding: AddFinding): void {
  const { path, unfinishedMutations, mutationAgeMs: ageMs } = table
  const [oldestMutation] = unfinishedMutations
  if (oldestMutation === undefined) return
  const laterCount = unfinishedMutations.length - 1
  const ageText = ageMs === null ? '' : ` after ${spanText(ageMs)}`
  const othersText = laterCount === 0 ? '' : ` (and ${plural(laterCount, 'later one')})`
  const message = `mutation ${oldestMutation.id} of table ${path} is unfinished on ${abbreviateList(oldestMutation.replicas)}${ageText}${othersText}`
  const evidence = { mutation: oldestMutation.id, unfinished: laterCount + 1, ageMs }
  // Only active replicas count as stalled, because an inactive one has its own finding. A recent `mutate` entry shows
  // progress. Only the oldest entries of a queue were read, so the end of the log is searched too.
  const isStalled = ({ replica, entries }: ReplicaFacts): boolean =>
    replica.active === true &&
    oldestMutation.replicas.includes(replica.name) &&
    ![...entries, ...logTail].some((entry) => entry.operation === 'mutate' && entry.ageMs <= MUTATION_STALL_MS)
  if ((ageMs ?? 0) > MUTATION_STALL_MS && replicas.some(isStalled)) {
    addFinding('clickhouse.mutation-stalled', 'warning', `${message}, with no recent progress`, { evidence })
  } else {
    addFinding('clickhouse.mutation-unfinished', 'info', message, { evidence })
  }
}
