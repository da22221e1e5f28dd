/*
 * Parses a properties file as java.util.Properties.load(InputStream) does (LineReader.readLine, load0, loadConvert).
 * Entries keep their byte offsets, so the comments and blank lines between them can be recovered.
 *
 *   logical line = natural lines joined where an odd number of backslashes ends one; blanks before each are skipped
 *   key          = up to the first = : blank tab or form feed without a backslash before it
 *   comment      = a line whose first character is # or !
 *   bytes        = ISO-8859-1, regardless of the file's actual encoding
 */

export interface PropertyEntry {
  readonly key: string
  readonly value: string
  /** The key and value as written, with escapes intact and continuation lines joined. */
  readonly rawKey: string
  readonly rawValue: string
  /** The 1-based natural line on which the entry starts. */
  readonly line: number
  /** The byte range, from the start of the first line through the last line ending. */
  readonly start: number
  readonly end: number
}

export interface PropertiesFile {
  readonly bytes: Uint8Array
  /** In file order, duplicates included. */
  readonly entries: readonly PropertyEntry[]
  /** The error that load() throws. Entries after it were not read. */
  readonly error: { readonly message: string; readonly line: number } | null
}

const MALFORMED = 'Malformed \\uxxxx encoding.'
const TAB = 9
const LF = 10
const FORM_FEED = 12
const CR = 13
const BLANK = 32
const HASH = 35
const BANG = 33
const BACKSLASH = 92

interface LogicalLine extends Pick<PropertyEntry, 'line' | 'start' | 'end'> {
  /** The text without continuation backslashes. */
  readonly text: string
}

export function parseProperties(bytes: Uint8Array): PropertiesFile {
  const entries: PropertyEntry[] = []
  for (const { text, line, start, end } of logicalLines(bytes)) {
    const { keyEnd, valueStart } = splitEntry(text)
    const rawKey = text.slice(0, keyEnd)
    const rawValue = text.slice(valueStart)
    const key = unescapeText(rawKey)
    const value = unescapeText(rawValue)
    if (key === undefined || value === undefined) return { bytes, entries, error: { message: MALFORMED, line } }
    entries.push({ key, value, rawKey, rawValue, line, start, end })
  }
  return { bytes, entries, error: null }
}

/** If a key occurs more than once, the last entry wins, as it does in a server. */
export function lastEntries(file: PropertiesFile): Map<string, PropertyEntry> {
  return new Map(file.entries.map((entry) => [entry.key, entry]))
}

// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: This loop runs per character and follows Java's LineReader.readLine branch by branch.
function* logicalLines(bytes: Uint8Array): Generator<LogicalLine> {
  const latin1 = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
  const end = bytes.length
  // Collect pieces in an array, because appending to and trimming a string would copy it each time.
  let pieces: string[] = []
  let textLength = 0
  let line = 1
  let firstLine = 1
  let start = 0
  // The start position for the next logical line.
  let nextEntry = { line: 1, start: 0 }
  let skipBlanks = true
  let isContinuation = false
  // Backslashes escape each other in pairs, so only an unpaired one continues the line.
  let endsInOddBackslash = false
  for (let at = 0; at < end;) {
    const from = at
    const code = latin1.charCodeAt(at++)
    const isLineEnd = code === LF || code === CR
    if (skipBlanks) {
      if (code === BLANK || code === TAB || code === FORM_FEED) continue
      if (!isContinuation && isLineEnd) {
        at = skipLineEnding(latin1, code, at)
        line++
        nextEntry = { line, start: at }
        continue
      }
      skipBlanks = false
      isContinuation = false
    }
    if (textLength === 0) {
      if (code === HASH || code === BANG) {
        at = skipLine(latin1, at)
        line++
        nextEntry = { line, start: at }
        skipBlanks = true
        continue
      }
      firstLine = nextEntry.line
      start = nextEntry.start
    }
    if (!isLineEnd) {
      // Copy everything up to the next line ending or backslash in one step.
      while (at < end && !isSpecial(latin1.charCodeAt(at)) && code !== BACKSLASH) at++
      pieces.push(latin1.slice(from, at))
      textLength += at - from
      endsInOddBackslash = code === BACKSLASH && !endsInOddBackslash
      continue
    }
    at = skipLineEnding(latin1, code, at)
    line++
    if (textLength === 0) {
      skipBlanks = true
      nextEntry = { line, start: at }
      continue
    }
    // Java checks for the end of the file before it skips the LF of a CRLF.
    if (endsInOddBackslash && from + 1 < end) {
      pieces.push(pieces.pop()!.slice(0, -1))
      textLength--
      skipBlanks = true
      isContinuation = true
      endsInOddBackslash = false
      continue
    }
    yield { text: joinPieces(pieces, endsInOddBackslash), line: firstLine, start, end: at }
    pieces = []
    textLength = 0
    endsInOddBackslash = false
    skipBlanks = true
    nextEntry = { line, start: at }
  }
  if (textLength > 0) yield { text: joinPieces(pieces, endsInOddBackslash), line: firstLine, start, end }
}

function joinPieces(pieces: readonly string[], endsInOddBackslash: boolean): string {
  const text = pieces.join('')
  return endsInOddBackslash ? text.slice(0, -1) : text
}

function isSpecial(code: number): boolean {
  return code === LF || code === CR || code === BACKSLASH
}

function skipLineEnding(text: string, code: number, at: number): number {
  return code === CR && text.charCodeAt(at) === LF ? at + 1 : at
}

function skipLine(text: string, from: number): number {
  let at = from
  while (at < text.length) {
    const code = text.charCodeAt(at++)
    if (code === LF || code === CR) return skipLineEnding(text, code, at)
  }
  return at
}

const KEY_TERMINATORS = '=: \t\f'
const SEPARATOR = /^[ \t\f]*[=:]?[ \t\f]*/

/** Finds the end of the key and the start of the value in a logical line. */
export function splitEntry(text: string): { keyEnd: number; valueStart: number } {
  let keyEnd = 0
  while (keyEnd < text.length && !KEY_TERMINATORS.includes(text[keyEnd]!)) {
    // A backslash makes the next character a part of the key.
    keyEnd += text[keyEnd] === '\\' ? 2 : 1
  }
  keyEnd = Math.min(keyEnd, text.length)
  const [separator] = SEPARATOR.exec(text.slice(keyEnd))!
  return { keyEnd, valueStart: keyEnd + separator.length }
}

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', r: '\r', n: '\n', f: '\f' }

/** Undefined for a malformed \uxxxx. */
function unescapeText(text: string): string | undefined {
  if (!text.includes('\\')) return text
  let isMalformed = false
  const unescapedText = text.replace(/\\(?:u([0-9a-fA-F]{4})|(.?))/gs, (_, hex: string | undefined, letter: string) => {
    // A u matches as a plain letter only if four hexadecimal digits do not follow it.
    isMalformed ||= letter === 'u'
    return hex === undefined ? (ESCAPES[letter] ?? letter) : String.fromCharCode(Number.parseInt(hex, 16))
  })
  return isMalformed ? undefined : unescapedText
}

/** Formats a `key=value` line, without a line ending, that parses back unchanged. Only Latin-1 is left unescaped. */
export function formatEntry(key: string, value: string): string {
  const text = escapeText(value, /\\/g)
  // The parser would skip a leading space as a part of the separator.
  const protectedText = text.startsWith(' ') ? `\\${text}` : text
  return `${escapeText(key, /[\\=: #!]/g)}=${protectedText}`
}

const CONTROL: Readonly<Record<string, string>> = { '\t': '\\t', '\n': '\\n', '\r': '\\r', '\f': '\\f' }

function escapeText(text: string, special: RegExp): string {
  return text.replace(special, '\\$&').replace(/[\u0000-\u001f\u007f]|[^\u0000-\u00ff]/g, (char) => {
    return CONTROL[char] ?? unicodeEscape(char)
  })
}

/** Escapes non-ASCII characters, because servers read the file as Latin-1. */
export function escapeNonAscii(text: string): string {
  return text.replace(/[\u0080-\uffff]/g, unicodeEscape)
}

function unicodeEscape(char: string): string {
  return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`
}
