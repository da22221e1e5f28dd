/* A BookKeeper cluster: its bookies, its ledgers and their recovery. */

import type { ExactInteger } from '../../formats/payload/types.ts'
import { plural } from '../../support/plural.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { type Bookie, checkBookies, listBookies, registrationsIn } from './bookies.ts'
import { checkIdGenerator, readIdGenerator } from './id-generator.ts'
import { type Layout, type LedgerIndex, readLayout } from './ledger-index.ts'
import { type AffectedLedger, type LedgerTotals, ledgerNames, scanLedgers } from './ledgers.ts'
import { checkRecovery, marksIn, type Recovery, readRecovery } from './recovery.ts'

export interface BookKeeperCluster extends Recovery {
  readonly kind: 'bookkeeper'
  readonly path: string
  readonly layout: Layout | null
  readonly bookies: readonly Bookie[]
  /** @description Null if a directory of ledgers is unreadable, or if they are not kept in ZooKeeper. */
  readonly ledgers: LedgerTotals | null
  readonly nextLedgerId: ExactInteger | null
  /** @description The ledgers with a copy on a bookie that is down, whether or not the auditor has marked them. */
  readonly degraded: readonly AffectedLedger[]
  /** @description The ledgers with entries whose copies are all on bookies that are down. */
  readonly unavailable: readonly AffectedLedger[]
}

export interface Storage {
  readonly root: TreeNode
  /** Built on first use. */
  index(): LedgerIndex
  /** True if Pulsar's setup formatted it, but the topics were then written elsewhere. */
  isLeftover(): boolean
}

export async function readBookKeeper(storage: Storage, context: Context): Promise<BookKeeperCluster> {
  const { root } = storage
  const { path } = root
  const { report } = context
  const index = storage.index()
  const registrations = registrationsIn(root)
  const marks = marksIn(root)
  const [layout, scan, storedRecovery] = await Promise.all([
    readLayout(root, context),
    scanLedgers(index, (id) => registrations.stateOf(id) === 'down', new Set(marks?.keys()), context),
    readRecovery(root, marks, context),
  ])
  const generator = layout === null ? null : await readIdGenerator(root, layout, context)
  const bookies = listBookies(root, registrations, scan, context)
  const underReplicated =
    storedRecovery.underReplicated?.map((ledger) => ({ ...ledger, topic: scan.topics.get(ledger.id) ?? null })) ?? null
  const recovery = { ...storedRecovery, underReplicated }
  const { degraded, unavailable } = scan

  if (storage.isLeftover()) {
    report.add('bookkeeper.unused', 'info', `BookKeeper at ${path} is formatted, but has no bookies or ledgers`, {
      path,
    })
  } else {
    checkBookies(root, bookies, scan, context)
    checkRecovery(path, recovery, degraded, context)
  }
  if (!root.has('LAYOUT') && !root.has('INSTANCEID')) {
    report.add('bookkeeper.not-formatted', 'warning', `BookKeeper at ${path} lacks LAYOUT and INSTANCEID`, { path })
  }
  if (unavailable.length > 0) {
    const message = `BookKeeper at ${path} has ${plural(unavailable.length, 'ledger')} with entries on no running bookie: ${ledgerNames(unavailable)}`
    report.add('bookkeeper.ledgers-unavailable', 'error', message, { path, evidence: { count: unavailable.length } })
  }
  if (generator) checkIdGenerator(path, generator, index, scan.hasTopics, context)
  if (layout === 'other') {
    const message = `the ledgers of BookKeeper at ${path} were not checked: its layout does not keep them in ZooKeeper`
    report.notChecked(path, message, 'Run "bookkeeper shell listledgers".')
  }

  const ledgers = index.complete && layout !== 'other' ? scan.totals : null
  const nextLedgerId = generator?.next ?? null
  return { kind: 'bookkeeper', path, layout, bookies, ...recovery, ledgers, nextLedgerId, degraded, unavailable }
}

export function summarizeBookKeeper({ bookies, ledgers, underReplicated, degraded }: BookKeeperCluster): string {
  const writableCount = bookies.filter(({ state }) => state === 'writable').length
  const isKnown = bookies.every(({ state }) => state !== 'unknown')
  const affectedCount = new Set([...(underReplicated ?? []), ...degraded].map(({ id }) => id)).size
  const parts = [
    isKnown ? `${writableCount} of ${plural(bookies.length, 'bookie')} writable` : plural(bookies.length, 'bookie'),
  ]
  if (ledgers !== null) parts.push(plural(ledgers.total, 'ledger'))
  if (affectedCount > 0) parts.push(`${affectedCount} under-replicated`)
  return parts.join(', ')
}
