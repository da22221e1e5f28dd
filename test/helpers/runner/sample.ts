/* Samples of matrices and sweeps that are too large for a tier. */
import { FULL, seeded } from '../fixtures/fixtures.ts'

export const SEED = Number(process.env.ZKOPS_MODEL_SEED ?? 1)

/** Selects a few cases that together have every value of every dimension. The full tier runs all cases. */
export function covering<T>(cases: readonly T[], dimensionsOf: (item: T) => readonly unknown[]): readonly T[] {
  if (FULL) return cases
  const seen = new Set<string>()
  const unseen = (item: T) =>
    dimensionsOf(item)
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
  const offset = Math.floor(seeded(SEED)() * stride)
  return cases.filter((_, i) => i % stride === offset)
}

/** Like `evenlySpaced`, except that the full tier runs all cases. */
export function sampled<T>(cases: readonly T[], count: number): readonly T[] {
  return FULL ? cases : evenlySpaced(cases, count)
}

/**
 * Selects the steps of a command, counted from 1, at which to inject a fault: about `count` evenly spaced ones, and the
 * last, which alone finds the change complete. The full tier takes every step.
 */
export function faultSteps(steps: number, count: number): readonly number[] {
  const earlier = Array.from({ length: steps - 1 }, (_, i) => i + 1)
  return [...sampled(earlier, count), steps]
}

/**
 * Selects the releases for a scenario from those that have its feature, which are ordered from the oldest. The full
 * tier runs the oldest, the newest and one in between; consecutive values of ZKOPS_MODEL_SEED reach all of those. The
 * other tiers run `usual`, which defaults to the newest.
 */
export function scenarioReleases<T>(releases: readonly T[], usual: readonly T[] = releases.slice(-1)): readonly T[] {
  if (!FULL) return usual
  const between = releases.slice(1, -1)
  if (between.length === 0) return releases
  // Counting from the end makes the default seed select the second newest line.
  return [releases[0]!, between.at(-(SEED % between.length))!, releases.at(-1)!]
}
