/* Checks whether a table rejects quorum inserts or ALTER statements, and whether it has lost parts. */

import { spanText } from '../../support/duration.ts'
import { plural } from '../../support/plural.ts'
import { filterAsync } from '../../support/pool.ts'
import { isAbsent } from '../../znodes/source.ts'
import { ageOf, type Context, parseValue, readParsed } from '../application.ts'
import { childPicker, type TreeNode } from '../node.ts'
import { shell } from '../quoting.ts'
import { abbreviateList } from '../report.ts'
import { hasBacklog } from './backlog.ts'
import { POINTER, QUORUM_PART, VERSION } from './formats.ts'
import type { TableLayout } from './layout.ts'
import { QUORUM_TIMEOUT_MS } from './limits.ts'
import type { ReplicaFacts } from './replica.ts'

const pickQuorumStatus = childPicker(['status'])

/**
 * Starts the checks that apply to the table. For nearly every table none applies, and the result is then undefined
 * instead of a promise, so that the caller need not wait.
 */
export function checkRejections(
  table: TableLayout,
  replicas: readonly ReplicaFacts[],
  context: Context,
): Promise<unknown> | undefined {
  const { quorum, metadata, lost_part_count: lostParts } = table.nodes
  const quorumStatus = quorum === undefined ? undefined : pickQuorumStatus(quorum).status
  const version = metadata?.znode?.stat.version
  const differingReplicas = replicas.filter(
    ({ replica, metadataVersion }) =>
      version !== undefined && metadataVersion !== null && metadataVersion !== version && replica.lost === false,
  )
  const checks: Promise<void>[] = []
  if (quorumStatus !== undefined) checks.push(checkQuorum(table.root, quorumStatus, replicas, context))
  if (differingReplicas.length > 0) checks.push(checkVersions(table.root, metadata!, differingReplicas, context))
  if (lostParts !== undefined && lostParts.dataBytes > 0) checks.push(noteLostParts(table.root, lostParts, context))
  return checks.length === 0 ? undefined : Promise.all(checks)
}

async function checkQuorum(
  { path }: TreeNode,
  quorumStatus: TreeNode,
  replicas: readonly ReplicaFacts[],
  context: Context,
): Promise<void> {
  const part = await readParsed(context, quorumStatus.path, QUORUM_PART)
  // On a live server, a later insert may have replaced the znode after the parts were listed. The check is skipped
  // then, which a different czxid reveals.
  const currentZnode = await context.stat(quorumStatus.path)
  if (!part || isAbsent(currentZnode) || currentZnode.stat.czxid !== quorumStatus.znode?.stat.czxid) return

  const { ageMs } = ageOf(quorumStatus, context)
  const arePartsKnown = replicas.every(({ replica }) => replica.parts !== null)
  const holders = replicas.filter(({ parts }) => parts?.has(part)).map(({ replica }) => replica.name)
  const details = { path, evidence: { part, ageMs, replicas: holders.length } }
  if (arePartsKnown && holders.length === 0) {
    const message = `table ${path} rejects quorum inserts: it waits for a quorum for part ${part}, which no replica has`
    const remedy = `Check that the part was dropped on purpose, and that system.parts has it on no server. Only then run "${shell`zkops znode rm ${quorumStatus.path}`}".`
    context.report.add('clickhouse.quorum-pending', 'warning', message, { ...details, remedy })
    return
  }

  const isOverdue = (ageMs ?? 0) > QUORUM_TIMEOUT_MS
  const ageText = ageMs === null ? '' : ` after ${spanText(ageMs)}`
  const message = `table ${path} rejects further quorum inserts until part ${part} has its quorum, which it lacks${ageText}`
  context.report.add('clickhouse.quorum-pending', isOverdue ? 'warning' : 'info', message, details)
}

/**
 * Reports replicas whose metadata version differs from the table's. A replica with a newer version is always stuck. One
 * with an older version is stuck only if it has no backlog that could contain the ALTER.
 */
async function checkVersions(
  { path }: TreeNode,
  metadata: TreeNode,
  differingReplicas: readonly ReplicaFacts[],
  context: Context,
): Promise<void> {
  const { version } = metadata.znode!.stat
  const isStuck = async (facts: ReplicaFacts): Promise<boolean> => {
    if (facts.metadataVersion! > version) return true
    if (hasBacklog(facts) || facts.replica.lag === null || facts.queue === undefined) return false
    // On a live server, the replica may have queued or applied the ALTER meanwhile, so both znodes are read again.
    const queue = await context.stat(facts.queue.path)
    const replicaVersion = await readParsed(context, facts.queue.parent!.below('metadata_version'), VERSION)
    return !isAbsent(queue) && queue.children === 0 && replicaVersion === facts.metadataVersion
  }

  const stuckReplicas = await filterAsync(differingReplicas, isStuck)
  const currentZnode = await context.stat(metadata.path)
  // If the table was dropped or altered during the reads, the comparison is out of date.
  if (isAbsent(currentZnode) || currentZnode.stat.version !== version) return
  const reportedReplicas = stuckReplicas.length > 0 ? stuckReplicas : differingReplicas
  const versionList = abbreviateList(
    reportedReplicas.map(({ replica, metadataVersion }) => `${replica.name} has ${metadataVersion}`),
  )
  const effect = stuckReplicas.length > 0 ? 'rejects ALTER' : 'may still be applying an ALTER'
  const message = `table ${path} ${effect}: its metadata has version ${version}, but replica ${versionList}`
  const details = { path, evidence: { version, replica: reportedReplicas[0]!.replica.name } }
  context.report.add('clickhouse.metadata-version', stuckReplicas.length > 0 ? 'warning' : 'info', message, details)
}

async function noteLostParts({ path }: TreeNode, counter: TreeNode, { values, report }: Context): Promise<void> {
  // The counter has the same decimal format as a log pointer.
  const lostPartCount = parseValue(report, counter.path, await values.one(counter.path), POINTER)
  if (lostPartCount) {
    const message = `table ${path} has lost ${plural(lostPartCount, 'part')} for good since it was created`
    report.add('clickhouse.parts-lost', 'info', message, { path, evidence: { parts: lostPartCount } })
  }
}
