/*
 * Tells the words of zkops from the names, paths and values in the same sentence. Advice is searched for only in the
 * masked sentence, so a name cannot pass for advice, whatever it contains.
 */

import { seenPaths } from '../../support/seen-paths.ts'
import type { Invocation } from './invocation.ts'

/** The two forms that `quoted` gives a word with special characters. An apostrophe follows a letter, so it opens none. */
const SINGLE_QUOTED = /'[^']*'(?:\\''[^']*')*/.source
const DOUBLE_QUOTED = /"'[^"]*'"/.source
const QUOTED_WORD = String.raw`(?<=^|[\s=:("])(?:${DOUBLE_QUOTED}|${SINGLE_QUOTED})(?=$|[\s.,;:)"])`
const HAS_SEVERAL_WORDS = /[\s'"]/

/** The run, and the further text of users that the advice may repeat. */
export type TextContext = Pick<Invocation, 'argv' | 'selection' | 'userText'>

/** The names in a path, each with its slash. They also occur in the paths above, below and beside it. */
export function namesIn(path: string): string[] {
  return path.split('/').flatMap((name) => (HAS_SEVERAL_WORDS.test(name) ? [`/${name}`] : []))
}

/** Returns a text of the same length, with underscores in place of every quoted word and known name. */
export function maskUserText(text: string, { argv, selection, userText = [] }: TextContext): string {
  const paths = [...argv, selection?.inventory ?? '', ...seenPaths()]
  const names = [...paths.flatMap(namesIn), ...userText].filter(
    (name) => HAS_SEVERAL_WORDS.test(name) && text.includes(name),
  )
  // One pass from the left keeps a quote in a name from opening a word, and a name in a word from closing it.
  const patterns = [...names.sort((a, b) => b.length - a.length).map(RegExp.escape), QUOTED_WORD]
  return text.replace(new RegExp(patterns.join('|'), 'g'), (match) => '_'.repeat(match.length))
}

/** Like `replaceAll`, but finds only the words of zkops. If `rewrite` returns undefined, the match is kept. */
export function replaceOwnWords(
  text: string,
  context: TextContext,
  pattern: RegExp,
  rewrite: (match: RegExpExecArray) => string | undefined,
): string {
  let result = ''
  let end = 0
  for (const match of maskUserText(text, context).matchAll(pattern)) {
    result += text.slice(end, match.index) + (rewrite(match) ?? match[0])
    end = match.index + match[0].length
  }
  return result + text.slice(end)
}
