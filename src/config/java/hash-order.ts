/*
 * The iteration order of Java's hash tables. A server processes the keys of its file in this order, so the order
 * decides which invalid key is reported.
 *
 * Properties (Java 9 and later) is a ConcurrentHashMap(8): a table of 16 that doubles when it is three quarters full.
 * A resize (transfer) splits each bin: the last run keeps its order, and the entries before it are reversed.
 * HashMap preserves the order within a bin.
 */

// The constants of ConcurrentHashMap, under their Java names.
const DEFAULT_CAPACITY = 16
const LOAD_FACTOR = 0.75
const TREEIFY_THRESHOLD = 8
const MIN_TREEIFY_CAPACITY = 64
const HASH_BITS = 0x7fffffff

interface Bin<K> {
  readonly hash: number
  readonly key: K
}

/** Returns the entrySet order of a Properties object into which `keys` were inserted in the given order. */
export function propertiesOrder(keys: Iterable<string>): string[] {
  let table: Bin<string>[][] = emptyTable(DEFAULT_CAPACITY)
  const seen = new Set<string>()
  for (const key of keys) {
    if (seen.has(key)) continue
    seen.add(key)
    const hash = spread(stringHash(key)) & HASH_BITS
    const bin = table[hash & (table.length - 1)]!
    bin.push({ hash, key })
    // A bin of nine entries also resizes a small table (treeifyBin).
    if (bin.length > TREEIFY_THRESHOLD && table.length < MIN_TREEIFY_CAPACITY) table = transfer(table)
    while (seen.size >= table.length * LOAD_FACTOR) table = transfer(table)
  }
  return table.flat().map(({ key }) => key)
}

/** Keys of a HashMap<Long, …> in the order of its entrySet. */
export function longMapOrder(keys: Iterable<bigint>): bigint[] {
  return hashMapOrder(keys, (key) => {
    const bits = BigInt.asUintN(64, key)
    return Number(BigInt.asIntN(32, bits ^ (bits >> 32n)))
  })
}

/** Returns the iteration order of a HashSet<String>. */
export function stringSetOrder(strings: Iterable<string>): string[] {
  return hashMapOrder(strings, stringHash)
}

function hashMapOrder<K>(keys: Iterable<K>, hashOf: (key: K) => number): K[] {
  const distinct = [...new Set(keys)]
  let size = DEFAULT_CAPACITY
  while (distinct.length > size * LOAD_FACTOR) size *= 2
  const binOf = (key: K): number => spread(hashOf(key)) & (size - 1)
  return distinct.sort((a, b) => binOf(a) - binOf(b))
}

function emptyTable<K>(size: number): Bin<K>[][] {
  return Array.from({ length: size }, () => [])
}

function transfer<K>(table: readonly Bin<K>[][]): Bin<K>[][] {
  const size = table.length
  const next: Bin<K>[][] = emptyTable(2 * size)
  for (const [i, bin] of table.entries()) {
    let lastRun = bin.length - 1
    while (lastRun > 0 && (bin[lastRun - 1]!.hash & size) === (bin[lastRun]!.hash & size)) lastRun--
    for (const node of bin.slice(Math.max(0, lastRun))) next[i + (node.hash & size)]!.push(node)
    for (const node of bin.slice(0, Math.max(0, lastRun))) next[i + (node.hash & size)]!.unshift(node)
  }
  return next
}

function spread(hash: number): number {
  return hash ^ (hash >>> 16)
}

function stringHash(text: string): number {
  let hash = 0
  for (let i = 0; i < text.length; i++) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0
  return hash
}
