/* A BookKeeper cluster in the text of `inspect pulsar`. */

import { type BookKeeperCluster, summarizeBookKeeper } from '../../apps/pulsar/bookkeeper.ts'
import type { AffectedLedger } from '../../apps/pulsar/ledgers.ts'
import { plural } from '../../support/plural.ts'
import { countText } from '../common/amounts.ts'
import { ageText, type Block, listRow, type Rows } from './common.ts'

const BOOKIE_STATES = ['down', 'read-only', 'unknown', 'writable'] as const

const RECOVERY_LABELS: Readonly<Record<string, string>> = { stopped: 'no auditor', unused: 'has never run' }

export function bookKeeperBlock(cluster: BookKeeperCluster): Block {
  const markedLedgers = cluster.underReplicated ?? []
  const markedIds = new Set(markedLedgers.map(({ id }) => id))
  const unmarkedLedgers = cluster.degraded.filter(({ id }) => !markedIds.has(id))
  const bookieRows = BOOKIE_STATES.flatMap((state) => {
    const bookies = cluster.bookies.filter((bookie) => bookie.state === state)
    return listRow(state, bookies, ({ id }) => id)
  })
  return {
    title: `BookKeeper, ${summarizeBookKeeper(cluster)}`,
    rows: [
      ...ledgerRow('unavailable', cluster.unavailable),
      ...ledgerRow('under-replicated', [...markedLedgers, ...unmarkedLedgers]),
      ...bookieRows,
      ['auto-recovery', autoRecoveryText(cluster)],
      ['ledgers', ledgersText(cluster)],
    ],
  }
}

/** Groups the ledgers by topic, because one topic can have thousands. */
function ledgerRow(label: string, ledgers: readonly AffectedLedger[]): Rows {
  const byTopic = [...Map.groupBy(ledgers, ({ id, topic }) => topic ?? `ledger ${id}`)]
  return listRow(label, byTopic, ([name, group]) =>
    group[0]!.topic === null ? name : `${name} (${plural(group.length, 'ledger')})`,
  )
}

function autoRecoveryText({ autoRecovery, auditor, underReplicated }: BookKeeperCluster): string {
  const parts = [RECOVERY_LABELS[autoRecovery] ?? autoRecovery]
  if (auditor) parts.push(`auditor ${auditor}`)

  const markedLedgers = underReplicated ?? []
  if (markedLedgers.length > 0) {
    const oldestMs = markedLedgers.reduce((maxMs, { ageMs }) => Math.max(maxMs, ageMs ?? 0), 0)
    const lockedCount = markedLedgers.filter(({ locked }) => locked).length
    parts.push(`${countText(markedLedgers.length)} marked (oldest: ${ageText(oldestMs)})`)
    parts.push(`${countText(lockedCount)} locked by a worker`)
  }
  return parts.join(', ')
}

function ledgersText({ ledgers, layout, nextLedgerId }: BookKeeperCluster): string {
  const parts: string[] = []
  if (ledgers === null) {
    parts.push('not checked')
  } else {
    const { closed, open, inRecovery } = ledgers
    parts.push(`${countText(closed)} closed, ${countText(open)} open, ${countText(inRecovery)} in recovery`)
  }
  if (layout) parts.push(`${layout} layout`)
  if (nextLedgerId !== null) parts.push(`next id ${nextLedgerId}`)
  return parts.join(', ')
}
