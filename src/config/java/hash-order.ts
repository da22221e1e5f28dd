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

interface HashNode<K> {
  readonly hash: number
  readonly key: K
}

/** Returns the entrySet order of a Properties object into which `keys` were inserted in the given order. */
export function propertiesOrder(keys: Iterable<string>): string[] {
  let table: HashNode<string>[][] = emptyTable(DEFAULT_CAPACITY)
  const seenKeys = new Set<string>()
  for (const key of keys) {
    if (seenKeys.has(key)) continue
    seenKeys.add(key)
    const hash = spread(stringHash(key)) & HASH_BITS
    const bin = table[hash & (table.length - 1)]!
    bin.push({ hash, key })
    // A bin of nine entries also resizes a small table (treeifyBin).
    if (bin.length > TREEIFY_THRESHOLD && table.length < MIN_TREEIFY_CAPACITY) table = transfer(table)
    while (seenKeys.size >= table.length * LOAD_FACTOR) table = transfer(table)
  }
  return table.flat().map(({ key }) => key)
}

/** Keys of a HashMap<Long, …> in the order of its entrySet. */
export function longMapOrder(keys: Iterable<bigint>): bigint[] {
  return hashMapOrder(keys, (key) => {
    // Long.hashCode.
    const bits = BigInt.asUintN(64, key)
    return Number(BigInt.asIntN(32, bits ^ (bits >> 32n)))
  })
}

/** Returns the iteration order of a HashSet<String>. */
export function stringSetOrder(strings: Iterable<string>): string[] {
  return hashMapOrder(strings, stringHash)
}

function hashMapOrder<K>(keys: Iterable<K>, hashOf: (key: K) => number): K[] {
  const distinctKeys = [...new Set(keys)]
  let size = DEFAULT_CAPACITY
  while (distinctKeys.length > size * LOAD_FACTOR) size *= 2
  const binOf = (key: K): number => spread(hashOf(key)) & (size - 1)
  return distinctKeys.sort((a, b) => binOf(a) - binOf(b))
}

function emptyTable<K>(size: number): HashNode<K>[][] {
  return Array.from({ length: size }, () => [])
}

function transfer<K>(table: readonly HashNode<K>[][]): HashNode<K>[][] {
  const size = table.length
  const newTable: HashNode<K>[][] = emptyTable(2 * size)
  for (const [i, bin] of table.entries()) {
    // One more bit of the hash decides whether a node stays in bin `i` or moves to bin `i + size`.
    const newIndex = (node: HashNode<K>): number => i + (node.hash & size)
    let lastRunStart = Math.max(0, bin.length - 1)
    while (lastRunStart > 0 && newIndex(bin[lastRunStart - 1]!) === newIndex(bin[lastRunStart]!)) lastRunStart--
    for (const node of bin.slice(lastRunStart)) newTable[newIndex(node)]!.push(node)
    for (const node of bin.slice(0, lastRunStart)) newTable[newIndex(node)]!.unshift(node)
  }
  return newTable
}

/** HashMap.hash. */
function spread(hash: number): number {
  return hash ^ (hash >>> 16)
}

/** String.hashCode. */
function stringHash(text: string): number {
  let hash = 0
  for (let i = 0; i < text.length; i++) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0
  return hash
}
