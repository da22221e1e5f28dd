/* Compares the output that a page shows with what the command has printed. */

const OMISSION = '…'

/** What differs between two runs of a command, with its placeholder. Earlier patterns take precedence. */
const MASKS: readonly (readonly [pattern: RegExp, placeholder: string])[] = [
  [/\d{4}-\d\d-\d\d([T ]\d\d[:-]\d\d([:-]\d\d)?([.,-]\d{3})?Z?)?|\b\d\d:\d\d:\d\d(\.\d+)?Z?/g, '<time>'],
  [/\d{8}T\d{6}Z(-[a-z]+-[\da-f]+)?/g, '<journal>'],
  [/\b0x[\da-f]+\b|(?<=\b(log|snapshot|dynamic)\.)[\da-f]+\b/g, '<zxid>'],
  [/\b\d+(\.\d+){3}\b/g, '<address>'],
  [/(?<=[\w>]:)\d{4,5}\b/g, '<port>'],
  [/\b\d+\.\d+\.\d+\b/g, '<version>'],
  [/\b\d[\d.,]* ?(µs|ms|s|min|h|d|days?)\b( \d+ (s|min|h)\b)?/g, '<duration>'],
  [/\b\d[\d.,]* ?([KMGT]iB|[kMGT]?B|bytes?)\b|\b\d[\d.]*%/g, '<size>'],
  // These counts depend on the clients, and on the programs that a machine has.
  [/\b\d[\d,]* (transaction|session|connection|pre-check|more check|check)s?\b/g, '<count> $1'],
  [/(?<=\b(pid|process|user|epoch|offset) )\d+/g, '<number>'],
  [/(?<=check passed); not checked: .*?(?= \(--verbose|$)/g, ''],
  [/(?<=\.before-)[\da-f]{8}/g, '<hash>'],
  // The leader determines the roles, and the order of the members in a plan.
  [/(?<=\b(leader|servers?|members?) )\d+((, | and )\d+\b)*|(?<=\bzk-?)\d\b/g, '<id>'],
  [/\b(leading|following)\b/g, '<serving>'],
  [/(?<=\(| {2})(leader|follower)\b/g, '<role>'],
  // A number in a table is a live counter, such as the lag.
  [/(?<=\S {2,})\d[\d,.]*(?= {2}|$)/g, '<number>'],
  // A slow machine or a full disk turns a healthy verdict into a warning.
  [/\b(OK|WARNING)\b/g, '<verdict>'],
  [/, \d+ of them too slowly/g, ''],
  [/\s+/g, ' '],
]

/**
 * Returns why the shown lines are stale, or undefined if all of them were printed in that order. A `…` stands for any
 * text within a line, or for any lines. Additional lines are accepted everywhere, because a loaded machine adds warnings
 * and progress messages.
 */
export function staleReason(shown: readonly string[], printed: string): string | undefined {
  if (shown.length === 0) return printed.trim() === '' ? undefined : 'the page shows no output'

  const printedLines = printed.split('\n').map(masked)
  let position = 0
  for (const line of shown) {
    if (['', OMISSION].includes(line.trim())) continue
    const pattern = patternOf(line)
    const offset = printedLines.slice(position).findIndex((candidate) => pattern.test(candidate))
    if (offset < 0) return `this line is missing or out of order: ${line}`
    position += offset + 1
  }
  return undefined
}

function masked(line: string): string {
  return MASKS.reduce((text, [pattern, placeholder]) => text.replace(pattern, placeholder), line.trimEnd()).trim()
}

function patternOf(line: string): RegExp {
  const parts = masked(line).split(OMISSION)
  const literals = parts.map((part) => part.trim().replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'))
  return new RegExp(`^${literals.join('.*')}$`)
}
