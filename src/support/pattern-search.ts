/*
 * Searches a long text for a regular expression with many alternatives. V8 tries each of them at every position, which
 * takes ten times as long as a table lookup. Here the next three characters, the prefix, decide whether the expression
 * is tried at all. Each such verdict is derived once from the expression itself.
 */

const PREFIX_LENGTH = 3
/** A prefix is a little-endian integer with seven bits of two bytes, and five of the third to keep the table small. */
const PREFIX_MASK = 0x1f7f7f
const THIRD_CHAR_HIGH_BITS = [0x00, 0x20, 0x40, 0x60]
const WINDOW_CHARS = 1 << 16
/** The inner loop reads beyond the end of the window. */
const MARGIN_BYTES = 8

const UNTESTED = 0
const STARTS_NO_MATCH = 1
const MAY_START_MATCH = 2

const CLASS = String.raw`\[(?:\\.|[^\]\\])+\]`
const LOOKAROUND = new RegExp(String.raw`\(\?<?[=!]${CLASS}\)`, 'g')
/** Captures the syntax that matches no character. The other alternatives match one. */
const TOKEN = new RegExp(String.raw`(\(\?:|[()|?*+]|\{[\d,]+\})|${CLASS}|\\?.`, 'g')

export class PatternSearch {
  readonly #pattern: RegExp
  /** Also matches a text that ends in the middle of a match. */
  readonly #partialPattern: RegExp
  /** Indexed by prefix. */
  readonly #verdicts = new Uint8Array(PREFIX_MASK + 1)
  readonly #window = Buffer.alloc(WINDOW_CHARS + MARGIN_BYTES)
  readonly #view = new DataView(this.#window.buffer)

  /**
   * `source` ignores case, and must match only ASCII. It may have classes, groups that do not capture, quantifiers, and
   * lookarounds of one class.
   */
  constructor(source: string) {
    const partialSource = source.replace(LOOKAROUND, '').replace(TOKEN, (token, syntax) => syntax ?? `(?:${token}|$)`)
    this.#pattern = new RegExp(source, 'iy')
    this.#partialPattern = new RegExp(`^(?:${partialSource})`, 'i')
  }

  /** Calls `onMatch` with the start of each match. It returns the later position at which the search continues. */
  scan(text: string, onMatch: (at: number) => number): void {
    let from = 0
    while (from < text.length) {
      const length = Math.min(WINDOW_CHARS, text.length - from)
      // Other characters lose their high bits, and stale bytes follow the text. Both can only add candidates.
      this.#window.write(text.slice(from, from + length + PREFIX_LENGTH), 'latin1')
      let at = 0
      while (at < length) {
        at = skipNonMatches(this.#view, this.#verdicts, at, length)
        if (at >= length) break
        this.#pattern.lastIndex = from + at
        at = this.#mayStartMatch(at) && this.#pattern.test(text) ? onMatch(from + at) - from : at + 1
      }
      from += at
    }
  }

  #mayStartMatch(at: number): boolean {
    const prefix = this.#view.getInt32(at, true) & PREFIX_MASK
    if (this.#verdicts[prefix] === UNTESTED) {
      const mayStart = THIRD_CHAR_HIGH_BITS.some((bits) =>
        this.#partialPattern.test(String.fromCharCode(prefix & 0xff, (prefix >> 8) & 0xff, (prefix >> 16) | bits)),
      )
      this.#verdicts[prefix] = mayStart ? MAY_START_MATCH : STARTS_NO_MATCH
    }
    return this.#verdicts[prefix] === MAY_START_MATCH
  }
}

/**
 * The first position whose verdict is not STARTS_NO_MATCH, or `end`. Nearly all have it, so four are tested with one
 * branch. The constants are local, because the bundle turns those of a module into variables.
 */
function skipNonMatches(view: DataView, verdicts: Uint8Array, start: number, end: number): number {
  const mask = 0x1f7f7f satisfies typeof PREFIX_MASK
  const skipped = 1 satisfies typeof STARTS_NO_MATCH
  let at = start
  for (; at + 4 <= end; at += 4) {
    const first = view.getInt32(at, true)
    const third = view.getInt32(at + 2, true)
    const firstPair = verdicts[first & mask]! & verdicts[(first >> 8) & mask]!
    if ((firstPair & verdicts[third & mask]! & verdicts[(third >> 8) & mask]!) !== skipped) break
  }
  while (at < end && verdicts[view.getInt32(at, true) & mask] === skipped) at++
  return at
}
