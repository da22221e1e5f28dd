/* Checks that BookKeeper has the ledgers to which Pulsar's topics and cursors refer. */

import { urlDecode } from '../../formats/payload/pulsar-topic.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import { plural } from '../../support/plural.ts'
import type { Context } from '../application.ts'
import { bytesOf } from '../values.ts'
import { ledgerPath } from './ledger-index.ts'
import type { IdentifiedStorage } from './storage.ts'
import { CURSOR, type CursorLedger, requiredLedgers, type StoredTopic, TOPIC } from './topics.ts'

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
    const stillRequiredIds = new Set(topicInfo === null ? [] : requiredLedgers(topicInfo))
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
    if (cursorInfo === null || cursorInfo.cursorLedger !== String(id)) return
    const message = `cursor ${urlDecode(node.name)} of topic ${topic} keeps its position in ledger ${id}, which BookKeeper at ${storage.root.path} lacks: acknowledged messages can be delivered again`
    report.add('pulsar.cursor-ledger-missing', 'warning', message, { path: node.path, evidence: { ledger: id } })
  }

  await Promise.all(
    topics.flatMap(({ topic, cursorLedgers }) =>
      cursorLedgers.filter(({ id }) => !existingIds.has(id)).map((cursor) => reportIfStillMissing(topic.name, cursor)),
    ),
  )
}
