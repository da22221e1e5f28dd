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
  const words: string[] = []
  let word: string | undefined
  for (const [part] of line.matchAll(POSIX_PART)) {
    if (/^\s/.test(part)) {
      if (word !== undefined) words.push(word)
      word = undefined
    } else {
      word = (word ?? '') + unquoted(part)
    }
  }
  if (word !== undefined) words.push(word)
  return { words, open: word !== undefined }
}

function unquoted(part: string): string {
  const isEscaped = part.length > 1 && part.startsWith('\\')
  return isEscaped ? part[1]! : part.replace(QUOTATION, '$2')
}

/** How an interactive shell of zkops splits a line, and how it writes a completed path. */
export interface LineSyntax {
  /** `isUnbalanced` says that a quote has no end. */
  split(line: string): ShellWords & { readonly isUnbalanced?: boolean }
  escape(path: string): string
}

export const POSIX_SYNTAX: LineSyntax = { split: shellWords, escape: (path) => path.replace(/[\s\\'"]/g, '\\$&') }

/** Has one group for each form of a word: in double quotes, in single quotes, and without quotes. */
const ZKCLI_WORD = /"((?:\\"|[^"])*)"(?= |\t|$)|'([^']*)'(?= |\t|$)|((?:\\ |[^ \t])+)/g

function zkCliWord([, doubleQuoted, singleQuoted, bareWord]: RegExpMatchArray): string {
  if (doubleQuoted !== undefined) return doubleQuoted.replaceAll('\\"', '"')
  if (singleQuoted !== undefined) return singleQuoted
  return bareWord!.replaceAll('\\ ', ' ')
}

/** As in zkCli.sh, quotes count only around a whole word, so that JSON keeps its own. A backslash can escape a space. */
export const ZKCLI_SYNTAX: LineSyntax = {
  split(line) {
    const matches = [...line.matchAll(ZKCLI_WORD)]
    const lastMatch = matches.at(-1)
    return {
      words: matches.map(zkCliWord),
      open: lastMatch !== undefined && lastMatch.index + lastMatch[0].length === line.length,
      isUnbalanced: matches.some(([, , , bareWord = '']) => /^['"]/.test(bareWord)),
    }
  },
  escape: (path) => path.replaceAll(' ', '\\ '),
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
