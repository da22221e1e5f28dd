/*
 * The names that lock, election and queue recipes give their znodes. SEQ is the server's suffix, which is negative after
 * an overflow.
 *
 *   Curator     _c_UUID-lock-SEQ, -__READ__SEQ, -__WRIT__SEQ, -lease-SEQ, -latch-SEQ
 *   kazoo       HEX32__lock__SEQ, HEX32__rlock__SEQ; the lease of a semaphore is HEX32
 *   ZooKeeper   x-SESSION-SEQ (WriteLock), n_SEQ (LeaderElectionSupport)
 *   documented  [GUID-]lock-SEQ, read-SEQ, write-SEQ, n_SEQ
 */
export type Mode = 'exclusive' | 'shared' | 'lease'

/** `documented` names follow the recipes page of ZooKeeper, and `unknown` ones only end in a sequence number. */
export type Library = 'curator' | 'kazoo' | 'zookeeper' | 'documented' | 'unknown'

export interface ContenderName {
  readonly role: 'lock' | 'election' | 'lease' | 'unknown'
  readonly library: Library
  readonly mode: Mode
  /** Recipes compare it as text. It is empty for a kazoo lease. */
  readonly sequence: string
  /** Whether the name belongs to a read-write lock. */
  readonly readWrite: boolean
}

const SEQUENCE_DIGITS = 10
const SEQ = String.raw`(\d{10}|-\d{9,10})$`
const CURATOR = '^_c_[0-9a-f-]{36}-'
const KAZOO = '^[0-9a-f]{32}'

const rule = (
  prefix: string,
  role: ContenderName['role'],
  library: Library,
  mode: Mode,
  { readWrite = false } = {},
) => ({
  pattern: new RegExp(prefix + SEQ),
  name: { role, library, mode, readWrite },
})

const RULES = [
  rule(`${CURATOR}lock-`, 'lock', 'curator', 'exclusive'),
  rule(`${KAZOO}__lock__`, 'lock', 'kazoo', 'exclusive'),
  rule(`${KAZOO}__rlock__`, 'lock', 'kazoo', 'shared', { readWrite: true }),
  rule(`${CURATOR}latch-`, 'election', 'curator', 'exclusive'),
  rule(`${CURATOR}lease-`, 'lease', 'curator', 'lease'),
  rule('__READ__', 'lock', 'curator', 'shared', { readWrite: true }),
  rule('__WRIT__', 'lock', 'curator', 'exclusive', { readWrite: true }),
  rule(String.raw`^x-(?:-?\d{1,19}|[0-9a-f]{16})-`, 'lock', 'zookeeper', 'exclusive'),
  rule('^n_', 'election', 'zookeeper', 'exclusive'),
  rule('-n_', 'election', 'documented', 'exclusive'),
  rule('(?:^|-)lock-', 'lock', 'documented', 'exclusive'),
  rule('(?:^|-)read-', 'lock', 'documented', 'shared', { readWrite: true }),
  rule('(?:^|-)write-', 'lock', 'documented', 'exclusive', { readWrite: true }),
]

const KAZOO_LEASE = new RegExp(`${KAZOO}$`)

export function parseContender(name: string): ContenderName | undefined {
  if (KAZOO_LEASE.test(name)) return { role: 'lease', library: 'kazoo', mode: 'lease', sequence: '', readWrite: false }
  const digits = /\d{9,10}$/.exec(name.slice(-SEQUENCE_DIGITS))?.[0]
  if (digits === undefined) return undefined
  for (const { pattern, name: traits } of RULES) {
    const sequence = pattern.exec(name)?.[1]
    if (sequence !== undefined) return { ...traits, sequence }
  }
  if (digits.length < SEQUENCE_DIGITS) return undefined
  return { role: 'unknown', library: 'unknown', mode: 'exclusive', sequence: digits, readWrite: false }
}

/** kazoo keeps the wait queue of a semaphore in a sibling whose name has this suffix. */
export const KAZOO_LOCK_SUFFIX = '-__lock__'

const PAIRS: ReadonlyMap<string, string> = new Map([
  ['locks', 'leases'],
  ['leases', 'locks'],
  ['entries', 'taken'],
  ['taken', 'entries'],
])

/** The siblings that decide whether a znode of this name is part of a semaphore or a LockingQueue. */
export function relatedSiblingsOf(name: string): readonly string[] {
  if (name === '') return []
  const counterpart = name.endsWith(KAZOO_LOCK_SUFFIX) ? name.slice(0, -KAZOO_LOCK_SUFFIX.length) : PAIRS.get(name)
  const siblings = [name + KAZOO_LOCK_SUFFIX]
  const isValidName = counterpart !== undefined && !['', '.', '..'].includes(counterpart)
  if (isValidName) siblings.push(counterpart)
  return siblings
}

export type ItemKind = 'plain' | 'priority' | 'keyed' | 'simple' | 'kazoo'

const ITEMS: readonly (readonly [ItemKind, RegExp])[] = [
  ['plain', new RegExp(`^queue-${SEQ}`)],
  ['simple', new RegExp(`^qn-${SEQ}`)],
  ['kazoo', new RegExp(String.raw`^entry-\d{3}-${SEQ}`)],
  ['priority', new RegExp(`^queue-[01][0-9A-F]{8}${SEQ}`)],
  ['keyed', new RegExp(String.raw`^queue-\|[^|]*\|${SEQ}`)],
]

export interface ItemName {
  /** The key of a `keyed` item is the due time in a delay queue, and the id in an id queue. */
  readonly kind: ItemKind
  readonly sequence: string
}

export function parseItem(name: string): ItemName | undefined {
  for (const [kind, pattern] of ITEMS) {
    const sequence = pattern.exec(name)?.[1]
    if (sequence !== undefined) return { kind, sequence }
  }
  return undefined
}
