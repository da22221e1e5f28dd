/* Samples of matrices and sweeps that are too large for a tier. */
import { FULL, seeded } from '../fixtures/fixtures.ts'

/** Selects a few cases that together have every value of every dimension. The full tier runs all cases. */
export function covering<T>(cases: readonly T[], dimensionsOf: (one: T) => readonly unknown[]): readonly T[] {
  if (FULL) return cases
  const seen = new Set<string>()
  const unseen = (one: T) =>
    dimensionsOf(one)
      .map((value, dimension) => `${dimension} ${value}`)
      .filter((key) => !seen.has(key))
  const selected: T[] = []
  for (;;) {
    const best = cases.reduce((a, b) => (unseen(b).length > unseen(a).length ? b : a))
    if (unseen(best).length === 0) return selected
    for (const key of unseen(best)) seen.add(key)
    selected.push(best)
  }
}

/** Selects `count` evenly spaced cases of a sweep. A new ZKOPS_MODEL_SEED shifts the selection. */
export function evenlySpaced<T>(cases: readonly T[], count: number): readonly T[] {
  const stride = Math.ceil(cases.length / count)
  const offset = Math.floor(seeded(Number(process.env.ZKOPS_MODEL_SEED ?? 1))() * stride)
  return cases.filter((_, i) => i % stride === offset)
}
