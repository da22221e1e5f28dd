/* Checks a replicated table and reports its problems. */
import { spanText } from '../../support/duration.ts'
import { plural } from '../../support/plural.ts'
import { filterAsync } from '../../support/pool.ts'
import { ageOf, type Context, parseValue, readParsed } from '../application.ts'
import { childPicker, type TreeNode } from '../node.ts'
import { abbreviateList, type Report, shell, sql } from '../report.ts'
import { entriesText, POINTER, QUORUM_PART, VERSION } from './formats.ts'
import type { TableLayout } from './layout.ts'
import { MAX_DELAY_MS, MAX_LAG, MAX_MERGE_MS, MAX_QUEUE_SIZE, MUTATION_STALL_MS, QUORUM_TIMEOUT_MS } from './limits.ts'
import { hasBacklog, type Replica, type ReplicaFacts } from './replica.ts'
import type { TableFacts } from './table.ts'

const pickStatus = childPicker(['status'])

/** Undefined if there is nothing to read, as for nearly every table. */
export function checkRejections(
  table: TableLayout,
  replicas: readonly ReplicaFacts[],
  context: Context,
): Promise<unknown> | undefined {
  const { quorum, metadata, lost_part_count: lostParts } = table.nodes
  const status = quorum && pickStatus(quorum).status
  const version = metadata?.znode?.stat.version
  const differing = replicas.filter(
    ({ replica, metadataVersion }) =>
      version !== undefined && metadataVersion !== null && metadataVersion !== version && replica.lost === false,
  )
  const checks: Promise<void>[] = []
  if (status !== undefined) checks.push(checkQuorum(table.root, status, replicas, context))
  if (differing.length > 0) checks.push(checkVersions(table.root, metadata!, differing, context))
  if (lostParts !== undefined && lostParts.dataBytes > 0) checks.push(noteLostParts(table.root, lostParts, context))
  return checks.length === 0 ? undefined : Promise.all(checks)
}

async function checkQuorum(
  { path }: TreeNode,
  status: TreeNode,
  replicas: readonly ReplicaFacts[],
  context: Context,
): Promise<void> {
  const part = await readParsed(context, status.path, QUORUM_PART)
  // On a live server, the value may belong to a later insert, whose part was not listed.
  const currentZnode = await context.stat(status.path)
  if (!part || typeof currentZnode === 'string' || currentZnode.stat.czxid !== status.znode?.stat.czxid) return

  const { ageMs } = ageOf(status, context)
  const isKnown = replicas.every(({ replica }) => replica.parts !== null)
  const holders = replicas.filter(({ parts }) => parts?.has(part)).map(({ replica }) => replica.name)
  const details = { path, evidence: { part, ageMs, replicas: holders.length } }
  if (isKnown && holders.length === 0) {
    const message = `table ${path} rejects quorum inserts: it waits for a quorum for part ${part}, which no replica has`
    const remedy = `Check that the part was dropped on purpose, and that system.parts has it on no server. Only then run "${shell`zkops znode rm ${status.path}`}".`
    context.report.add('clickhouse.quorum-pending', 'warning', message, { ...details, remedy })
    return
  }

  const isOverdue = (ageMs ?? 0) > QUORUM_TIMEOUT_MS
  const age = ageMs === null ? '' : ` after ${spanText(ageMs)}`
  const message = `table ${path} rejects further quorum inserts until part ${part} has its quorum, which it lacks${age}`
  context.report.add('clickhouse.quorum-pending', isOverdue ? 'warning' : 'info', message, details)
}

/** A replica that is behind may still have the ALTER in its queue, or unread in the log. */
async function checkVersions(
  { path }: TreeNode,
  metadata: TreeNode,
  differing: readonly ReplicaFacts[],
  context: Context,
): Promise<void> {
  const { version } = metadata.znode!.stat
  const isStuck = async (facts: ReplicaFacts): Promise<boolean> => {
    if (facts.metadataVersion! > version) return true
    if (hasBacklog(facts) || facts.replica.lag === null || facts.queue === undefined) return false
    // On a live server, the replica may have queued or applied the ALTER during the reads.
    const queue = await context.stat(facts.queue.path)
    const replicaVersion = await readParsed(context, facts.queue.parent!.below('metadata_version'), VERSION)
    return typeof queue !== 'string' && queue.children === 0 && replicaVersion === facts.metadataVersion
  }

  const stuck = await filterAsync(differing, isStuck)
  const currentZnode = await context.stat(metadata.path)
  if (typeof currentZnode === 'string' || currentZnode.stat.version !== version) return
  const reported = stuck.length > 0 ? stuck : differing
  const list = abbreviateList(reported.map(({ replica, metadataVersion }) => `${replica.name} has ${metadataVersion}`))
  const effect = stuck.length > 0 ? 'rejects ALTER' : 'may still be applying an ALTER'
  const message = `table ${path} ${effect}: its metadata has version ${version}, but replica ${list}`
  const details = { path, evidence: { version, replica: reported[0]!.replica.name } }
  context.report.add('clickhouse.metadata-version', stuck.length > 0 ? 'warning' : 'info', message, details)
}

async function noteLostParts({ path }: TreeNode, counter: TreeNode, { values, report }: Context): Promise<void> {
  const parts = parseValue(report, counter.path, await values.one(counter.path), POINTER)
  if (parts) {
    const message = `table ${path} has lost ${plural(parts, 'part')} for good since it was created`
    report.add('clickhouse.parts-lost', 'info', message, { path, evidence: { parts } })
  }
}

type Table = TableFacts['table']
type AddFinding = Report['add']

export function checkTable(facts: TableFacts, report: Report): void {
  const { table, drop, isCleanupOverdue } = facts
  const { path, missing } = table
  const add: AddFinding = (code, severity, message, details) =>
    report.add(code, severity, message, { path, ...details })
  if (drop === 'running') return
  if (drop === 'abandoned' || table.totalReplicas === 0) {
    add('clickhouse.no-replicas', 'warning', `table ${path} has no replicas: its znodes are left from a drop`)
    return
  }
  if (missing.length > 0) {
    const evidence = { missing: missing.join(', ') }
    add('clickhouse.table-incomplete', 'error', `table ${path} lacks the znodes ${evidence.missing}`, { evidence })
  }
  checkReplicas(facts, add)
  if (isCleanupOverdue) {
    const message = `the log of table ${path} has ${entriesText(table.logEntries!)} and is not being cleaned up`
    add('clickhouse.log-growth', 'warning', message, { evidence: { entries: table.logEntries } })
  }
  checkCounters(table, add)
  checkMutations(facts, add)
}

function checkReplicas(facts: TableFacts, add: AddFinding): void {
  const { table, replicas } = facts
  const isReadOnly = replicas.length > 0 && table.replicas.every(({ active, lost }) => active === false || lost)
  if (isReadOnly) reportReadOnly(facts, add)

  for (const replicaFacts of replicas) {
    const { replica } = replicaFacts
    if (replica.missing.length > 0) reportHalfDropped(table, replica, add)
    else if (replica.active === true && !replica.lost) checkBacklog(table, replicaFacts, add)
    else if (!isReadOnly || replicas.length > 1) checkInactive(table, replicaFacts, add)
  }
}

function dropStatement({ path }: Table, { name }: Replica): string {
  return sql`SYSTEM DROP REPLICA ${name} FROM ZKPATH ${path}`
}

function leftoverAdvice(table: Table, replica: Replica): string {
  return `Only if the server or its data is gone for good (CREATE TABLE then fails with REPLICA_ALREADY_EXISTS), run: ${dropStatement(table, replica)}`
}

function label({ name, address }: Replica): string {
  return address === null ? name : `${name} (${address})`
}

function reportReadOnly({ table, replicas }: TableFacts, add: AddFinding): void {
  const { path } = table
  const [{ replica, neverActive }] = replicas as [ReplicaFacts]
  const evidence = { replicas: replicas.length, active: table.activeReplicas }
  // A lost replica recovers only from one that is not lost, so a restart alone does not help.
  const recovery = table.replicas.every(({ lost }) => lost)
    ? `Find the replica with the most complete data in system.parts, because the others will copy it and lose what it lacks. For that replica only, run "${shell`zkops znode set ${`${path}/replicas/`}`}NAME/is_lost 0". Restart its server, and then those of the other replicas.`
    : undefined
  if (replicas.length > 1) {
    const state = recovery === undefined ? 'inactive or lost' : 'lost'
    const message = `table ${path} is read-only or down: all replicas are ${state}: ${abbreviateList(table.replicas.map(label))}`
    add('clickhouse.read-only', 'error', message, { evidence, remedy: recovery })
    return
  }

  const inactiveState = neverActive ? 'has never been active' : 'is inactive'
  const state = replica.lost ? 'is lost' : inactiveState
  const message = `table ${path} is read-only or down: its only replica ${label(replica)} ${state}`
  const remedy =
    recovery ??
    `Start the server. If it runs, check its log, and attach the table or run SYSTEM RESTART REPLICA. ${leftoverAdvice(table, replica)}`
  add('clickhouse.read-only', 'error', message, { evidence: { ...evidence, replica: replica.name }, remedy })
}

function reportHalfDropped(table: Table, replica: Replica, add: AddFinding): void {
  const { name, missing, active } = replica
  const blocks = missing.includes('host') || missing.includes('log_pointer')
  const effect = blocks ? `, which stops the cleanup of the log (${entriesText(table.logEntries ?? 0)})` : ''
  const message = `replica ${name} of table ${table.path} is half-dropped: it lacks ${missing.join(', ')}${effect}`
  const remedy = active
    ? 'Its server still uses it. Find out who deleted the znodes with "zkops log history" before you restart that server.'
    : `Only if the replica was meant to be dropped, finish that with: ${dropStatement(table, replica)}`
  const evidence = { replica: name, missing: missing.join(', ') }
  add('clickhouse.replica-incomplete', 'warning', message, { evidence, remedy })
}

function lagText({ logHeldBy, logEntries }: Table, { name, lag }: Replica): string {
  const holds = logHeldBy === name ? `, and holds back the cleanup of the log (${entriesText(logEntries!)})` : ''
  return `${entriesText(lag!)} behind${holds}`
}

function checkInactive(table: Table, { replica, neverActive }: ReplicaFacts, add: AddFinding): void {
  const { name, active, lost, lag, queueSize } = replica
  if (active === null && !lost) return
  const subject = `replica ${label(replica)} of table ${table.path}`
  const evidence = { replica: name, lag, queueSize }
  if (lost && table.replicas.every((other) => other.lost)) return
  if (lost && active) {
    const remedy = 'Wait until it has copied the state of another replica. If that does not end, check its server log.'
    add('clickhouse.replica-lost', 'warning', `${subject} is lost and is recovering`, { evidence, remedy })
    return
  }

  const details: string[] = []
  if (neverActive) details.push('has never been active')
  if ((lag ?? 0) > 0) details.push(`is ${lagText(table, replica)}`)
  const state = lost ? 'is inactive and marked as lost' : 'is inactive (down or read-only)'
  const message = `${subject} ${state}${details.length === 0 ? '' : `: it ${details.join(' and ')}`}`
  const remedy = `Start its server. If it runs, attach the table or run SYSTEM RESTART REPLICA there. ${leftoverAdvice(table, replica)}`
  add(lost ? 'clickhouse.replica-lost' : 'clickhouse.replica-inactive', 'warning', message, { evidence, remedy })
}

function checkBacklog(table: Table, { replica, entries }: ReplicaFacts, add: AddFinding): void {
  const { name, lag, lagMs, queueSize, queueAgeMs } = replica
  if ((lag ?? 0) > MAX_LAG || (lagMs ?? 0) > MAX_DELAY_MS) {
    const message = `replica ${name} of table ${table.path} is ${lagText(table, replica)}`
    add('clickhouse.replica-lag', 'warning', message, { evidence: { replica: name, lag, lagMs } })
  }
  const overdue = entries.find(({ operation, ageMs }) => ageMs > (operation === null ? MAX_DELAY_MS : MAX_MERGE_MS))
  if ((queueSize ?? 0) <= MAX_QUEUE_SIZE && overdue === undefined) return
  const ageMs = overdue?.ageMs ?? queueAgeMs
  const wait = ageMs === null ? '' : `; ${overdue?.name ?? 'the oldest'} has waited for ${spanText(ageMs)}`
  const message = `replica ${name} of table ${table.path} has ${entriesText(queueSize!)} in its queue${wait}`
  add('clickhouse.queue-backlog', 'warning', message, { evidence: { replica: name, queueSize, queueAgeMs } })
}

function checkCounters({ path, countersBehind }: Table, add: AddFinding): void {
  const [first] = countersBehind
  if (first === undefined) return
  const { znode, next, highest } = first
  const effect = znode.startsWith('block_numbers/')
    ? `its parts use block ${highest}: new inserts can be acknowledged and discarded`
    : `entry ${highest} is in use: replicas skip new entries`
  const others = countersBehind.slice(1).map((counter) => counter.znode)
  const more = others.length === 0 ? '' : `; also behind: ${abbreviateList(others)}`
  const message = `the counter ${znode} of table ${path} is at ${next}, but ${effect}${more}`
  add('clickhouse.counter-behind', 'error', message, { evidence: { ...first, counters: countersBehind.length } })
}

function checkMutations({ table, replicas, logTail }: TableFacts, add: AddFinding): void {
  const { path, unfinishedMutations, mutationAgeMs: ageMs } = table
  const [oldest] = unfinishedMutations
  if (oldest === undefined) return
  const later = unfinishedMutations.length - 1
  const age = ageMs === null ? '' : ` after ${spanText(ageMs)}`
  const more = later === 0 ? '' : ` (and ${plural(later, 'later one')})`
  const message = `mutation ${oldest.id} of table ${path} is unfinished on ${abbreviateList(oldest.replicas)}${age}${more}`
  const evidence = { mutation: oldest.id, unfinished: later + 1, ageMs }
  // An inactive replica has its own finding. If a queue is too long, only its oldest entries were read.
  const isStalled = ({ replica, entries }: ReplicaFacts): boolean =>
    replica.active === true &&
    oldest.replicas.includes(replica.name) &&
    ![...entries, ...logTail].some((entry) => entry.operation === 'mutate' && entry.ageMs <= MUTATION_STALL_MS)
  if ((ageMs ?? 0) > MUTATION_STALL_MS && replicas.some(isStalled)) {
    add('clickhouse.mutation-stalled', 'warning', `${message}, with no recent progress`, { evidence })
  } else {
    add('clickhouse.mutation-unfinished', 'info', message, { evidence })
  }
}
