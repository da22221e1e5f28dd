/**
 * Compiles a glob for slash-separated paths. `*` matches within a component, `**` matches across components, `?`
 * matches one character, and `\` escapes the next character. The entire path must match, so `/app/**` matches the
 * descendants of /app. Matching is at most quadratic in the length of the path, regardless of the number of stars.
 */
export function pathGlob(pattern: string): (path: string) => boolean {
  const tokens = tokensOf(pattern)
  const literals = literalsOf(tokens)
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: This loop runs for each character of every path, so its state stays in local variables.
  return (path) => {
    // Most paths lack one of the literal parts, and a search for those is faster than the loop below.
    for (const literal of literals) if (!path.includes(literal)) return false
    let at = 0
    let token = 0
    // The backtracking point for the last star of each kind: the next token, and the end of the star's match.
    let star = { token: NO_STAR, at: 0 }
    let globstar = { token: NO_STAR, at: 0 }
    for (;;) {
      const expectedToken = tokens[token]
      if (expectedToken === STAR) {
        token++
        star = { token, at }
      } else if (expectedToken === GLOBSTAR) {
        token++
        globstar = { token, at }
        star = { token: NO_STAR, at: 0 }
      } else if (at === path.length) {
        return expectedToken === undefined
      } else if (expectedToken === ANY && path[at] !== '/') {
        const isSurrogatePair = path.codePointAt(at)! > 0xffff
        at += isSurrogatePair ? 2 : 1
        token++
      } else if (expectedToken === path.charCodeAt(at)) {
        at++
        token++
      } else if (star.token !== NO_STAR && path[star.at] !== '/') {
        // After a mismatch, the last `*` takes one more character, and matching resumes after it.
        star.at++
        at = star.at
        token = star.token
      } else if (globstar.token !== NO_STAR) {
        // Only `**` can take a slash.
        globstar.at++
        at = globstar.at
        token = globstar.token
        star = { token: NO_STAR, at: 0 }
      } else {
        return false
      }
    }
  }
}

/** The token index of a backtracking point that is not set. */
const NO_STAR = -1

/** Wildcard tokens are negative, so that they differ from every code unit. */
const STAR = -1
const GLOBSTAR = -2
const ANY = -3
/** A run of stars, or one code unit that may be escaped. */
const TOKEN = /\*+|\\?./gs

/** Splits a pattern into UTF-16 code units and wildcard tokens. */
function tokensOf(pattern: string): readonly number[] {
  return Array.from(pattern.matchAll(TOKEN), ([text]) => {
    if (text === '*') return STAR
    if (text.startsWith('*')) return GLOBSTAR
    return text === '?' ? ANY : text.charCodeAt(text.length - 1)
  })
}

/** The runs of characters between the wildcards. The last comes first, because paths differ most at their ends. */
function literalsOf(tokens: readonly number[]): readonly string[] {
  const literals = ['']
  for (const token of tokens) {
    if (token < 0) literals.unshift('')
    else literals[0] += String.fromCharCode(token)
  }
  return literals.filter((literal) => literal !== '')
}
