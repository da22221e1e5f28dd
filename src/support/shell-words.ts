/** A line split into words as a shell splits it: at whitespace that is not quoted or escaped. */
export interface ShellWords {
  readonly words: readonly string[]
  /** The line ends inside its last word. */
  readonly open: boolean
}

export function shellWords(line: string): ShellWords {
  const words: string[] = []
  let word: string | undefined
  for (const [part] of line.matchAll(/\\.|'[^']*'?|"[^"]*"?|\s+|./gs)) {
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
  return isEscaped ? part[1]! : part.replace(/^(['"])(.*?)\1?$/s, '$2')
}

/** How an interactive shell of zkops splits a line, and how it writes a completed path. */
export interface LineSyntax {
  /** `isUnbalanced` says that a quote has no end. */
  split(line: string): ShellWords & { readonly isUnbalanced?: boolean }
  escape(path: string): string
}

export const POSIX_SYNTAX: LineSyntax = { split: shellWords, escape: (path) => path.replace(/[\s\\'"]/g, '\\$&') }

/** As in zkCli.sh, quotes count only around a whole word, so that JSON keeps its own. A backslash can escape a space. */
export const ZKCLI_SYNTAX: LineSyntax = {
  split(line) {
    const matches = [...line.matchAll(/"((?:\\"|[^"])*)"(?= |\t|$)|'([^']*)'(?= |\t|$)|((?:\\ |[^ \t])+)/g)]
    const last = matches.at(-1)
    return {
      words: matches.map(
        ([, double, single, plain]) => double?.replaceAll('\\"', '"') ?? single ?? plain!.replaceAll('\\ ', ' '),
      ),
      open: last !== undefined && last.index + last[0].length === line.length,
      isUnbalanced: matches.some(([, , , plain = '']) => /^['"]/.test(plain)),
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
