/* Recognizes the refusals of sudo and sudo-rs in the output of a command. Pure. */

const REFUSED = 1
/** sudo translates its messages, but not its name. */
const OWN_MESSAGE = /^sudo(-rs)?: /
/** A warning after which sudo runs the command. */
const WARNING = /unable to resolve host/

export const NEEDS_PASSWORD = /a password is required|interactive authentication is required/
export const NOT_ALLOWED =
  /is not allowed to (?:execute|run sudo)|not in the sudoers file|may not run|afraid I can't do that/
/** The problems that logins.ts reports. */
export const PASSWORD_FAILED = /\bsudo on \S+ .*\bpassword\b/

/** sudo repeats the command that it does not allow, which is a whole script. */
const DENIED_SCRIPT = /^(Sorry, user \S+ is not allowed to execute '\S+) .*\n.*(' as \S+ on \S+)\s*$/ms

/** The refusal with only the program. Undefined for other output. */
export function shortDenial(errors: string): string | undefined {
  const [, start, end] = DENIED_SCRIPT.exec(errors) ?? []
  return start === undefined ? undefined : `${start}${end}`
}

/** Whether sudo has ended without running its command, so that a password may help. */
export function mayLackPassword(exitCode: number | null, errors: string): boolean {
  const lastLine = errors.trim().split('\n').at(-1)!
  return exitCode === REFUSED && OWN_MESSAGE.test(lastLine) && !WARNING.test(lastLine) && !NOT_ALLOWED.test(lastLine)
}
