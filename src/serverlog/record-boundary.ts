/* Decides where a log record begins. A record is a line with its continuation lines, such as a stack trace. */

import type { LogLine } from './layout.ts'
import { isFrame, levelOf } from './record.ts'

const CONTINUATION =
  /^(?:\s|#011|\\t|#(?: |$)|at \S+\(|\.\.\. \d|Caused by|Suppressed|[\w.$]*(?:Exception|Error)(?::|\s*$))/
const BANNER = /^\s*(?:(?:ZooKeeper )?JMX enabled|Using config: )/

/** Whether a line belongs to the record above it, as the lines of a stack trace do. */
export function isContinuation({ text, isStamped }: LogLine): boolean {
  return !isStamped && CONTINUATION.test(text)
}

/** Whether a line starts a record of its own although it looks like a continuation of the line above. */
export function startsRecord(line: LogLine, above: LogLine): boolean {
  // The JVM prints a fatal error as a block of comments.
  if (/^#(?: |$)/.test(line.text)) return !above.text.startsWith('#')
  // The JVM prints this line itself before it dumps the heap, and no INFO record has such an exception.
  if (line.text.startsWith('java.lang.OutOfMemoryError') && levelOf(above.text) === 'info') return true
  // An exception directly below a stack trace is a new one that was printed without a logger.
  return isBanner(above) || (/^[\w.$]+(?::|$)/.test(line.text) && isFrame(above.text))
}

/** Whether a line is part of the startup banner of zkServer.sh. */
export function isBanner({ text }: LogLine): boolean {
  return BANNER.test(text)
}
