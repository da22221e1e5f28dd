/* A BookKeeper cluster: its bookies, its ledgers and their recovery. */

import { exactInteger } from '../../formats/payload/integer.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { type Age, ageOf, type Context } from '../application.ts'
import { compareText, type TreeNode } from '../node.ts'
import { compareIds, type Layout, type LedgerIndex, MAX_SHORT_ID, readLayout } from './ledger-index.ts'
import { type AffectedLedger, type LedgerScan, type LedgerTotals, ledgerNames, scanLedgers } from './ledgers.ts'
import { checkRecovery, marksIn, type Recovery, readRecovery } from './recovery.ts'

interface Bookie extends Age {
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
  readonly complete: boolean
}

const READ_ONLY = 'readonly'

function registrationsIn(root: TreeNode): Registrations {
  const available = root.child('available')
  const readOnly = available?.child(READ_ONLY)
  const registered = [...(available?.children() ?? []), ...(readOnly?.children() ?? [])]
  const nodes = new Map(registered.filter(({ name }) => name !== READ_ONLY).map((node) => [node.name, node]))
  const complete = !available?.unreadable && !readOnly?.unreadable
  return {
    nodes,
    complete,
    stateOf(id) {
      if (readOnly?.has(id)) return 'read-only'
      if (nodes.has(id)) return 'writable'
      return complete ? 'down' : 'unknown'
    },
  }
}

/** Includes the bookies that appear only in ledger metadata. */
function listBookies(root: TreeNode, registrations: Registrations, scan: LedgerScan, context: Context): Bookie[] {
  const cookies = root.child('cookies')?.childNames() ?? []
  return [...new Set([...cookies, ...registrations.nodes.keys(), ...scan.byBookie.keys()])]
    .sort(compareText)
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

function checkBookies(root: TreeNode, bookies: readonly Bookie[], scan: LedgerScan, { report }: Context): void {
  const cookies = root.child('cookies')
  const needed = new Set(scan.unavailable.flatMap((ledger) => ledger.bookies))
  for (const { id, path, state, ledgers } of bookies) {
    if (state === 'read-only') {
      report.add('bookkeeper.bookie-read-only', 'warning', `bookie ${id} is read-only`, { path })
    }
    if (state !== 'down') continue
    const isRemoved = !cookies?.unreadable && !cookies?.has(id)
    const message = `bookie ${id} is down${isRemoved ? ', has no cookie' : ''} and stores ${plural(ledgers, 'ledger')}`
    const remedy = needed.has(id)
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

export interface BookKeeperCluster extends Recovery {
  readonly kind: 'bookkeeper'
  readonly path: string
  readonly layout: Layout | null
  readonly bookies: readonly Bookie[]
  /** @description Null if a directory of ledgers is unreadable, or if they are not kept in ZooKeeper. */
  readonly ledgers: LedgerTotals | null
  readonly nextLedgerId: ExactInteger | null
  /** @description The ledgers with a copy on a bookie that is down, whether or not the auditor has marked them. */
  readonly degraded: readonly AffectedLedger[]
  /** @description The ledgers with entries whose copies are all on bookies that are down. */
  readonly unavailable: readonly AffectedLedger[]
}

export interface Storage {
  readonly root: TreeNode
  /** Built on first use. */
  index(): LedgerIndex
  /** True if Pulsar's setup formatted it, but the topics were then written elsewhere. */
  isLeftover(): boolean
}

export async function readBookKeeper(storage: Storage, context: Context): Promise<BookKeeperCluster> {
  const { root } = storage
  const { path } = root
  const { report } = context
  const index = storage.index()
  const registrations = registrationsIn(root)
  const marks = marksIn(root)
  const [layout, scan, marked] = await Promise.all([
    readLayout(root, context),
    scanLedgers(index, (id) => registrations.stateOf(id) === 'down', new Set(marks?.keys()), context),
    readRecovery(root, marks, context),
  ])
  const generator = layout && (await readIdGenerator(root, layout, context))
  const bookies = listBookies(root, registrations, scan, context)
  const underReplicated =
    marked.underReplicated?.map((ledger) => ({ ...ledger, topic: scan.topics.get(ledger.id) ?? null })) ?? null
  const recovery = { ...marked, underReplicated }
  const { degraded, unavailable } = scan
  if (storage.isLeftover()) {
    report.add('bookkeeper.unused', 'info', `BookKeeper at ${path} is formatted, but has no bookies or ledgers`, {
      path,
    })
  } else {
    checkBookies(root, bookies, scan, context)
    checkRecovery(path, recovery, degraded, context)
  }
  if (!root.has('LAYOUT') && !root.has('INSTANCEID')) {
    report.add('bookkeeper.not-formatted', 'warning', `BookKeeper at ${path} lacks LAYOUT and INSTANCEID`, { path })
  }
  if (unavailable.length > 0) {
    const message = `BookKeeper at ${path} has ${plural(unavailable.length, 'ledger')} with entries on no running bookie: ${ledgerNames(unavailable)}`
    report.add('bookkeeper.ledgers-unavailable', 'error', message, { path, evidence: { count: unavailable.length } })
  }
  if (generator) checkIdGenerator(path, generator, index, scan.hasTopics, context)
  if (layout === 'other') {
    const message = `the ledgers of BookKeeper at ${path} were not checked: its layout does not keep them in ZooKeeper`
    report.notChecked(path, message, 'Run "bookkeeper shell listledgers".')
  }
  const ledgers = index.complete && layout !== 'other' ? scan.totals : null
  const nextLedgerId = generator?.next ?? null
  return { kind: 'bookkeeper', path, layout, bookies, ...recovery, ledgers, nextLedgerId, degraded, unavailable }
}

export function summarizeBookKeeper({ bookies, ledgers, underReplicated, degraded }: BookKeeperCluster): string {
  const writable = bookies.filter(({ state }) => state === 'writable').length
  const isKnown = bookies.every(({ state }) => state !== 'unknown')
  const affected = new Set([...(underReplicated ?? []), ...degraded].map(({ id }) => id)).size
  const parts = [
    isKnown ? `${writable} of ${plural(bookies.length, 'bookie')} writable` : plural(bookies.length, 'bookie'),
  ]
  if (ledgers !== null) parts.push(plural(ledgers.total, 'ledger'))
  if (affected > 0) parts.push(`${affected} under-replicated`)
  return parts.join(', ')
}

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
async function readIdGenerator(root: TreeNode, layout: Layout, { stat }: Context): Promise<IdGenerator | null> {
  const long = layout === 'flat' ? undefined : root.child('idgen-long')
  if (layout === 'other' || long?.unreadable) return null
  const range = long?.sortedChildren().findLast(({ name }) => /^HOB-\d{10}$/.test(name))
  const base = long === undefined ? 0n : BigInt(range?.name.slice('HOB-'.length) ?? 1) << 32n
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
function checkIdGenerator(
  path: string,
  { path: counter, next, end }: IdGenerator,
  { ids }: LedgerIndex,
  hasTopics: boolean,
  { report }: Context,
): void {
  const ahead = ids.filter((id) => compareIds(id, next) >= 0 && compareIds(id, end) < 0).sort(compareIds)
  if (ahead.length === 0) return
  const first = ahead[0]!
  const highest = ahead.at(-1)!
  const isReset =
    hasTopics || 2 * ahead.length > ids.length || BigInt(first) - BigInt(next) < IMMINENT_COLLISION_DISTANCE
  const message = `the id generator of BookKeeper at ${path} is behind ${plural(ahead.length, 'ledger')}: its next id is ${next}, but ledger ${highest} exists`
  const evidence = { counter, next, first, highest }
  report.add('bookkeeper.id-generator-behind', isReset ? 'error' : 'info', message, { path, evidence })
}
