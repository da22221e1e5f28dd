import type { Level, ServerLine } from '../../operations/diagnose/logs/lines.ts'
import type { Count, IsoTime } from '../../support/json-types.ts'
import { jsonLine } from '../common/json.ts'
import { printableLine, SEVERITY_COLORS, type Style } from '../common/style.ts'

export interface ServerLineJson {
  member: Count
  /** @description A line without a timestamp, as in a stack trace, has the time and level of its record. */
  at: IsoTime
  level: Level
  /** @description The file, or the command that prints the log. */
  source: string
  text: string
}

/** Captures the time and the level in ZooKeeper's default layout, which also has the id, the thread and the class. */
const DEFAULT_LAYOUT = /^([\d-]{10} [\d:,]{12}) \[myid:\w*\] - (\w+) +\[.{1,300}?@\d+\] - /

export function serverLinesText(lines: readonly ServerLine[], style: Style, width?: number): string {
  // One join of all parts is much faster than a concatenation for each line.
  const parts: string[] = []
  let member: number | undefined
  let prefix = ''
  for (const line of lines) {
    if (line.member !== member) prefix = `${style.color.dim(`server.${line.member}`)} `
    member = line.member
    parts.push(prefix, lineText(line, style, width), '\n')
  }
  return parts.join('')
}

/** A notice that is wider than `width` loses its thread and class. A problem keeps them. */
function lineText({ member, level, text }: ServerLine, { color }: Style, width: number | undefined): string {
  const isProblem = level === 'warning' || level === 'error'
  const isShortened = !isProblem && width !== undefined && `server.${member} `.length + text.length > width
  const line = printableLine(isShortened ? text.replace(DEFAULT_LAYOUT, '$1 $2 ') : text)
  return isProblem ? color[SEVERITY_COLORS[level]](line) : line
}

export function serverLineJson({ member, timeMs, level, source, text }: ServerLine): string {
  return jsonLine({ member, at: new Date(timeMs).toISOString(), level, source, text } satisfies ServerLineJson)
}
