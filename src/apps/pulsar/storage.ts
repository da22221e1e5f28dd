/* Finds the BookKeeper cluster that stores a Pulsar cluster's topics, and checks that it has their ledgers. */
import { decodeLedger } from '../../formats/payload/bookkeeper.ts'
import { topicOfLedger, urlDecode } from '../../formats/payload/pulsar-topic.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import { plural } from '../../support/plural.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { bytesOf } from '../values.ts'
import type { Storage } from './bookkeeper.ts'
import { indexLedgers, type Layout, type LedgerIndex, ledgerPath, readLayout } from './ledger-index.ts'
import { CURSOR, type CursorLedger, requiredLedgers, type StoredTopic, TOPIC, topicNodes } from './topics.ts'

export function storageAt(root: TreeNode): Storage {
  let index: LedgerIndex | undefined
  const storage: Storage = {
    root,
    index() {
      index ??= indexLedgers(root)
      return index
    },
    // True for a default `ledgers` directory that has no bookies or ledgers, although every topic with data was created
    // after it was formatted. Those topics must be stored elsewhere.
    isLeftover() {
      const { parent } = root
      const hasBookies = root
        .childrenNamed(['cookies'])
        .some(({ childCount, unreadable }) => childCount > 0 || unreadable)
      if (parent === undefined || root.name !== 'ledgers') return false
      if (hasBookies || storage.index().ids.length > 0) return false
      const writtenTopics = topicNodes(parent).filter((node) => node !== null && node.dataBytes > 0)
      const formatZxid = creationZxid(root.child('INSTANCEID') ?? root.child('LAYOUT'))
      return writtenTopics.length > 0 && writtenTopics.every((node) => creationZxid(node!) > formatZxid)
    },
  }
  return storage
}

function creationZxid(node: TreeNode | undefined): bigint {
  return node?.znode?.stat.czxid ?? 0n
}

interface IdentifiedStorage extends Storage {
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

export interface MissingLedgers {
  readonly topic: string
  readonly ledgers: readonly ExactInteger[]
}

/**
 * Reports and returns the ledgers that topics need and BookKeeper lacks. A live cluster constantly creates and deletes
 * ledgers, so each suspect ledger and then its topic are read again first.
 */
export async function missingLedgers(
  topics: readonly StoredTopic[],
  storage: IdentifiedStorage,
  context: Context,
): Promise<readonly MissingLedgers[]> {
  const { values, report } = context
  const existingIds = new Set(storage.index().ids)
  const reportIfStillMissing = async ({ topic, node, required }: StoredTopic): Promise<readonly MissingLedgers[]> => {
    const absentIds = required.filter((id) => !existingIds.has(id))
    const currentValues = await values.all(absentIds.map((id) => ledgerPath(storage.root, storage.layout, id)))
    const topicInfo = TOPIC.parse(bytesOf(await values.one(node.path)) ?? new Uint8Array())
    // 'zstd' stands for compressed metadata that this release of Node cannot read.
    const stillRequiredIds = new Set(topicInfo === null || topicInfo === 'zstd' ? [] : requiredLedgers(topicInfo))
    const ledgers = absentIds.filter((id, i) => currentValues[i] === 'missing' && stillRequiredIds.has(id))
    if (ledgers.length === 0) return []
    const message = `topic ${topic.name} has ${plural(ledgers.length, 'ledger')} that BookKeeper at ${storage.root.path} lacks, starting with ledger ${ledgers[0]}`
    report.add('pulsar.ledgers-missing', 'error', message, {
      path: node.path,
      evidence: { count: ledgers.length },
    })
    return [{ topic: topic.name, ledgers }]
  }
  const suspects = topics.filter(({ required }) => required.some((id) => !existingIds.has(id)))
  return (await Promise.all(suspects.map(reportIfStillMissing))).flat()
}

/**
 * Reports cursors whose ledger is missing. A live broker updates a cursor before it deletes the old ledger, so the
 * ledger and then the cursor are read again first.
 */
export async function checkCursorLedgers(
  topics: readonly StoredTopic[],
  storage: IdentifiedStorage,
  { values, report }: Context,
): Promise<void> {
  const existingIds = new Set(storage.index().ids)
  const reportIfStillMissing = async (topic: string, { node, id }: CursorLedger): Promise<void> => {
    if ((await values.one(ledgerPath(storage.root, storage.layout, id))) !== 'missing') return
    const cursorInfo = CURSOR.parse(bytesOf(await values.one(node.path)) ?? new Uint8Array())
    if (cursorInfo === null || cursorInfo === 'zstd' || cursorInfo.cursorLedger !== String(id)) return
    const message = `cursor ${urlDecode(node.name)} of topic ${topic} keeps its position in ledger ${id}, which BookKeeper at ${storage.root.path} lacks: acknowledged messages can be delivered again`
    report.add('pulsar.cursor-ledger-missing', 'warning', message, { path: node.path, evidence: { ledger: id } })
  }

  await Promise.all(
    topics.flatMap(({ topic, cursorLedgers }) =>
      cursorLedgers.filter(({ id }) => !existingIds.has(id)).map((cursor) => reportIfStillMissing(topic.name, cursor)),
    ),
  )
}
