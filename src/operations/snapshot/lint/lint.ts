/*
 * snapshot lint: finds problems in the tree of an intact snapshot. It takes one pass in constant memory, and a second
 * one if there are quotas. If logs are replayed, the tree is in memory and findings have no file offsets.
 */

import { fuzzySpan } from '../../../datadir/read/examine-snapshot.ts'
import { requireIntact } from '../../../datadir/read/intact-snapshot.ts'
import { type ReadableSnapshot, type ReadSnapshotOptions, readSnapshot } from '../../../datadir/read/read-snapshot.ts'
import { usableSnapshot } from '../../../datadir/read/usable-snapshot.ts'
import { SessionSizes, sessionFinding } from '../../../datadir/startup/session-sizes.ts'
import { NodeChecks } from '../../../formats/snapshot/node-checks.ts'
import { payloadLimit } from '../../../formats/txnlog/scan.ts'
import { openInput, type TreeLocation } from '../../../input/open.ts'
import { spoolStdin } from '../../../io/stdin-copy.ts'
import { bySeverity, type Finding } from '../../../support/finding.ts'
import type { Count } from '../../../support/json-types.ts'
import { noProgress } from '../../../support/progress.ts'
import { quoted } from '../../../support/shell-words.ts'
import { FindingCollector, type Omitted } from './collector.ts'
import { NodeLint } from './node-lint.ts'
import { Quotas } from './quotas.ts'
import { readableSecrets } from './readable-secrets.ts'

/** The path is a file, `-` or a directory. For a directory, the latest tree is used. */
export interface LintSnapshotOptions extends ReadSnapshotOptions, TreeLocation {}

export interface LintSnapshotResult {
  readonly file: string
  /** @description The logs replayed after the snapshot. */
  readonly logs: readonly string[]
  /** The zxid in the snapshot's name, or the zxid of the last replayed transaction. */
  readonly zxid: bigint | null
  readonly nodes: Count
  /** @description Number of quotas that were compared with the usage of their subtrees. */
  readonly quotas: Count
  /** @description Errors first; at most 100 for each code. */
  readonly findings: readonly Finding[]
  /** The counts beyond the 100 findings listed per code. */
  readonly omitted: readonly Omitted[]
}

/** Throws `input.damaged-snapshot` for a damaged snapshot, and `input.*` for a missing or unreadable one. */
export async function lintSnapshot(request: LintSnapshotOptions): Promise<LintSnapshotResult> {
  await spoolStdin([request.location ?? ''], request.signal)
  const input = await openInput(request, 'tree')
  const options = { ...request, juteMaxbuffer: input.juteMaxbuffer }
  const { snapshot, logs, findings: inputFindings } = await usableSnapshot(input)
  const { file, nameZxid } = snapshot
  const collector = new FindingCollector()
  const { nodes, quotas, referenceFindings } = await checkNodes(snapshot, collector, options)
  await checkQuotas(quotas, snapshot, collector, options)

  const treeFindings = [
    ...referenceFindings,
    ...collector.findings().map((finding) => withRemedy(finding, options.member ? input : options)),
  ]
  const isReplayed = snapshot.open !== undefined
  const findings = [...inputFindings, ...(isReplayed ? treeFindings.map(withoutOffset) : treeFindings)]
  return {
    file,
    logs,
    zxid: nameZxid,
    nodes,
    quotas: quotas.byPath.size,
    findings: findings.sort(bySeverity),
    omitted: collector.omitted(),
  }
}

interface CheckedNodes {
  readonly nodes: number
  readonly quotas: Quotas
  /** The findings about the ACLs and sessions that znodes refer to. */
  readonly referenceFindings: readonly Finding[]
}

/** The first pass: reports the problems of znodes and sessions to `collector`, and finds the quotas. */
async function checkNodes(
  snapshot: ReadableSnapshot,
  collector: FindingCollector,
  options: ReadSnapshotOptions,
): Promise<CheckedNodes> {
  const { file, nameZxid } = snapshot
  const lint = new NodeLint(collector, file, options.juteMaxbuffer)
  const findSecrets = readableSecrets(collector, file)
  const checks = new NodeChecks()
  const quotas = new Quotas()
  const limit = payloadLimit(options.juteMaxbuffer)
  const sessions = new SessionSizes(limit)
  let nodes = 0
  let isFuzzy = false
  for await (const part of readSnapshot(snapshot, options)) {
    if (part.kind === 'sessions') {
      checks.setSessions(part.sessions)
      for (let i = 0; i < part.sessions.count; i++) sessions.register(part.sessions.id(i))
    } else if (part.kind === 'nodes') {
      checks.batch(part)
      lint.batch(part)
      findSecrets(part)
      sessions.batch(part)
      quotas.find(part)
    } else if (part.kind === 'end') {
      requireIntact(part, file)
      nodes = part.end.nodes
      isFuzzy = fuzzySpan(part, nameZxid) !== null
    }
  }
  lint.finish()
  for (const session of sessions.large()) {
    collector.add('tree.session-near-limit', () => ({ ...sessionFinding(session, limit), file }))
  }

  // Misplaced znodes are already reported as tree.unordered.
  const referenceFindings = checks.findings(file, [], isFuzzy)
  return { nodes, quotas, referenceFindings }
}

/** Reads the snapshot again to count the usage of its quotas, if it has any. */
async function checkQuotas(
  quotas: Quotas,
  snapshot: ReadableSnapshot,
  collector: FindingCollector,
  options: ReadSnapshotOptions,
): Promise<void> {
  if (quotas.byPath.size === 0) return
  for await (const part of readSnapshot(snapshot, { ...options, progress: noProgress })) {
    if (part.kind === 'nodes') quotas.use(part)
  }
  quotas.report(collector, snapshot.file)
}

function withoutOffset({ offset: _, ...finding }: Finding): Finding {
  return finding
}

/** Adds the commands that empty a parent with too many children. Other findings are returned unchanged. */
function withRemedy(finding: Finding, { location, config, logDir }: TreeLocation): Finding {
  const { code, path, remedy } = finding
  if (code !== 'tree.children-near-limit' || path == null || path === '/') return finding

  const words: string[] = []
  if (location !== undefined) words.push(quoted(location))
  if (config !== undefined) words.push('--config', quoted(config))
  if (logDir !== undefined) words.push('--log-dir', quoted(logDir))
  const source = words.join(' ')
  const liveCommand = `zkops znode rm ${quoted(path)} --recursive --keep-root`
  const offlineCommand = `zkops snapshot build ${source} --empty ${quoted(path)} --output emptied`
  const fallback = location === '-' || source === '' ? '' : `, or if the servers cannot start: ${offlineCommand}`
  return { ...finding, remedy: `${remedy} To remove all of them: ${liveCommand}${fallback}` }
}
