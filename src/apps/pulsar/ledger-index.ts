/*
 * Where BookKeeper keeps the metadata of its ledgers.    BookKeeper: LedgerLayout, StringUtils
 *
 *   flat                L0000000001
 *   hierarchical        00/0000/L0001, and the long form for ids from 2^31 - 1 on
 *   longhierarchical    000/0000/0000/0000/L0001
 */
import { exactInteger } from '../../formats/payload/integer.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import { type Context, readParsed } from '../application.ts'
import { textFormat } from '../format.ts'
import type { TreeNode } from '../node.ts'

/** `other` is a layout that stores its ledgers outside ZooKeeper. */
export type Layout = 'flat' | 'hierarchical' | 'longhierarchical' | 'other'

export const LAYOUT = textFormat<Layout>("BookKeeper's ledger layout", (text) => {
  // The value is a version, and then a line CLASS:VERSION that names the ledger manager.
  const managerClass = /^\d+\n([\w.$]+):\d+/.exec(text)?.[1]?.split('.').at(-1)
  if (managerClass === undefined) return null
  if (/^LongHierarchical/i.test(managerClass)) return 'longhierarchical'
  if (/^((Legacy)?Hierarchical|Pulsar)/i.test(managerClass)) return 'hierarchical'
  return /^flat/i.test(managerClass) ? 'flat' : 'other'
})

/** Pulsar's metadata driver stores no layout, and always uses the hierarchical one. Null if the layout is unknown. */
export async function readLayout(root: TreeNode, context: Context): Promise<Layout | null> {
  return root.has('LAYOUT') ? ((await readParsed(context, root.below('LAYOUT'), LAYOUT)) ?? null) : 'hierarchical'
}

export const MAX_SHORT_ID = 2 ** 31 - 1

const SHORT_ID_DIGITS = 10
const LONG_ID_DIGITS = 19
/** A number represents every integer of this length exactly. */
const MAX_SAFE_DIGITS = 15

export function ledgerId(digits: string): ExactInteger {
  return digits.length <= MAX_SAFE_DIGITS ? Number(digits) : exactInteger(BigInt(digits))
}

/** Compares numerically. Ids that are too large for a number are compared as bigints. */
export function compareIds(a: ExactInteger, b: ExactInteger): number {
  return typeof a === 'number' && typeof b === 'number' ? a - b : Number(BigInt(a) - BigInt(b))
}

/** Splits the padded id into the directories that the table above shows. */
export function ledgerPath(root: TreeNode, layout: Layout, id: ExactInteger): string {
  const digits = String(id).padStart(SHORT_ID_DIGITS, '0')
  if (layout === 'flat') return root.below(`L${digits}`)
  if (layout === 'hierarchical' && Number(id) < MAX_SHORT_ID) return root.below(digits.replace(/(..)(.{4})/, '$1/$2/L'))
  return root.below(digits.padStart(LONG_ID_DIGITS, '0').replace(/(...)(.{4})(.{4})(.{4})/, '$1/$2/$3/$4/L'))
}

export interface LedgerIndex {
  readonly ids: readonly ExactInteger[]
  /** In the order of `ids`. */
  readonly paths: readonly string[]
  /** False if a directory of ledgers is unreadable. */
  readonly complete: boolean
}

/** Lists the ledgers in any layout. A ledger's id is the digits of its directories, followed by those of its name. */
export function indexLedgers(root: TreeNode): LedgerIndex {
  const index = { ids: [] as ExactInteger[], paths: [] as string[], complete: true }
  const walk = (directory: TreeNode, idPrefix: string): void => {
    if (directory.unreadable) index.complete = false
    const isRoot = idPrefix === ''
    const ledgerPattern = isRoot ? /^L\d{10}$/ : /^L\d{4}$/
    const directoryPattern = isRoot ? /^\d{2,3}$/ : /^\d{4}$/
    for (const child of directory.children()) {
      const { name } = child
      if (ledgerPattern.test(name)) {
        index.ids.push(ledgerId(idPrefix + name.slice(1)))
        index.paths.push(directory.below(name))
      } else if (directoryPattern.test(name)) {
        walk(child, idPrefix + name)
      }
    }
  }
  walk(root, '')
  return index
}
