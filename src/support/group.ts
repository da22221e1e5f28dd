/** Groups items by key, in order of each key's first occurrence. Items with an undefined key are omitted. */
export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K | undefined): ReadonlyMap<K, readonly T[]> {
  const groups = new Map<K, T[]>()
  for (const item of items) {
    const key = keyOf(item)
    if (key === undefined) continue
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [item])
    else group.push(item)
  }
  return groups
}

/** Splits items into runs, in order. Consecutive items that satisfy `isGroupable` share a run, and every other item has its own. */
export function runsOf<T>(items: Iterable<T>, isGroupable: (item: T) => boolean): readonly (readonly T[])[] {
  const runs: T[][] = []
  for (const item of items) {
    const last = runs.at(-1)
    if (last !== undefined && isGroupable(item) && isGroupable(last[0]!)) last.push(item)
    else runs.push([item])
  }
  return runs
}

/** Keeps the last item of each key, in order of each key's first occurrence. */
export function distinctBy<T>(items: readonly T[], keyOf: (item: T) => unknown): T[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()]
}

/** Like `Map.prototype.getOrInsertComputed`, which Node 20 lacks. */
export function getOrInsert<K, V>(
  map: { get(key: K): V | undefined; set(key: K, value: V): unknown },
  key: K,
  create: () => NoInfer<V>,
): V {
  let value = map.get(key)
  if (value === undefined) {
    value = create()
    map.set(key, value)
  }
  return value
}
