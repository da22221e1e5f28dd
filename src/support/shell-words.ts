/** A line split into words as a shell splits it: at whitespace that is not quoted or escaped. */
export interface ShellWords {
  readonly words: readonly string[]
  /** The line ends inside its last word. */
  readonly open: boolean
}

/** An escaped character, a quotation that may lack its end, whitespace, or any other character. */
const POSIX_PART = /\\.|'[^']*'?|"[^"]*"?|\s+|./gs

const QUOTATION = /^(['"])(.*?)\1?$/s

export function shellWords(line: string): ShellWords {
  const typedWords = posixTypedWords(line)
  const last = typedWords.at(-1)
  return {
    words: typedWords.map(({ text }) => text.replace(POSIX_PART, unquoted)),
    open: last !== undefined && last.at + last.text.length === line.length,
  }
}

function unquoted(part: string): string {
  const isEscaped = part.length > 1 && part.startsWith('\\')
  return isEscaped ? part[1]! : part.replace(QUOTATION, '$2')
}

/** A word as it was typed, with its quotes, and its position in the line. */
export interface TypedWord {
  readonly text: string
  readonly at: number
}

function posixTypedWords(line: string): TypedWord[] {
  const words: TypedWord[] = []
  for (const { 0: part, index } of line.matchAll(POSIX_PART)) {
    if (/^\s/.test(part)) continue
    const last = words.at(-1)
    if (last !== undefined && last.at + last.text.length === index)
      words[words.length - 1] = { ...last, text: last.text + part }
    else words.push({ text: part, at: index })
  }
  return words
}

/** How an interactive shell of zkops splits a line, and how it writes a completed path. */
export interface LineSyntax {
  /** `isUnbalanced` says that a quote has no end. */
  split(line: string): ShellWords & { readonly isUnbalanced?: boolean }
  /** One entry for each word of `split`. */
  typedWords(line: string): readonly TypedWord[]
  /** The word in which the line ends, as it was typed and as it is meant. Both are empty after a space. */
  lastWord(line: string): readonly [typed: string, word: string]
  /** Writes the paths that complete a word alike, so that they keep their common start. */
  escape(paths: readonly string[]): string[]
}

export const POSIX_SYNTAX: LineSyntax = {
  split: shellWords,
  typedWords: posixTypedWords,
  lastWord(line) {
    const { words, open } = shellWords(line)
    return [/(?:\\.|[^\s\\])*$/s.exec(line)![0], open ? words.at(-1)! : '']
  },
  escape: (paths) => paths.map((path) => path.replace(/[\s\\'"*?]|^[|>]/g, '\\$&')),
}

/**
 * Has one group for each form of a word: in double quotes, in single quotes, and without quotes. A loop over an
 * alternative would need stack for each character.
 */
const ZKCLI_WORD = /"((?:[^"]*\\")*[^"]*)"(?= |\t|$)|'([^']*)'(?= |\t|$)|([^ \t]+)/g

const zkCliWord = ([, doubleQuoted, singleQuoted, bareWord]: RegExpMatchArray): string =>
  doubleQuoted?.replaceAll('\\"', '"') ?? singleQuoted ?? bareWord!

const lacksClosingQuote = ([, , , bareWord = '']: RegExpMatchArray): boolean => /^['"]/.test(bareWord)

/** As in zkCli.sh, quotes count only around a whole word, so that JSON keeps its own, and a backslash is plain text. */
export const ZKCLI_SYNTAX: LineSyntax = {
  split(line) {
    const matches = [...line.matchAll(ZKCLI_WORD)]
    const lastMatch = matches.at(-1)
    return {
      words: matches.map(zkCliWord),
      open: lastMatch !== undefined && lastMatch.index + lastMatch[0].length === line.length,
      isUnbalanced: matches.some(lacksClosingQuote),
    }
  },
  typedWords: (line) => [...line.matchAll(ZKCLI_WORD)].map(({ 0: text, index }) => ({ text, at: index })),
  lastWord(line) {
    const matches = [...line.matchAll(ZKCLI_WORD)]
    const unfinished = matches.find(lacksClosingQuote)
    if (unfinished !== undefined) {
      // The user has not closed the quote yet, or has typed on after a completed parent.
      const typed = line.slice(unfinished.index)
      return [typed, typed.replaceAll(typed[0]!, '')]
    }
    return ZKCLI_SYNTAX.split(line).open ? [matches.at(-1)![0], zkCliWord(matches.at(-1)!)] : ['', '']
  },
  escape(paths) {
    const needsQuotes = paths.some((path) => /^['"|>]|[ \t]/.test(path))
    return paths.map((path) => (needsQuotes ? `"${path.replaceAll('"', '\\"')}"` : path))
  },
}

/** Matches a word that needs no quoting. */
export const PLAIN_WORD = /^[\w@%+=:,./-]+$/

/** Quotes any text as a single word for a POSIX shell. */
export function quoted(word: string): string {
  if (PLAIN_WORD.test(word)) return word
  // A word that is already quoted for a second shell, as with ssh, is easier to read in double quotes.
  if (/^'[^"$`\\!]*'$/.test(word)) return `"${word}"`
  return `'${word.replaceAll("'", `'\\''`)}'`
}

/** Escapes text for the inside of a shell's double quotes. */
export const escapeInQuotes = (text: string): string => text.replace(/["$`\\]/g, '\\$&')

/** A command line whose words are each quoted. */
export const call = (...words: readonly (string | number)[]): string => words.map((word) => quoted(`${word}`)).join(' ')

/** A format with which `printf` prints exactly these bytes. */
export const printfFormat = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('')
