/* Checks a replicated table and reports its problems. */

import { spanText } from '../../support/duration.ts'
import { plural } from '../../support/plural.ts'
import { abbreviateList, type Report } from '../report.ts'
import { entriesText } from './formats.ts'
import { MUTATION_STALL_MS } from './limits.ts'
import type { ReplicaFacts } from './replica.ts'
import { type AddFinding, checkReplicas, type TableState } from './replica-checks.ts'
import type { TableFacts } from './table.ts'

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

function checkCounters({ path, countersBehind }: TableState, addFinding: AddFinding): void {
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
