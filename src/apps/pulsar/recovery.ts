/*
 * Auto-recovery, below `underreplication`.    BookKeeper: ZkLedgerUnderreplicationManager, ZkLedgerAuditorManager
 *
 *   ledgers/…/urL<id>      a ledger that the auditor has marked
 *   locks/urL<id>          a replication worker is copying it
 *   auditorelection/V_<n>  the lowest vote is the auditor; Pulsar's metadata driver uses `leader` instead
 *   disable                auto-recovery is switched off
 */

import { parseJson } from '../../formats/payload/json.ts'
import { parseTextMessage, stringField } from '../../formats/payload/protobuf-text.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { plural } from '../../support/plural.ts'
import { type Age, ageOf, type Context, parseValue, readIfPresent } from '../application.ts'
import { type Format, stringOrNull } from '../format.ts'
import type { TreeNode } from '../node.ts'
import type { Report } from '../report.ts'
import { compareIds, ledgerId } from './ledger-index.ts'
import { type AffectedLedger, ledgerNames } from './ledgers.ts'

export interface UnderReplicatedLedger extends AffectedLedger, Age {
  /** @description Whether a replication worker holds its lock. */
  readonly locked: boolean
}

export interface Recovery {
  /** @description `stopped`: there is no auditor, but there has been one. `unused`: there has never been one. */
  readonly autoRecovery: 'running' | 'disabled' | 'stopped' | 'unused' | 'unknown'
  readonly auditor: string | null
  /** @description The ledgers that the auditor has marked. Null if they are unreadable. */
  readonly underReplicated: readonly UnderReplicatedLedger[] | null
}

export const VOTE = /^V_\d{10}$/

const DOUBLE_QUOTE = 0x22

/** The value is either a JSON string or a vote in the text format of Protocol Buffers. */
export const AUDITOR: Format<string> = {
  name: 'the id of the auditor',
  parse(bytes) {
    if (bytes[0] === DOUBLE_QUOTE) return stringOrNull(parseJson(textOf(bytes))?.value)
    const vote = parseTextMessage(bytes)
    if (vote === null) return null
    return stringField(vote, 'bookieId')[0] ?? null
  },
}

const MISSING_REPLICAS: Format<readonly string[]> = {
  name: 'the missing replicas of a ledger',
  parse(bytes) {
    const mark = parseTextMessage(bytes)
    return mark === null ? null : stringField(mark, 'replica')
  },
}

/** The marks by ledger id; null if a directory is unreadable. */
export function marksIn(root: TreeNode): ReadonlyMap<ExactInteger, TreeNode> | null {
  const marks = new Map<ExactInteger, TreeNode>()
  /** Collects the marks in a subtree. Returns false if a directory is unreadable. */
  const collectMarks = (node: TreeNode): boolean => {
    if (!/^urL\d+$/.test(node.name)) return !node.unreadable && [...node.children()].every(collectMarks)
    marks.set(ledgerId(node.name.slice('urL'.length)), node)
    return true
  }
  const directory = root.child('underreplication')
  if (directory?.unreadable) return null
  const isComplete = (directory?.childrenNamed(['ledgers']) ?? []).every(collectMarks)
  return isComplete ? marks : null
}

/** Reads the auditor and the marked ledgers. Each `topic` is left null, because ledger metadata is read separately. */
export async function readRecovery(
  root: TreeNode,
  marks: ReturnType<typeof marksIn>,
  context: Context,
): Promise<Recovery> {
  const directory = root.child('underreplication')
  const election = directory?.child('auditorelection')
  const auditorNode = directory?.child('leader') ?? election?.sortedChildren().find(({ name }) => VOTE.test(name))
  const [auditor, underReplicated] = await Promise.all([
    readIfPresent(context, auditorNode, AUDITOR),
    marks === null ? null : readMarks(marks, directory?.child('locks'), context),
  ])
  return { autoRecovery: inferAutoRecoveryState(directory, auditorNode), auditor: auditor ?? null, underReplicated }
}

function inferAutoRecoveryState(
  directory: TreeNode | undefined,
  auditorNode: TreeNode | undefined,
): Recovery['autoRecovery'] {
  const election = directory?.child('auditorelection')
  if (directory?.has('disable')) return 'disabled'
  if (auditorNode !== undefined) return 'running'
  if (directory?.unreadable || election?.unreadable) return 'unknown'
  // The first auditor creates lostBookieRecoveryDelay, so that znode also shows that there has been an auditor.
  return election !== undefined || directory?.has('lostBookieRecoveryDelay') ? 'stopped' : 'unused'
}

async function readMarks(
  marks: ReadonlyMap<ExactInteger, TreeNode>,
  locks: TreeNode | undefined,
  context: Context,
): Promise<readonly UnderReplicatedLedger[]> {
  const sortedMarks = [...marks].sort(([a], [b]) => compareIds(a, b))
  const values = await context.values.all(sortedMarks.map(([, { path }]) => path))
  return sortedMarks.flatMap(([id, node], i) => {
    const bookies = parseValue(context.report, node.path, values[i]!, MISSING_REPLICAS)
    const locked = locks?.has(node.name) ?? false
    // A mark that has since been deleted is left out. One that cannot be read (null) is listed without bookies.
    return bookies === undefined ? [] : [{ id, topic: null, bookies: bookies ?? [], ...ageOf(node, context), locked }]
  })
}

/** `degraded` are the ledgers with a copy on a bookie that is down, which the auditor may not have marked. */
export function checkRecovery(
  path: string,
  recovery: Recovery,
  degraded: readonly AffectedLedger[],
  { report }: Context,
): void {
  const { autoRecovery, underReplicated } = recovery
  const markedIds = new Set(underReplicated?.map(({ id }) => id))
  const affectedLedgers = [...(underReplicated ?? []), ...degraded.filter(({ id }) => !markedIds.has(id))]
  if (affectedLedgers.length > 0) {
    const hasUnmarked = underReplicated !== null && affectedLedgers.length > markedIds.size
    const markedText = hasUnmarked ? ` (${markedIds.size} marked by the auditor)` : ''
    const message = `BookKeeper at ${path} has ${plural(affectedLedgers.length, 'under-replicated ledger')}${markedText}: ${ledgerNames(affectedLedgers)}`
    report.add('bookkeeper.under-replicated', 'warning', message, {
      path,
      evidence: { count: affectedLedgers.length, marked: markedIds.size },
    })
  }
  checkAuditor(path, autoRecovery, affectedLedgers.length, report)
}

function checkAuditor(
  path: string,
  autoRecovery: Recovery['autoRecovery'],
  affectedCount: number,
  report: Report,
): void {
  if (autoRecovery === 'disabled') {
    report.add('bookkeeper.auto-recovery-disabled', 'warning', `auto-recovery of BookKeeper at ${path} is disabled`, {
      path,
    })
  } else if (autoRecovery === 'stopped' || autoRecovery === 'unused') {
    const severity = autoRecovery === 'stopped' || affectedCount > 0 ? 'warning' : 'info'
    const reason = autoRecovery === 'stopped' ? 'auto-recovery has stopped' : 'auto-recovery has never run'
    report.add('bookkeeper.no-auditor', severity, `BookKeeper at ${path} has no auditor: ${reason}`, { path })
  }
}
