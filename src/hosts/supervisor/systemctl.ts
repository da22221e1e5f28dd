/* Detects whether a user-supplied shell command starts a systemd unit. */
import { PLAIN_WORD } from '../../support/shell-words.ts'

const OPTIONS = String.raw`(?: +-\S+)*`
/** A unit's name may contain placeholders such as {id}. */
const UNIT = String.raw`[\w{][\w.@{}-]*`
const END_OF_WORD = String.raw`(?=$|[\s;&|'")])`
/** Captures the text before the verb ($1), the quote around the unit if there is one ($2), and the unit ($3). */
const START = new RegExp(String.raw`\b(systemctl${OPTIONS} +)(?:re)?start${OPTIONS} +(["']?)(${UNIT})\2${END_OF_WORD}`)

/** Returns the name of the unit that a command starts or restarts, exactly as written. */
export function startedUnit(command: string): string | undefined {
  return START.exec(command)?.[3]
}

/**
 * Returns the same command with `reset-failed` in place of the start, so that it reaches systemd by the same route and
 * with the same rights. Undefined if the command starts no unit.
 */
export function resetFailedCommand(command: string): string | undefined {
  return START.test(command) ? command.replace(START, '$1reset-failed $2$3$2') : undefined
}

/** Returns the command with other units in place of its own, or undefined unless it is just one start of a unit. */
export function startOthersCommand(command: string, units: readonly string[]): string | undefined {
  if (!START.test(command) || /[;&|]/.test(command) || !units.every((unit) => PLAIN_WORD.test(unit))) return undefined
  return command.replace(START, `$1start --no-block ${units.join(' ')}`)
}
