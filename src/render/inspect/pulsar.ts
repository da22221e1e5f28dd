import { type BookKeeperCluster, summarizeBookKeeper } from '../../apps/pulsar/bookkeeper.ts'
import type { Bundle } from '../../apps/pulsar/brokers.ts'
import type { PulsarCluster, PulsarEntry } from '../../apps/pulsar/cluster.ts'
import type { AffectedLedger } from '../../apps/pulsar/ledgers.ts'
import type { Topic } from '../../apps/pulsar/topics.ts'
import { groupBy } from '../../support/group.ts'
import { plural } from '../../support/plural.ts'
import { countText, sizeText } from '../common/amounts.ts'
import {
  ageText,
  type Block,
  blockView,
  firstRows,
  joined,
  listRow,
  type Rows,
  sinceText,
  type View,
} from './common.ts'

export const PULSAR_VIEW: View<PulsarEntry> = blockView('Pulsar or BookKeeper clusters', (entry) =>
  entry.kind === 'pulsar' ? pulsarBlock(entry) : bookKeeperBlock(entry),
)

function pulsarBlock(cluster: PulsarCluster): Block {
  const { store, brokers, leader, leaderSince, bundles, topics, namespaces, loadManager } = cluster
  const configuration = [
    ...listRow('clusters', cluster.configuredClusters ?? []),
    ...(namespaces === null ? [] : [['namespaces', countText(namespaces)]]),
  ]
  if (store === 'configuration') return { title: 'Pulsar configuration store', rows: configuration }
  const missing = cluster.missingLedgers ?? []
  return {
    title: joined(
      'Pulsar',
      brokers ? plural(brokers.length, 'broker') : 'brokers unknown',
      loadManager && `${loadManager} load manager`,
    ),
    rows: [
      ...listRow('missing ledgers', missing, ({ topic, ledgers }) => `${topic} (${countText(ledgers.length)})`),
      ['leader', (leader ?? (leaderSince === null && brokers !== null ? 'none' : 'unknown')) + sinceText(leaderSince)],
      ...firstRows(brokers ?? [], ({ id, serviceUrl, version, bundles: owned, ageMs }) => [
        'broker',
        joined(id, serviceUrl, version, owned !== null && plural(owned, 'bundle'), ageText(ageMs)),
      ]),
      ...(bundles === null ? [['bundles', 'not checked']] : bundleRows(bundles)),
      ...(topics === null ? [['topics', 'unknown']] : topicRows(topics)),
      ['BookKeeper', cluster.bookkeeper ?? 'not checked'],
      ...configuration,
    ],
  }
}

const MAX_BUNDLES = 10

function bundleRows(bundles: readonly Bundle[]): Rows {
  const total = `${countText(bundles.length)} with an owner`
  if (bundles.length > MAX_BUNDLES) return [['bundles', `${total} (see --json)`]]
  return [['bundles', total], ...bundles.map(({ name, owner }) => ['', `${name} on ${owner ?? 'an unknown broker'}`])]
}

const MAX_LARGEST = 3

function topicRows(topics: readonly Topic[]): Rows {
  const ledgers = (topic: Topic): number => topic.ledgers?.length ?? 0
  const sum = (count: (topic: Topic) => number): number => topics.reduce((all, topic) => all + count(topic), 0)
  const unread = sum((topic) => (topic.ledgers === null ? 1 : 0))
  const cursors = sum((topic) => topic.cursors.length)
  const total = `${countText(topics.length)} with ${plural(sum(ledgers), 'ledger')} and ${plural(cursors, 'cursor')}`
  const largest = topics.filter((topic) => ledgers(topic) > 1).sort((a, b) => ledgers(b) - ledgers(a))
  return [
    ['topics', joined(total, unread > 0 && `${countText(unread)} not checked`)],
    ...largest.slice(0, MAX_LARGEST).map((topic, i) => {
      const [slowest] = topic.cursors.toSorted((a, b) => (b.heldLedgers ?? 0) - (a.heldLedgers ?? 0))
      const holder =
        (slowest?.heldLedgers ?? 0) > 1 && `cursor ${slowest!.name} holds up to ${countText(slowest!.heldLedgers!)}`
      return [
        i === 0 ? 'most ledgers' : '',
        joined(`${topic.name}: ${countText(ledgers(topic))}`, sizeText(topic.bytes ?? 0), holder),
      ]
    }),
  ]
}

/** Groups the ledgers by topic, because one topic can have thousands. */
function ledgerRow(label: string, ledgers: readonly AffectedLedger[]): Rows {
  const byTopic = [...groupBy(ledgers, ({ id, topic }) => topic ?? `ledger ${id}`)]
  return listRow(label, byTopic, ([name, group]) =>
    group[0]!.topic === null ? name : `${name} (${plural(group.length, 'ledger')})`,
  )
}

const RECOVERY_LABELS: Readonly<Record<string, string>> = { stopped: 'no auditor', unused: 'has never run' }

function bookKeeperBlock(cluster: BookKeeperCluster): Block {
  const { bookies, ledgers, auditor, nextLedgerId, layout } = cluster
  const byState = groupBy(bookies, ({ state }) => state)
  const marked = cluster.underReplicated ?? []
  const ids = new Set(marked.map(({ id }) => id))
  const oldestMs = marked.reduce((oldest, { ageMs }) => Math.max(oldest, ageMs ?? 0), 0)
  const states =
    ledgers &&
    `${countText(ledgers.closed)} closed, ${countText(ledgers.open)} open, ${countText(ledgers.inRecovery)} in recovery`
  return {
    title: `BookKeeper, ${summarizeBookKeeper(cluster)}`,
    rows: [
      ...ledgerRow('unavailable', cluster.unavailable),
      ...ledgerRow('under-replicated', [...marked, ...cluster.degraded.filter(({ id }) => !ids.has(id))]),
      ...(['down', 'read-only', 'unknown', 'writable'] as const).flatMap((state) =>
        listRow(state, byState.get(state) ?? [], ({ id }) => id),
      ),
      [
        'auto-recovery',
        joined(
          RECOVERY_LABELS[cluster.autoRecovery] ?? cluster.autoRecovery,
          auditor && `auditor ${auditor}`,
          marked.length > 0 && `${countText(marked.length)} marked (oldest: ${ageText(oldestMs)})`,
          marked.length > 0 && `${countText(marked.filter(({ locked }) => locked).length)} locked by a worker`,
        ),
      ],
      [
        'ledgers',
        joined(
          states ?? 'not checked',
          layout && `${layout} layout`,
          nextLedgerId !== null && `next id ${nextLedgerId}`,
        ),
      ],
    ],
  }
}
