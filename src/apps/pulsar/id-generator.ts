/* Checks that BookKeeper's next ledger id is above the ids in use. */

import { exactInteger } from '../../formats/payload/integer.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import { plural } from '../../support/plural.ts'
import { childCreateCount } from '../../znodes/source.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { compareIds, type Layout, type LedgerIndex, MAX_SHORT_ID } from './ledger-index.ts'

/**
 * The id of a new ledger is the number of a sequential znode that is deleted at once.    BookKeeper: LongZkLedgerIdGenerator
 *
 *   idgen                 ids below 2^31 - 1; the flat layout uses the root instead
 *   idgen-long/HOB-<n>    afterwards, the ids whose upper 32 bits are n
 */
interface IdGenerator {
  readonly path: string
  readonly next: ExactInteger
  /** The end of the range that this counter serves. */
  readonly end: ExactInteger
}

/** The counter is read after the ledgers are listed, so concurrent creates cause no false alarm. Null if unknown. */
export async function readIdGenerator(root: TreeNode, layout: Layout, { stat }: Context): Promise<IdGenerator | null> {
  const range = currentRange(root, layout)
  if (range === null) return null
  const { path, firstId } = range
  const znode = await stat(path)
  if (znode === 'unreadable') return null
  const counter = znode === 'missing' ? 0 : childCreateCount(znode)
  return { path, next: exactInteger(firstId + BigInt(counter)), end: exactInteger(firstId + BigInt(MAX_SHORT_ID)) }
}

const RANGE_NAME = /^HOB-\d{10}$/
const FIRST_LONG_RANGE = 'HOB-0000000001'
const RANGE_BITS = 32n

/** The counter that is in use, and the id that its value 0 stands for. Null if unknown. */
function currentRange(root: TreeNode, layout: Layout): { path: string; firstId: bigint } | null {
  if (layout === 'other') return null
  if (layout === 'flat') return { path: root.path, firstId: 0n }
  const longGenerator = root.child('idgen-long')
  if (longGenerator === undefined) return { path: root.below('idgen'), firstId: 0n }
  if (longGenerator.unreadable) return null

  const rangeName = longGenerator.childNames().findLast((name) => RANGE_NAME.test(name)) ?? FIRST_LONG_RANGE
  const upperBits = BigInt(rangeName.slice('HOB-'.length))
  return { path: longGenerator.below(rangeName), firstId: upperBits << RANGE_BITS }
}

/** A collision is considered imminent if an existing ledger is within this many ids of the counter. */
const IMMINENT_COLLISION_DISTANCE = 1000n

/** Unlike Pulsar, some applications choose ids themselves, so a few distant ledgers do not show that a counter was reset. */
export function checkIdGenerator(
  path: string,
  { path: counter, next, end }: IdGenerator,
  { ids }: LedgerIndex,
  hasTopics: boolean,
  { report }: Context,
): void {
  const idsAhead = ids.filter((id) => compareIds(id, next) >= 0 && compareIds(id, end) < 0).sort(compareIds)
  if (idsAhead.length === 0) return
  const first = idsAhead[0]!
  const highest = idsAhead.at(-1)!
  const areMostAhead = idsAhead.length > ids.length / 2
  const isCollisionImminent = BigInt(first) - BigInt(next) < IMMINENT_COLLISION_DISTANCE
  const isReset = hasTopics || areMostAhead || isCollisionImminent
  const message = `the id generator of BookKeeper at ${path} is behind ${plural(idsAhead.length, 'ledger')}: its next id is ${next}, but ledger ${highest} exists`
  const evidence = { counter, next, first, highest }
  report.add('bookkeeper.id-generator-behind', isReset ? 'error' : 'info', message, { path, evidence })
}
