/* The text view of a Pulsar cluster or configuration store. BookKeeper clusters are formatted in bookkeeper.ts. */

import type { Bundle } from '../../apps/pulsar/bundles.ts'
import type { PulsarCluster, PulsarEntry } from '../../apps/pulsar/cluster.ts'
import type { Topic } from '../../apps/pulsar/topics.ts'
import { plural } from '../../support/plural.ts'
import { countText, sizeText } from '../common/amounts.ts'
import { bookKeeperBlock } from './bookkeeper.ts'
import {
  ageText,
  type Block,
  blockView,
  firstRows,
  joined,
  listRow,
  optionalRow,
  type Rows,
  sinceText,
  type View,
} from './common.ts'

export const PULSAR_VIEW: View<PulsarEntry> = blockView('Pulsar or BookKeeper clusters', (entry) =>
  entry.kind === 'pulsar' ? pulsarBlock(entry) : bookKeeperBlock(entry),
)

function pulsarBlock(cluster: PulsarCluster): Block {
  const { store, brokers, leader, leaderSince, bundles, topics, namespaces, loadManager } = cluster
  const configurationRows = [
    ...listRow('clusters', cluster.configuredClusters ?? []),
    ...optionalRow('namespaces', namespaces, countText),
  ]
  if (store === 'configuration') return { title: 'Pulsar configuration store', rows: configurationRows }

  // A start time shows that there is a leader, and `brokers` is null if the registrations are unreadable. In both
  // cases, a leader without a name is reported as unknown rather than absent.
  const leaderPlaceholder = leaderSince === null && brokers !== null ? 'none' : 'unknown'
  const missingLedgers = cluster.missingLedgers ?? []
  return {
    title: joined(
      'Pulsar',
      brokers ? plural(brokers.length, 'broker') : 'brokers unknown',
      loadManager && `${loadManager} load manager`,
    ),
    rows: [
      ...listRow('missing ledgers', missingLedgers, ({ topic, ledgers }) => `${topic} (${countText(ledgers.length)})`),
      ['leader', (leader ?? leaderPlaceholder) + sinceText(leaderSince)],
      ...firstRows(brokers ?? [], ({ id, serviceUrl, version, bundles: bundleCount, ageMs }) => [
        'broker',
        joined(id, serviceUrl, version, bundleCount !== null && plural(bundleCount, 'bundle'), ageText(ageMs)),
      ]),
      ...bundleRows(bundles),
      ...topicRows(topics),
      ['BookKeeper', cluster.bookkeeper ?? 'not checked'],
      ...configurationRows,
    ],
  }
}

const MAX_BUNDLES = 10

function bundleRows(bundles: readonly Bundle[] | null): Rows {
  if (bundles === null) return [['bundles', 'not checked']]
  const total = `${countText(bundles.length)} with an owner`
  if (bundles.length > MAX_BUNDLES) return [['bundles', `${total} (see --json)`]]
  return [['bundles', total], ...bundles.map(({ name, owner }) => ['', `${name} on ${owner ?? 'an unknown broker'}`])]
}

const MAX_LISTED_TOPICS = 3

/** The totals of all topics, then the topics with the most ledgers. `ledgers` is null if a topic was not read. */
function topicRows(topics: readonly Topic[] | null): Rows {
  if (topics === null) return [['topics', 'unknown']]
  const sumOverTopics = (count: (topic: Topic) => number): number =>
    topics.reduce((subtotal, topic) => subtotal + count(topic), 0)
  const unreadCount = sumOverTopics((topic) => (topic.ledgers === null ? 1 : 0))
  const cursorCount = sumOverTopics((topic) => topic.cursors.length)
  const total = `${countText(topics.length)} with ${plural(sumOverTopics(ledgerCount), 'ledger')} and ${plural(cursorCount, 'cursor')}`
  const largestTopics = topics.filter((topic) => ledgerCount(topic) > 1).sort((a, b) => ledgerCount(b) - ledgerCount(a))
  return [
    ['topics', joined(total, unreadCount > 0 && `${countText(unreadCount)} not checked`)],
    ...largestTopics.slice(0, MAX_LISTED_TOPICS).map((topic, i) => [i === 0 ? 'most ledgers' : '', topicText(topic)]),
  ]
}

const ledgerCount = (topic: Topic): number => topic.ledgers?.length ?? 0

/** A topic's ledger count and size, and the cursor that retains the most ledgers if it retains more than one. */
function topicText(topic: Topic): string {
  const summary = `${topic.name}: ${countText(ledgerCount(topic))}, ${sizeText(topic.bytes ?? 0)}`
  const [slowestCursor] = topic.cursors.toSorted((a, b) => (b.heldLedgers ?? 0) - (a.heldLedgers ?? 0))
  const heldLedgers = slowestCursor?.heldLedgers ?? 0
  if (slowestCursor === undefined || heldLedgers <= 1) return summary
  return `${summary}, cursor ${slowestCursor.name} holds up to ${countText(heldLedgers)}`
}
