const WORDS = ['WARN', 'ERROR', 'FATAL', 'SEVERE', 'Exception', 'Error']

/** Finds the words that mark a warning, an error or an exception. Most are too short for the literal search. */
export class Triggers {
  /** The position of the next word, or infinity. */
  next = -1
  private readonly text: string
  private readonly positions = WORDS.map(() => -1)

  constructor(text: string, from: number) {
    this.text = text
    this.skipTo(from)
  }

  skipTo(from: number): void {
    const { positions } = this
    this.next = Number.POSITIVE_INFINITY
    for (let i = 0; i < WORDS.length; i++) {
      if (positions[i]! < from) {
        const at = this.text.indexOf(WORDS[i]!, from)
        positions[i] = at === -1 ? Number.POSITIVE_INFINITY : at
      }
      if (positions[i]! < this.next) this.next = positions[i]!
    }
  }
}
