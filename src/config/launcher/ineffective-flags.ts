/* Reports JVM flags that are written in an environment file, but do not reach the server as written. */

import type { ShellValue, SourceLine } from './expansion.ts'
import type { JvmFlags } from './jvm-flags.ts'
import type { Diagnostic, Shell } from './shell.ts'

const JVM_FLAG_START = /(?:^|[\s=])-[XD]\w/

/** Reports the lines whose -X or -D flags never reach the server. CLIENT_JVMFLAGS and ZOOMAIN are exempt. */
export function reportUnusedFlags({ assignments, variables }: Shell, passedFlags: ShellValue): readonly Diagnostic[] {
  const lineId = ({ file, line }: SourceLine): string => `${file}:${line}`
  const usedLines = new Set([...passedFlags, ...(variables.get('CLIENT_JVMFLAGS') ?? [])].map(lineId))
  return assignments.flatMap(({ name, value, at }) => {
    // Only flags that are written on this line count, and not those that an expanded variable brings in.
    const hasFlags = value.some((part) => lineId(part) === lineId(at) && JVM_FLAG_START.test(part.text))
    if (!hasFlags || name === 'ZOOMAIN') return []
    if (name === null) return [{ ...at, message: 'the flags on this line are not part of a valid shell assignment' }]
    if (usedLines.has(lineId(at))) return []
    // If the variable still holds this very value, no later line has replaced it.
    const cause = variables.get(name) === value ? 'the launcher does not pass' : 'a later line reassigns'
    return [{ ...at, message: `the flags on this line do not reach the server: ${cause} ${name}` }]
  })
}

export function reportCarriageReturns({ properties }: JvmFlags, defaultFile: string): readonly Diagnostic[] {
  return [...properties]
    .filter(([, { value }]) => value.includes('\r'))
    .map(([name, flag]) => ({
      file: flag.file ?? defaultFile,
      line: flag.line,
      message: `the value of -D${name} includes a carriage return (CRLF line ending)`,
      isLineEnding: true,
    }))
}
