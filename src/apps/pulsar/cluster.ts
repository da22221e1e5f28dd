/* Inspects Pulsar's metadata stores and configuration stores, and BookKeeper clusters with or without Pulsar. */

import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import type { Context, Inspectable, Module } from '../application.ts'
import { type Coverage, covered, partsOfRoot, uncoveredIn } from '../coverage.ts'
import type { TreeNode } from '../node.ts'
import { type BookKeeperCluster, readBookKeeper, type Storage, summarizeBookKeeper } from './bookkeeper.ts'
import { type Coordination, readCoordination } from './brokers.ts'
import { checkCursorLedgers, type MissingLedgers, missingLedgers } from './missing-ledgers.ts'
import {
  findBookKeeperRoots,
  findPulsarRoots,
  isConfigurationStore,
  isMetadataStore,
  METADATA_STORE_PARTS,
} from './roots.ts'
import { findStorage, storageAt } from './storage.ts'
import { readTopics, type Topic, topicNodes } from './topics.ts'

export interface PulsarCluster extends Coordination {
  readonly kind: 'pulsar'
  readonly path: string
  /** @description A separate configuration store has no brokers, bundles or topics, so those fields are null. */
  readonly store: 'metadata' | 'configuration' | 'both'
  /** @description The clusters that the configuration store lists. Null if it is elsewhere or unreadable. */
  readonly configuredClusters: readonly string[] | null
  /** @description Null if the configuration store is elsewhere or unreadable. */
  readonly namespaces: Count | null
  /** @description The persistent topics; each partition is one. Null if a directory of topics is unreadable. */
  readonly topics: readonly Topic[] | null
  /** @description The path of the BookKeeper cluster that stores the topics. Null if it is not in the inspected tree. */
  readonly bookkeeper: string | null
  /** @description Ledgers that a topic needs and BookKeeper lacks. Null if that was not checked. */
  readonly missingLedgers: readonly MissingLedgers[] | null
}

export type PulsarEntry = PulsarCluster | BookKeeperCluster

const BOOKKEEPER_PART = /^(LAYOUT|INSTANCEID|available|cookies|underreplication|idgen(-long)?|\d{2,3}|L\d{10})$/

const PARTS = [...METADATA_STORE_PARTS, 'admin', 'pulsar']
const COVERAGE: Coverage = {
  ...covered('managed-ledgers namespace counters'),
  loadbalance: covered('brokers leader extension'),
  admin: covered('clusters policies'),
}

export const pulsar: Module<PulsarEntry> = {
  ownsRecipes: true,
  find(survey) {
    const storages = findBookKeeperRoots(survey).map(storageAt)
    return [
      ...findPulsarRoots(survey).map((root) => createInspectablePulsar(root, storages)),
      ...storages.map(createInspectableBookKeeper),
    ]
  },
  summarize: (entry) => (entry.kind === 'pulsar' ? summarizePulsar(entry) : summarizeBookKeeper(entry)),
}

function createInspectablePulsar(root: TreeNode, storages: readonly Storage[]): Inspectable<PulsarEntry> {
  return {
    ...partsOfRoot('pulsar', isMetadataStore(root) ? 'Pulsar' : 'Pulsar configuration store', root, PARTS, COVERAGE),
    running: root.child('loadbalance')?.child('brokers')?.hasEphemeralChild() ?? false,
    read: (context) => readPulsar(root, storages, context),
  }
}

const nonEmptyChildren = uncoveredIn({})

function createInspectableBookKeeper(storage: Storage): Inspectable<PulsarEntry> {
  const { root } = storage
  const available = root.child('available')
  return {
    kind: 'bookkeeper',
    path: root.path,
    type: 'BookKeeper',
    running: [available, available?.child('readonly')].some((directory) => directory?.hasEphemeralChild()),
    // Other applications can share `/`, so only the known children belong to BookKeeper there.
    subtrees: root.path === '/' ? [...root.children()].filter(({ name }) => BOOKKEEPER_PART.test(name)) : [root],
    uncovered: () => (root.path === '/' ? [] : nonEmptyChildren(root).filter((name) => !BOOKKEEPER_PART.test(name))),
    read: (context) => readBookKeeper(storage, context),
  }
}

async function readPulsar(root: TreeNode, storages: readonly Storage[], context: Context): Promise<PulsarCluster> {
  const { path } = root
  const identity = { kind: 'pulsar', path, ...describeConfiguration(root) } as const
  if (identity.store === 'configuration') {
    const message = `the brokers and topics of the Pulsar configuration store at ${path} were not checked here: each cluster has its own metadata store`
    context.report.notChecked(path, message, "Inspect the ensemble in the brokers' metadataStoreUrl.")
    const coordination = { loadManager: null, brokers: null, leader: null, leaderSince: null, bundles: null }
    return { ...identity, ...coordination, topics: null, bookkeeper: null, missingLedgers: null }
  }

  const nodes = topicNodes(root)
  // A null stands for an unreadable directory, which makes the list of topics incomplete.
  const readableNodes = nodes.filter((node) => node !== null)
  const [coordination, storedTopics] = await Promise.all([
    readCoordination(root, context),
    readTopics(root, readableNodes, context),
  ])
  const storage = await findStorage(root, storedTopics, storages, context)
  if (storage === undefined) {
    const message = `the bookies and ledgers of Pulsar at ${path} were not checked: its BookKeeper was not identified in this tree`
    const remedy = "Inspect the ensemble and path in the brokers' bookkeeperMetadataServiceUri."
    context.report.notChecked(path, message, remedy)
  } else {
    await checkCursorLedgers(storedTopics, storage, context)
  }
  return {
    ...identity,
    ...coordination,
    topics: readableNodes.length === nodes.length ? storedTopics.map(({ topic }) => topic) : null,
    bookkeeper: storage?.root.path ?? null,
    missingLedgers: storage === undefined ? null : await missingLedgers(storedTopics, storage, context),
  }
}

function describeConfiguration(root: TreeNode): Pick<PulsarCluster, 'store' | 'configuredClusters' | 'namespaces'> {
  const clusters = root.child('admin')?.child('clusters')
  const policies = root.child('admin')?.child('policies')
  return {
    store: classifyStore(root),
    configuredClusters: clusters === undefined || clusters.unreadable ? null : clusters.childNames(),
    namespaces: countNamespaces(policies),
  }
}

/** Namespaces are stored as `policies/TENANT/NAMESPACE`. Null if they cannot all be listed. */
function countNamespaces(policies: TreeNode | undefined): number | null {
  if (policies === undefined || policies.unreadable) return null
  const tenants = [...policies.children()]
  if (tenants.some(({ unreadable }) => unreadable)) return null
  return tenants.reduce((sum, { childCount }) => sum + childCount, 0)
}

function classifyStore(root: TreeNode): PulsarCluster['store'] {
  if (!isMetadataStore(root)) return 'configuration'
  return isConfigurationStore(root) ? 'both' : 'metadata'
}

function summarizePulsar({ store, configuredClusters, namespaces, brokers, leader, topics }: PulsarCluster): string {
  const countText = (count: number | null | undefined, noun: string): string =>
    count === null || count === undefined ? `${noun}s unknown` : plural(count, noun)
  if (store === 'configuration') {
    return `${countText(configuredClusters?.length, 'cluster')}, ${countText(namespaces, 'namespace')}`
  }
  const leaderText = leader === null ? '' : `, leader ${leader}`
  return `${countText(brokers?.length, 'broker')}${leaderText}, ${countText(topics?.length, 'topic')}`
}
