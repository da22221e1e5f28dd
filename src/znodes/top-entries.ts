/* A ranking of bounded size. Callers check `minimum` first, so that they create only entries that qualify. */

/** Collects the `limit` entries with the highest positive values. Ties keep the earlier entry. */
export function topEntries<T>(limit: number) {
  const ranking: { readonly value: number; readonly entry: T }[] = []
  let minValue = 0
  return {
    /** The value that a new entry must exceed. */
    minimum: () => minValue,
    put(value: number, entry: T) {
      const at = ranking.findIndex((ranked) => ranked.value < value)
      ranking.splice(at === -1 ? ranking.length : at, 0, { value, entry })
      if (ranking.length > limit) ranking.pop()
      // A full ranking admits only values above its last one. With a limit of 0, it admits none.
      if (ranking.length === limit) minValue = ranking.at(-1)?.value ?? Number.POSITIVE_INFINITY
    },
    all: () => ranking.map(({ entry }) => entry),
  }
}
