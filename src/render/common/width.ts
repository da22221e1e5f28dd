import type * as StringWidth from 'string-width'
import { requireLibrary } from '../../support/require-library.ts'

/** ASCII, Latin letters, and the punctuation, arrows, operators, lines and shapes that zkops prints: one column each. */
const NARROW = /^[ -~\xa0-\xac\xae-\u024f\u2010-\u2027\u2190-\u21ff\u2200-\u22ff\u2500-\u25fc\u2713\u2717]*$/
/** Kana, ideographs and Hangul syllables: two columns each. string-width needs 20 µs for a name that has them. */
const WIDE = /[\u3041-\u3096\u30a1-\u30fc\u4e00-\u9fff\uac00-\ud7a3]/g
const COLORS = /\x1b\[[\d;]*m/g
/** Includes the preceding character, which a combining mark or a keycap belongs to. */
const NON_ASCII_RUN = /[ -~]?[^ -~]+/g

const runWidths = new Map<string, number>()
let library: typeof StringWidth | undefined

/** The terminal columns that a line occupies. Colours take none; CJK characters and emoji take two. */
export function displayWidth(text: string): number {
  if (NARROW.test(text)) return text.length
  const plain = text.replace(COLORS, '')
  const narrow = plain.replace(WIDE, '  ')
  if (NARROW.test(narrow)) return narrow.length
  return plain.replace(NON_ASCII_RUN, (run) => ' '.repeat(runWidth(run))).length
}

/** Cached, because the names in a long table tend to repeat the same few emoji. */
function runWidth(run: string): number {
  // Initializing string-width takes about 60 ms.
  library ??= requireLibrary<typeof StringWidth>('string-width')
  return runWidths.getOrInsertComputed(run, () => library!.default(run))
}

export function widest(texts: readonly string[]): number {
  return texts.reduce((max, text) => Math.max(max, displayWidth(text)), 0)
}

/** Like `padEnd`, or `padStart` if `right`, by display width. */
export function padded(text: string, width: number, right: boolean = false): string {
  const blanks = ' '.repeat(Math.max(0, width - displayWidth(text)))
  return right ? blanks + text : text + blanks
}
