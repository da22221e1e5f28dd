/* Hides secrets in lines of zoo.cfg or java.env, including those in comments and continuation lines. */

import { isSecretName, SECRET_WORD } from '../support/secrets.ts'
import { splitEntry } from './java/properties.ts'

const ODD_TRAILING_BACKSLASHES = /(?<!\\)(\\\\)*\\\r?$/
const SECRET_FLAG = new RegExp(String.raw`(-D[\w.]*${SECRET_WORD}=)[^\s"']+`, 'gi')

export function redactConfigLines(lines: readonly string[]): readonly string[] {
  let secretContinues = false
  return lines.map((line) => {
    const valueStart = secretContinues ? 0 : secretStart(line)
    if (valueStart === undefined) return line.replace(SECRET_FLAG, '$1(hidden)')
    // Trailing whitespace stays visible, because it may be the only change in a diff.
    let end = line.length
    while (end > valueStart && ' \t\f\r\\'.includes(line[end - 1]!)) end--
    secretContinues = ODD_TRAILING_BACKSLASHES.test(line.slice(end))
    return end === valueStart ? line : `${line.slice(0, valueStart)}(hidden)${line.slice(end)}`
  })
}

/** Returns the offset of the secret value, or undefined if the line has none. */
function secretStart(line: string): number | undefined {
  let from = 0
  while (from < line.length && ' \t\f#!'.includes(line[from]!)) from++
  const { keyEnd, valueStart } = splitEntry(line.slice(from))
  return isSecretName(line.slice(from, from + keyEnd)) ? from + valueStart : undefined
}
