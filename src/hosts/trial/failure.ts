/* Reads what a failed trial start has written. Pure. */

import { redactLine } from '../../config/redact-log.ts'
import type { StartCommand } from './start-command.ts'

/** The lines that name a cause, from the most specific kind to the least. */
const CAUSES = [
  /^Caused by: /,
  /Unrecognized (VM )?option|^Invalid |^Improperly specified|^Error opening|Error opening log file/,
  /^(Exception in thread "main" )?([a-z]\w*\.)+[\w$]*(Exception|Error)\b/,
  /^(curl|wget): |No such file|not found|Permission denied|not permitted|Read-only file system|cannot |Exec format error|syntax error|is not set/,
  /\b(ERROR|FATAL|FAILED|[Ee]rror)\b/,
]
const NOISE = /^\s+at |^Picked up | (INFO|WARN|DEBUG) .*Server environment/
const MAX_LENGTH = 300

/** The line that best explains the failure, without secrets. */
export function errorIn(lines: readonly string[]): string | undefined {
  const candidates = lines.filter((line) => !NOISE.test(line))
  const [deepestCause, ...others] = CAUSES
  const found = [
    candidates.findLast((line) => deepestCause!.test(line)),
    ...others.map((cause) => candidates.find((line) => cause.test(line))),
  ]
  const line = found
    .find(Boolean)
    ?.replace(/^Caused by: /, '')
    .trim()
  return line && redactLine(line).slice(0, MAX_LENGTH)
}

const NEEDS_NETWORK =
  /Krb|Kerberos|KDC|GSS|[Uu]nreachable|UnknownHost|resolve host|Connect\w*(Exception| refused| to)|timed out|bus\b/
/** A login may need a KDC, but not to find its section in the JAAS file. */
const NEEDS_KDC = /LoginException(?!.*JAAS configuration)/
const NEEDS_MEMORY = /OutOfMemory|[Tt]oo small|Incompatible \w+ and|reserve enough|allocate|No space left/
const NEEDS_ROOT = /\b(su|sudo|runuser|setpriv|chown|start-stop-daemon)\b|Permission denied|not permitted|root/

/** A trial has no network, little memory and no root. */
export function isExplainedByIsolation(error: string, { beginsAsRoot }: Pick<StartCommand, 'beginsAsRoot'>): boolean {
  const needs = [NEEDS_NETWORK, NEEDS_KDC, NEEDS_MEMORY, ...(beginsAsRoot ? [NEEDS_ROOT] : [])]
  return needs.some((need) => need.test(error))
}
