/* Finds the storage of a Pulsar cluster: the BookKeeper cluster that has the ledgers of its topics. */

import { decodeLedger } from '../../formats/payload/bookkeeper.ts'
import { topicOfLedger } from '../../formats/payload/pulsar-topic.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { bytesOf } from '../values.ts'
import type { Storage } from './bookkeeper.ts'
import { indexLedgers, type Layout, type LedgerIndex, ledgerPath, readLayout } from './ledger-index.ts'
import { type StoredTopic, topicNodes } from './topics.ts'

export function storageAt(root: TreeNode): Storage {
  let index: LedgerIndex | undefined
  const storage: Storage = {
    root,
    index() {
      index ??= indexLedgers(root)
      return index
    },
    isLeftover: () => isLeftover(storage),
  }
  return storage
}

/**
 * True for a default `ledgers` directory that has no bookies or ledgers, although every topic with data was created
 * after it was formatted. Those topics must be stored elsewhere.
 */
function isLeftover(storage: Storage): boolean {
  const { root } = storage
  const { parent } = root
  const cookies = root.child('cookies')
  const mayHaveBookies = cookies !== undefined && (cookies.childCount > 0 || cookies.unreadable)
  if (parent === undefined || root.name !== 'ledgers') return false
  if (mayHaveBookies || storage.index().ids.length > 0) return false

  const writtenTopics = topicNodes(parent).filter((node) => node !== null && node.dataBytes > 0)
  const formatZxid = creationZxid(root.child('INSTANCEID') ?? root.child('LAYOUT'))
  return writtenTopics.length > 0 && writtenTopics.every((node) => creationZxid(node!) > formatZxid)
}

function creationZxid(node: TreeNode | undefined): bigint {
  return node?.znode?.stat.czxid ?? 0n
}

export interface IdentifiedStorage extends Storage {
  readonly layout: Layout
}

const MAX_PROBES = 20

/**
 * The address of BookKeeper is only in the brokers' configuration. This selects the cluster whose ledgers refer to
 * these topics, or else the one at the default path, unless that one has never been used.
 */
export async function findStorage(
  root: TreeNode,
  topics: readonly StoredTopic[],
  storages: readonly Storage[],
  context: Context,
): Promise<IdentifiedStorage | undefined> {
  const probes = topics.flatMap(({ topic: { name, ledgers } }) =>
    ledgers?.length ? [{ name, id: ledgers.at(-1)! }] : [],
  )
  const outcomes = await Promise.all(
    storages.map((storage) => probeStorage(storage, probes.slice(0, MAX_PROBES), context)),
  )
  const candidates = outcomes.filter((candidate) => candidate !== undefined)
  const matchingStorages = candidates.filter(({ matches }) => matches)
  const defaultStorage = candidates.find((storage) => storage.root.path === root.below('ledgers'))
  if (defaultStorage?.matches) return defaultStorage

  // Another Pulsar cluster can have the same topic names and ledger ids, so a storage at the default path of another
  // cluster (`ledgers` next to `managed-ledgers`) is chosen only as the last resort.
  const unclaimedStorages = matchingStorages.filter(
    (storage) => storage.root.name !== 'ledgers' || !storage.root.sibling('managed-ledgers'),
  )
  if (unclaimedStorages.length === 1) return unclaimedStorages[0]
  if (defaultStorage !== undefined && !defaultStorage.isLeftover()) return defaultStorage
  return matchingStorages.length === 1 ? matchingStorages[0] : undefined
}

/** A topic and its newest ledger. */
interface Probe {
  readonly name: string
  readonly id: ExactInteger
}

/**
 * Reads the probes' ledgers from a storage, which `matches` if the metadata of any names the expected topic. Returns
 * undefined if the layout is unknown or keeps the ledgers outside ZooKeeper.
 */
async function probeStorage(
  storage: Storage,
  probes: readonly Probe[],
  context: Context,
): Promise<(IdentifiedStorage & { readonly matches: boolean }) | undefined> {
  const layout = await readLayout(storage.root, context)
  if (layout === null || layout === 'other') return undefined
  const values = await context.values.all(probes.map(({ id }) => ledgerPath(storage.root, layout, id)))
  const topicNames = values.map(bytesOf).map((bytes) => {
    const ledger = bytes === null ? null : decodeLedger(bytes)
    return ledger === null ? null : topicOfLedger(ledger)
  })
  return { ...storage, layout, matches: topicNames.some((name, i) => name === probes[i]!.name) }
}
