/*
 * Splits a JAAS file into words, quoted strings and punctuation, and drops its comments. Strict mode accepts only the
 * tokens that Java does. Errors never quote the input, because any token may be a password.
 */

interface Token {
  readonly kind: 'word' | 'string' | '{' | '}' | ';' | '=' | 'end'
  readonly text: string
  readonly line: number
}

export class JaasSyntaxError extends Error {
  readonly line: number

  constructor(message: string, line: number) {
    super(message)
    this.line = line
  }
}

/** A stream of tokens with one token of lookahead, `next`. */
export class Tokens {
  private readonly source: Iterator<Token, Token>
  next: Token
  readonly isStrict: boolean

  constructor(text: string, isStrict: boolean) {
    this.isStrict = isStrict
    this.source = tokenize(text, isStrict)
    this.next = this.source.next().value
  }

  /** Consumes the next token if it has this kind, and returns whether it has. The end token is never consumed. */
  skip(kind: Token['kind']): boolean {
    if (this.next.kind !== kind) return false
    if (kind !== 'end') this.next = this.source.next().value
    return true
  }

  /** Consumes and returns a token of one of the kinds. Otherwise throws an error that says what was expected. */
  expect(description: string, ...kinds: readonly Token['kind'][]): Token {
    const token = this.next
    if (kinds.some((kind) => this.skip(kind))) return token
    throw new JaasSyntaxError(`expected ${description}${token.kind === 'end' ? ', but the file ends' : ''}`, token.line)
  }
}

const BLANK_OR_LINE_COMMENT = /(\s+|\/\/[^\n]*|#[^\n]*)/
const BLOCK_COMMENT_START = /(\/\*)/
const PUNCTUATION = /([{};=])/
const QUOTE = /(["'])/
/** A slash belongs to a word unless it starts a comment. */
const WORD = /(?:[^\s{};="'/]|\/(?![/*]))+/
/** Each alternative except the last has one capture group. */
const TOKEN = [BLANK_OR_LINE_COMMENT, BLOCK_COMMENT_START, PUNCTUATION, QUOTE, WORD]
  .map(({ source }) => source)
  .join('|')

/** The tokens that Java itself accepts: no `#` comment or single quote, and only words that resemble an identifier. */
const STRICT_TOKEN = /^(?:\s|\/[/*]|[{};="]|(?![\d.])[\w$*.\xa0-\uffff-]+$)/

function* tokenize(input: string, isStrict: boolean): Generator<Token, Token> {
  const text = input.replace(/\r\n?/g, '\n')
  const pattern = new RegExp(TOKEN, 'y')
  let line = 1
  for (let at = 0; at < text.length;) {
    pattern.lastIndex = at
    const [matched, blankOrLineComment, blockCommentStart, punctuation, quote] = pattern.exec(text)!
    if (isStrict && !STRICT_TOKEN.test(matched)) {
      throw new JaasSyntaxError('expected a word, a value in double quotes or a Java comment', line)
    }
    let end = at + matched.length
    if (blockCommentStart !== undefined) {
      end = findCommentEnd(text, end, line)
    } else if (quote !== undefined) {
      end = findStringEnd(text, at, line)
      yield { kind: 'string', text: unescapeString(text.slice(at + 1, end - 1)), line }
    } else if (blankOrLineComment === undefined) {
      yield { kind: (punctuation ?? 'word') as Token['kind'], text: matched, line }
    }
    line += countNewlines(text, at, end)
    at = end
  }
  return { kind: 'end', text: '', line }
}

function countNewlines(text: string, start: number, end: number): number {
  return text.slice(start, end).split('\n').length - 1
}

function findCommentEnd(text: string, start: number, line: number): number {
  const close = text.indexOf('*/', start)
  if (close === -1) throw new JaasSyntaxError('the comment is not closed', line)
  return close + '*/'.length
}

/** Returns the index after the closing quote. `start` is the index of the opening quote. */
function findStringEnd(text: string, start: number, line: number): number {
  for (let at = start + 1; at < text.length && text[at] !== '\n'; at++) {
    if (text[at] === text[start]) return at + 1
    if (text[at] === '\\') at++
  }
  throw new JaasSyntaxError('the closing quote is missing', line)
}

const OCTAL_OR_CHARACTER_ESCAPE = /\\(?:([0-3][0-7]{0,2}|[4-7][0-7]?)|(.))/gs
const ESCAPES: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }

function unescapeString(text: string): string {
  return text.replace(OCTAL_OR_CHARACTER_ESCAPE, (_, octal: string | undefined, char: string) =>
    octal === undefined ? (ESCAPES[char] ?? char) : String.fromCharCode(Number.parseInt(octal, 8)),
  )
}
