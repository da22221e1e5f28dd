/*
 * The id of a new ledger is the number of a sequential znode that is deleted at once.    BookKeeper: LongZkLedgerIdGenerator
 *
 *   idgen                 ids below 2^31 - 1; the flat layout uses the root instead
 *   idgen-long/HOB-<n>    afterwards, the ids whose upper 32 bits are n
 */
import { exactInteger } from '../../formats/payload/integer.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import { plural } from '../../support/plural.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { compareIds, type Layout, type LedgerIndex, MAX_SHORT_ID } from './ledger-index.ts'

export interface IdGenerator {
  readonly path: string
  readonly next: ExactInteger
  /** The end of the range that this counter serves. */
  readonly end: ExactInteger
}

/** The counter is read after the ledgers are listed, so concurrent creates cause no false alarm. Null if unknown. */
export async function readIdGenerator(root: TreeNode, layout: Layout, { stat }: Context): Promise<IdGenerator | null> {
  const long = layout === 'flat' ? undefined : root.child('idgen-long')
  if (layout === 'other' || long?.unreadable) return null
  const range = long?.sortedChildren().findLast(({ name }) => /^HOB-\d{10}$/.test(name))
  const base = long === undefined ? 0n : BigInt(range?.name.slice(4) ?? 1) << 32n
  const path = layout === 'flat' ? root.path : (range?.path ?? long?.below('HOB-0000000001') ?? root.below('idgen'))
  const znode = await stat(path)
  if (znode === 'unreadable') return null
  // A stat counts each child once when it is created and once when it is deleted, in 32 bits.
  const counter = znode === 'missing' ? 0 : ((znode.stat.cversion + znode.children) >>> 0) >>> 1
  return { path, next: exactInteger(base + BigInt(counter)), end: exactInteger(base + BigInt(MAX_SHORT_ID)) }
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
  const ahead = ids.filter((id) => compareIds(id, next) >= 0 && compareIds(id, end) < 0).sort(compareIds)
  if (ahead.length === 0) return
  const [first, highest] = [ahead[0]!, ahead.at(-1)!]
  const isReset =
    hasTopics || 2 * ahead.length > ids.length || BigInt(first) - BigInt(next) < IMMINENT_COLLISION_DISTANCE
  const message = `the id generator of BookKeeper at ${path} is behind ${plural(ahead.length, 'ledger')}: its next id is ${next}, but ledger ${highest} exists`
  const evidence = { counter, next, first, highest }
  report.add('bookkeeper.id-generator-behind', isReset ? 'error' : 'info', message, { path, evidence })
}
