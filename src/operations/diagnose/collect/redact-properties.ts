/*
 * Redacts a Java properties file, such as zoo.cfg. Only the values of settings that are known to be public are kept.
 * Line numbers are preserved, also for an entry that continues over several lines.
 */

import { isPublicSetting, REDACTED } from '../../../config/disclosure.ts'
import { splitEntry } from '../../../config/java/properties.ts'
import { redactPatterns } from '../../../config/redact-log.ts'

/** Comments are blanked, because no rule could recognize a password in their prose. */
export function redactProperties(text: string): string {
  // The kind of the entry that the previous line has left unfinished, if any.
  let continuedKind: 'secret' | 'plain' | undefined
  const redact = (line: string): string => {
    const start = line.search(/[^ \t\f]|$/)
    if (continuedKind === undefined && /[#!]/.test(line[start] ?? '')) return '#'
    const { keyEnd, valueStart } = splitEntry(line.slice(start))
    const key = line.slice(start, start + keyEnd)
    const kindOfKey = isPublicSetting(key) ? 'plain' : 'secret'
    const kind = continuedKind ?? kindOfKey
    const redactedLine = continuedKind === undefined ? withoutValue(line, start + valueStart) : ''
    continuedKind = continuesOnNextLine(line) ? kind : undefined
    return kind === 'secret' ? redactedLine : redactPatterns(line)
  }
  return text.replace(/([^\r\n]*)(\r\n|\r|\n|$)/g, (_, line: string, end: string) => `${redact(line)}${end}`)
}

/**
 * Replaces the value of an entry. A line with only a key loses its continuation mark, because the next line is
 * blanked.
 */
function withoutValue(line: string, valueStart: number): string {
  const name = line.slice(0, valueStart)
  return name === line ? name.replace(/\\$/, '') : `${name}${REDACTED}`
}

function continuesOnNextLine(line: string): boolean {
  const trailingBackslashes = line.length - line.replace(/\\+$/, '').length
  return trailingBackslashes % 2 === 1
}
