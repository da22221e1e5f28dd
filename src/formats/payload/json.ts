/*
 * Parses JSON so that it can be printed again. Numbers that a double cannot represent become strings, and nesting that
 * is too deep for a recursive writer is rejected.
 */
const MAX_DEPTH = 500
/** Limits the size after indentation, which grows with the depth of each value. */
const MAX_INDENTED = 1 << 26
/** A number with 16 digits, or with three digits of exponent, may not fit in a double. */
const LARGE_NUMBER = /\d{16}|\d[eE]\+?\d{3}/
const ESCAPE_QUOTE_OR_NUMBER = /\\.|"|-?\d[\d.eE+-]*/g

/** Returns null for invalid JSON. `maxIndented` limits the estimated length with an indentation of two spaces. */
export function parseJson(text: string, maxIndented = MAX_INDENTED): { readonly value: unknown } | null {
  if (isTooDeep(text, Math.min(MAX_DEPTH, maxIndented / text.length))) return null
  try {
    // The original text is always parsed first, because quoting its numbers could make invalid JSON valid.
    const value: unknown = JSON.parse(text)
    return { value: LARGE_NUMBER.test(text) ? JSON.parse(quoteInexactNumbers(text)) : value }
  } catch {
    return null
  }
}

/** A number, true, false or null, or else an empty object or array. */
const ATOM = /[\w.+-]+|\{\s*\}|\[\s*\]/y

/** Indents valid JSON, and changes nothing but whitespace. Parsing would round numbers, and sort or drop keys. */
export function indentJson(text: string): string {
  let indented = ''
  let depth = 0
  const lineBreak = (depthChange: number): string => {
    depth += depthChange
    return `\n${'  '.repeat(depth)}`
  }
  for (let at = 0; at < text.length;) {
    const token = tokenAt(text, at)
    at += token.length
    if (token === '{' || token === '[') indented += token + lineBreak(1)
    else if (token === '}' || token === ']') indented += lineBreak(-1) + token
    else if (token === ',') indented += token + lineBreak(0)
    else if (token === ':') indented += ': '
    else indented += token.startsWith('"') ? token : token.replace(/\s/g, '')
  }
  return indented
}

function tokenAt(text: string, at: number): string {
  if (text[at] === '"') return text.slice(at, closingQuote(text, at + 1) + 1)
  ATOM.lastIndex = at
  return ATOM.exec(text)?.[0] ?? text[at]!
}

/** `text` must be JSON. */
function quoteInexactNumbers(text: string): string {
  let inString = false
  return text.replace(ESCAPE_QUOTE_OR_NUMBER, (token) => {
    if (token === '"') inString = !inString
    else if (!inString && !isExact(token)) return `"${token}"`
    return token
  })
}

function isExact(number: string): boolean {
  const value = Number(number)
  return /^-?\d+$/.test(number) ? Number.isSafeInteger(value) : Number.isFinite(value)
}

function isTooDeep(text: string, maxDepth: number): boolean {
  // Each level of valid JSON takes two characters, so a short text needs no scan.
  return text.length > 2 * maxDepth && depthOf(text) > maxDepth
}

function depthOf(text: string): number {
  let depth = 0
  let deepest = 0
  for (let i = 0; i < text.length; i++) {
    const char = text[i]
    if (char === '"') {
      i = closingQuote(text, i + 1)
    } else if (char === '{' || char === '[') {
      depth++
      deepest = Math.max(deepest, depth)
    } else if (char === '}' || char === ']') {
      depth--
    }
  }
  return deepest
}

/** Returns a position after the text if the string does not end. */
function closingQuote(text: string, from: number): number {
  let at = from
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1
  return at
}
