/* Reads the metadata of all ledgers, and keeps only totals and the ledgers that have a problem. */

import { decodeLedger, type LedgerMetadata } from '../../formats/payload/bookkeeper.ts'
import { topicOfLedger } from '../../formats/payload/pulsar-topic.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import type { Count } from '../../support/json-types.ts'
import { type Context, parseValue } from '../application.ts'
import type { Format } from '../format.ts'
import { abbreviateList } from '../report.ts'
import { compareIds, type LedgerIndex } from './ledger-index.ts'
import { bookiesStoring, hasUnavailableEntry, nonEmptySegments } from './placement.ts'

const LEDGER: Format<LedgerMetadata> = { name: 'the metadata of a ledger', parse: decodeLedger }

export interface LedgerTotals {
  readonly total: Count
  readonly open: Count
  readonly inRecovery: Count
  readonly closed: Count
}

export interface AffectedLedger {
  readonly id: ExactInteger
  /** @description The Pulsar topic that owns the ledger. */
  readonly topic: string | null
  /** @description The bookies whose copies are missing. */
  readonly bookies: readonly string[]
}

export interface LedgerScan {
  readonly totals: LedgerTotals
  /** The number of ledgers that each bookie stores a part of. */
  readonly byBookie: ReadonlyMap<string, number>
  /** Ledgers with a copy on a bookie that is down. */
  readonly degraded: readonly AffectedLedger[]
  /** The degraded ledgers with entries that have no other copy. */
  readonly unavailable: readonly AffectedLedger[]
  /** The topic of each ledger that the caller requested. */
  readonly topics: ReadonlyMap<ExactInteger, string | null>
  /** The ensemble size of the ledger with the highest id. */
  readonly ensembleSize: number | null
  readonly hasTopics: boolean
}

export async function scanLedgers(
  { ids, paths }: LedgerIndex,
  isDown: (bookie: string) => boolean,
  requestedIds: ReadonlySet<ExactInteger>,
  { values, report }: Context,
): Promise<LedgerScan> {
  const totals = { total: ids.length, open: 0, inRecovery: 0, closed: 0 }
  const byBookie = new Map<string, number>()
  const topics = new Map<ExactInteger, string | null>()
  const degraded: AffectedLedger[] = []
  const unavailable: AffectedLedger[] = []
  let newestLedger: { readonly id: ExactInteger; readonly ensembleSize: number } | undefined
  let hasTopics = false

  const recordCopies = (id: ExactInteger, ledger: LedgerMetadata): void => {
    const segments = nonEmptySegments(ledger)
    const bookies = [...new Set(segments.flatMap((segment) => bookiesStoring(segment, ledger.quorumSize)))]
    for (const bookie of bookies) byBookie.set(bookie, (byBookie.get(bookie) ?? 0) + 1)
    if (!bookies.some(isDown)) return
    const affectedLedger = { id, topic: topicOfLedger(ledger), bookies: bookies.filter(isDown) }
    degraded.push(affectedLedger)
    if (segments.some((segment) => hasUnavailableEntry(segment, ledger.quorumSize, isDown))) {
      unavailable.push(affectedLedger)
    }
  }

  await values.each(paths, (value, index) => {
    const ledger = parseValue(report, paths[index]!, value, LEDGER)
    // A ledger that was deleted after it was listed (undefined) is not counted. An unreadable one (null) still is.
    if (ledger === undefined) totals.total--
    if (!ledger) return
    const id = ids[index]!
    totals[totalsKeyFor(ledger)]++
    if (newestLedger === undefined || compareIds(id, newestLedger.id) > 0) {
      newestLedger = { id, ensembleSize: ledger.ensembleSize }
    }
    if (requestedIds.has(id)) topics.set(id, topicOfLedger(ledger))
    hasTopics ||= topicOfLedger(ledger) !== null
    recordCopies(id, ledger)
  })
  for (const list of [degraded, unavailable]) list.sort((a, b) => compareIds(a.id, b.id))
  return {
    totals,
    byBookie,
    degraded,
    unavailable,
    topics,
    ensembleSize: newestLedger?.ensembleSize ?? null,
    hasTopics,
  }
}

function totalsKeyFor({ state }: LedgerMetadata): keyof LedgerTotals {
  if (state === 'OPEN') return 'open'
  return state === 'CLOSED' ? 'closed' : 'inRecovery'
}

const MAX_NAMED = 3

/** Formats a list such as `ledger 7 of persistent://a/b/c, ledger 9 and 20 more`. */
export function ledgerNames(ledgers: readonly AffectedLedger[]): string {
  const names = ledgers.map(({ id, topic }) => `ledger ${id}${topic === null ? '' : ` of ${topic}`}`)
  return abbreviateList(names, MAX_NAMED)
}
