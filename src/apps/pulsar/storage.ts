/* Finds the BookKeeper cluster that stores a Pulsar cluster's topics, and checks that it has their ledgers. */
import { decodeLedger } from '../../formats/payload/bookkeeper.ts'
import { topicOfLedger, urlDecode } from '../../formats/payload/pulsar-topic.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import { plural } from '../../support/plural.ts'
import { bytesOf, type Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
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
    isLeftover() {
      const { parent } = root
      const hasBookies = root
        .childrenNamed(['cookies'])
        .some(({ childCount, unreadable }) => childCount > 0 || unreadable)
      if (parent === undefined || root.name !== 'ledgers') return false
      if (hasBookies || storage.index().ids.length > 0) return false
      const writtenTopics = topicNodes(parent).filter((node) => node !== null && node.dataBytes > 0)
      const formatted = createdAt(root.child('INSTANCEID') ?? root.child('LAYOUT'))
      return writtenTopics.length > 0 && writtenTopics.every((node) => createdAt(node!) > formatted)
    },
  }
  return storage
}

function createdAt(node: TreeNode | undefined): bigint {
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
  const candidates = await Promise.all(
    storages.map(async (storage) => {
      const layout = await readLayout(storage.root, context)
      if (layout === null || layout === 'other') return []
      const paths = probes.slice(0, MAX_PROBES).map(({ id }) => ledgerPath(storage.root, layout, id))
      const owners = (await context.values.all(paths)).map((value) => {
        const ledger = value instanceof Uint8Array ? decodeLedger(value) : null
        return ledger && topicOfLedger(ledger)
      })
      return [{ ...storage, layout, matches: owners.some((owner, i) => owner === probes[i]!.name) }]
    }),
  )
  const matching = candidates.flat().filter(({ matches }) => matches)
  const defaultStorage = candidates.flat().find((storage) => storage.root.path === root.below('ledgers'))
  if (defaultStorage?.matches) return defaultStorage

  // The storage of another Pulsar cluster can have the same topic names and ledger ids.
  const others = matching.filter(
    (storage) => storage.root.name !== 'ledgers' || !storage.root.sibling('managed-ledgers'),
  )
  if (others.length === 1) return others[0]
  if (defaultStorage !== undefined && !defaultStorage.isLeftover()) return defaultStorage
  return matching.length === 1 ? matching[0] : undefined
}

export interface MissingLedgers {
  readonly topic: string
  readonly ledgers: readonly ExactInteger[]
}

/** On a live server, the ledger and then the topic are reread, because ledgers are constantly created and deleted. */
export async function missingLedgers(
  topics: readonly StoredTopic[],
  storage: IdentifiedStorage,
  context: Context,
): Promise<readonly MissingLedgers[]> {
  const { values, report } = context
  const existing = new Set(storage.index().ids)
  const confirm = async ({ topic, node, required }: StoredTopic): Promise<readonly MissingLedgers[]> => {
    const absent = required.filter((id) => !existing.has(id))
    const reread = await values.all(absent.map((id) => ledgerPath(storage.root, storage.layout, id)))
    const info = TOPIC.parse(bytesOf(await values.one(node.path)) ?? new Uint8Array())
    const listed = new Set(info === null || info === 'zstd' ? [] : requiredLedgers(info))
    const ledgers = absent.filter((id, i) => reread[i] === 'missing' && listed.has(id))
    if (ledgers.length === 0) return []
    const message = `topic ${topic.name} has ${plural(ledgers.length, 'ledger')} that BookKeeper at ${storage.root.path} lacks, starting with ledger ${ledgers[0]}`
    report.add('pulsar.ledgers-missing', 'error', message, {
      path: node.path,
      evidence: { count: ledgers.length },
    })
    return [{ topic: topic.name, ledgers }]
  }
  const suspects = topics.filter(({ required }) => required.some((id) => !existing.has(id)))
  return (await Promise.all(suspects.map(confirm))).flat()
}

/** On a live server, the ledger and then the cursor are reread, because a broker deletes the ledger last. */
export async function checkCursorLedgers(
  topics: readonly StoredTopic[],
  storage: IdentifiedStorage,
  { values, report }: Context,
): Promise<void> {
  const existing = new Set(storage.index().ids)
  const confirm = async (topic: string, { node, id }: CursorLedger): Promise<void> => {
    if ((await values.one(ledgerPath(storage.root, storage.layout, id))) !== 'missing') return
    const info = CURSOR.parse(bytesOf(await values.one(node.path)) ?? new Uint8Array())
    if (info === null || info === 'zstd' || info.cursorLedger !== String(id)) return
    const message = `cursor ${urlDecode(node.name)} of topic ${topic} keeps its position in ledger ${id}, which BookKeeper at ${storage.root.path} lacks: acknowledged messages can be delivered again`
    report.add('pulsar.cursor-ledger-missing', 'warning', message, { path: node.path, evidence: { ledger: id } })
  }

  await Promise.all(
    topics.flatMap(({ topic, cursorLedgers }) =>
      cursorLedgers.filter(({ id }) => !existing.has(id)).map((cursor) => confirm(topic.name, cursor)),
    ),
  )
}
