import { seeded } from '../helpers/fixtures/fixtures.ts'

export class Dice {
  readonly #next: () => number

  constructor(seed: number) {
    this.#next = seeded(seed)
  }

  chance(probability: number): boolean {
    return this.#next() < probability
  }

  below(count: number): number {
    return Math.floor(this.#next() * count)
  }

  /** Repeating an option makes it more likely. */
  pick<const T>(...options: readonly T[]): T {
    return options[this.below(options.length)]!
  }

  /** Never empty. */
  subset<T>(options: readonly T[], probability: number): readonly T[] {
    const chosen = options.filter(() => this.chance(probability))
    return chosen.length > 0 ? chosen : [this.pick(...options)]
  }
}
