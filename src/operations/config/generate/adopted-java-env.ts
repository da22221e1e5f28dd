/* Keeps what the java.env of a running member has besides the profile's flags, such as JAVA_HOME and its login. Pure. */

import { flagName } from '../../../config/launcher/flag-name.ts'
import { COLLECTOR } from '../../../config/profiles/jvm-values.ts'

/** A flag with the spaces before it. It may be inside the condition `${ZOO_LOG_DIR:+…}` of a generated line. */
const FLAG = /(?: +|(?<=["'=]))(?:\$\{ZOO_LOG_DIR:\+(-[^\s"'}]+)\}|(-[DXaj][^\s"'`;()]+)(?=[\s"';]|$))/g
const COMMENT = /^\s*#/
/** An assignment that has lost all of its flags. */
const EMPTY_ASSIGNMENT = /^(?:export )?(SERVER_JVMFLAGS|JVMFLAGS)=(?:"\s*(?:\$\1|\$\{\1\})?\s*")?$/
/** The server gets none of its flags. */
const CLIENT_VARIABLE = /\bCLIENT_JVMFLAGS=/
const ASSIGNMENT_START = /^\s*(?:export +)?\w+=/

/**
 * Returns `own`, the member's text, followed by `generated`, which adds `flags`. Those flags are removed from the member's
 * lines, because JVMFLAGS would override them. Applied to its own result, it returns the same text.
 */
export function mergedJavaEnv(own: string, generated: string, flags: readonly string[]): string {
  const generatedParagraphs = new Set(paragraphsOf(generated))
  const kept = paragraphsOf(own)
    .filter((paragraph) => !generatedParagraphs.has(paragraph))
    .flatMap((paragraph) => withoutFlags(paragraph, flags) ?? [])
  return [...kept, generated].join('\n\n')
}

function paragraphsOf(text: string): readonly string[] {
  return text
    .trim()
    .split(/\n{2,}/)
    .filter(Boolean)
}

/** Undefined if only the comments on the removed flags would remain. */
function withoutFlags(paragraph: string, flags: readonly string[]): string | undefined {
  const isReplaced = (flag: string): boolean =>
    flags.some((other) => flagName(other) === flagName(flag) || (COLLECTOR.test(other) && COLLECTOR.test(flag)))
  const lines: string[] = []
  let isForClient = false
  for (const line of paragraph.split('\n')) {
    if (ASSIGNMENT_START.test(line)) isForClient = CLIENT_VARIABLE.test(line)
    const isKept = isForClient || COMMENT.test(line)
    const rest = isKept ? line : line.replace(FLAG, (text, inner, plain) => (isReplaced(inner ?? plain) ? '' : text))
    if (rest === line || !EMPTY_ASSIGNMENT.test(rest)) lines.push(rest)
  }
  const text = lines.join('\n')
  return text !== paragraph && lines.every((line) => COMMENT.test(line)) ? undefined : text
}
