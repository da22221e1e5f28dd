/** Like `Map.groupBy`, but items with an undefined key are omitted. */
export function groupDefinedBy<T, K>(
  items: Iterable<T>,
  keyOf: (item: T) => K | undefined,
): ReadonlyMap<K, readonly T[]> {
  const groups = Map.groupBy(items, (item) => keyOf(item))
  groups.delete(undefined)
  return groups as Map<K, T[]>
}

/** Splits items into runs, in order. An item joins the run of the previous one if it `continues` that. */
export function runsOf<T>(items: Iterable<T>, continues: (previous: T, item: T) => boolean): T[][] {
  const runs: T[][] = []
  for (const item of items) {
    const last = runs.at(-1)
    if (last !== undefined && continues(last.at(-1)!, item)) last.push(item)
    else runs.push([item])
  }
  return runs
}

/** Keeps the last item of each key, in order of each key's first occurrence. */
export function distinctBy<T>(items: readonly T[], keyOf: (item: T) => unknown): T[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()]
}
