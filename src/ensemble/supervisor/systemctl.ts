/* Detects whether a user-supplied shell command starts a systemd unit. */
import { PLAIN_WORD } from '../../support/shell-words.ts'

const START = /\b(systemctl(?: +-\S+)* +)(?:re)?start(?: +-\S+)* +(["']?)([\w{][\w.@{}-]*)\2(?=$|[\s;&|'")])/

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
