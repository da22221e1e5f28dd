/* The output of start scripts and of the Java launcher, which comes before the first log record. */
import type { Match } from './evidence.ts'
import type { LogLine } from './layout.ts'
import { isServerText, levelOf } from './record.ts'
import { isBanner, isContinuation } from './record-boundary.ts'
import type { Rule } from './rules/rule.ts'

const MAX_LINES = 60
/** A word that reports a failure, or the "command: message" form of Unix tools. */
const SCRIPT_ERROR =
  /error|exception|fail|cannot|can't|could not|unable|denied|not (?:found|permitted|set)|no such|invalid|illegal|unrecognized|improperly|killed|^[^\s:]+ ?: /i
/** Notices of the JVM and its loggers, the output of "zkServer.sh status", JVM flags, and pasted shell prompts. */
const HARMLESS =
  /^\s*(?:SLF4J|log4j:|WARNING|NOTE|Picked up|Mode:|Client port|Error contacting service|.*VM warning|\[[\d.]+s\]\[(?:info|warning)|.*-XX:|[\w@.~:/[\] -]*[$#] )/

/** The entry point of Bitnami's image colours each word, so its errors do not match any literal. */
const IMAGE_ERROR = /^zookeeper [\d:.]+ +ERROR +==> /
const IMAGE_RULE: Rule = { literal: '', kind: 'start-failed', code: 'diagnose.start-failed', launch: 'fatal' }

/** Applies to a record that no rule matched. */
export function asImageError(match: Match): Match {
  return IMAGE_ERROR.test(match.header.text) && !hasStartupContinued(match) ? { ...match, rule: IMAGE_RULE } : match
}

function isRecord({ isStamped, text }: LogLine): boolean {
  return isStamped || (levelOf(text) !== undefined && isServerText(text))
}

/** Returns the first error line after a banner, if the server logs no record before the next banner. */
export function errorAfter(banner: Match): Match | undefined {
  let errorLine: Match | undefined
  let isInAppenderError = false
  for (const { line, end, distance } of banner.window.linesAfter(banner.line.tag, banner.lineEnd, MAX_LINES)) {
    if (isRecord(line)) return undefined
    if (isBanner(line)) break
    // An exception from a log4j appender that cannot be opened does not abort startup.
    const isHarmless = HARMLESS.test(line.text)
    if (isHarmless) isInAppenderError = line.text.includes('log4j:ERROR')
    else if (isInAppenderError) isInAppenderError = isContinuation(line)

    // The search continues after the first error, because a later record shows that the server has started.
    if (errorLine !== undefined || isInAppenderError) continue
    if (isHarmless || !SCRIPT_ERROR.test(line.text)) continue
    errorLine = {
      ...banner,
      header: line,
      line,
      headerEnd: end,
      lineEnd: end,
      lineNumber: banner.lineNumber + distance,
    }
  }
  return errorLine
}

/** Whether startup continued after a script error. */
export function hasStartupContinued({ window, line, lineEnd }: Match): boolean {
  for (const below of window.linesAfter(line.tag, lineEnd, MAX_LINES)) {
    if (isRecord(below.line) || below.line.text.includes('... STARTED')) return true
  }
  return false
}
