/* Lists and checks the bookies of a BookKeeper cluster. */

import { ascending } from '../../support/bigint.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { type Age, ageOf, type Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import type { LedgerScan } from './ledgers.ts'

export interface Bookie extends Age {
  readonly id: string
  /** @description The path of its cookie. */
  readonly path: string
  /** @description Unknown if the registrations are unreadable. */
  readonly state: 'writable' | 'read-only' | 'down' | 'unknown'
  readonly session: bigint | null
  /** @description The number of ledgers with entries on it. */
  readonly ledgers: Count
}

export interface Registrations {
  stateOf(id: string): Bookie['state']
  readonly nodes: ReadonlyMap<string, TreeNode>
}

const READ_ONLY = 'readonly'

/** A running bookie registers in `available`, or in `available/readonly` if it accepts no writes. */
export function registrationsIn(root: TreeNode): Registrations {
  const availableNode = root.child('available')
  const readOnlyNode = availableNode?.child(READ_ONLY)
  const registrationNodes = [...(availableNode?.children() ?? []), ...(readOnlyNode?.children() ?? [])]
  const nodes = new Map(registrationNodes.filter(({ name }) => name !== READ_ONLY).map((node) => [node.name, node]))
  // If a directory of registrations is unreadable, an unlisted bookie may still be running.
  const complete = !availableNode?.unreadable && !readOnlyNode?.unreadable
  return {
    nodes,
    stateOf(id) {
      if (readOnlyNode?.has(id)) return 'read-only'
      if (nodes.has(id)) return 'writable'
      return complete ? 'down' : 'unknown'
    },
  }
}

/** Lists every bookie that has a cookie, is registered, or appears in the metadata of a ledger. */
export function listBookies(
  root: TreeNode,
  registrations: Registrations,
  scan: LedgerScan,
  context: Context,
): Bookie[] {
  const cookieIds = root.child('cookies')?.childNames() ?? []
  return [...new Set([...cookieIds, ...registrations.nodes.keys(), ...scan.byBookie.keys()])]
    .sort(ascending)
    .map((id) => {
      const node = registrations.nodes.get(id)
      const path = root.below(`cookies/${id}`)
      const ledgers = scan.byBookie.get(id) ?? 0
      return {
        id,
        path,
        state: registrations.stateOf(id),
        session: node?.session ?? null,
        ...ageOf(node, context),
        ledgers,
      }
    })
}

/** Reports read-only and stopped bookies, and then checks that enough bookies are writable. */
export function checkBookies(root: TreeNode, bookies: readonly Bookie[], scan: LedgerScan, { report }: Context): void {
  const cookiesNode = root.child('cookies')
  const irreplaceableIds = new Set(scan.unavailable.flatMap((ledger) => ledger.bookies))
  for (const { id, path, state, ledgers } of bookies) {
    if (state === 'read-only') {
      report.add('bookkeeper.bookie-read-only', 'warning', `bookie ${id} is read-only`, { path })
    }
    if (state !== 'down') continue
    const lacksCookie = !cookiesNode?.unreadable && !cookiesNode?.has(id)
    const message = `bookie ${id} is down${lacksCookie ? ', has no cookie' : ''} and stores ${plural(ledgers, 'ledger')}`
    const remedy = irreplaceableIds.has(id)
      ? 'Start the bookie. Do not format or decommission it: some of its entries are on no running bookie.'
      : undefined
    report.add('bookkeeper.bookie-down', 'warning', message, { path, evidence: { bookie: id, ledgers }, remedy })
  }
  if (root.child('available')?.unreadable) return

  const { path } = root
  const writable = bookies.filter(({ state }) => state === 'writable').length
  if (writable === 0) {
    report.add('bookkeeper.no-writable-bookie', 'error', `BookKeeper at ${path} has no writable bookie`, { path })
  } else if (scan.ensembleSize !== null && writable < scan.ensembleSize) {
    const message = `BookKeeper at ${path} has ${plural(writable, 'writable bookie')}, but its newest ledger needed ${scan.ensembleSize}`
    const evidence = { writable, ensembleSize: scan.ensembleSize }
    report.add('bookkeeper.too-few-bookies', 'error', message, { path, evidence })
  }
}
