import { SHORT_FORMS } from '../support/short-forms.ts'

/** Matches a word of a command name, such as `log`, or several joined by colons, such as `log:dump`. */
const NAME = /^[a-z][a-z-]*(:[a-z][a-z-]*)*$/

/** Finds the longest prefix of `argv` that names a command (`log dump` or `log:dump`), and the remaining arguments. */
export function findCommand(
  isCommand: (id: string) => boolean,
  argv: readonly string[],
): { id: string | undefined; rest: string[] } {
  const firstOther = argv.findIndex((word) => !NAME.test(word))
  for (let n = firstOther === -1 ? argv.length : firstOther; n > 0; n--) {
    const typed = argv.slice(0, n).join(':')
    const id = SHORT_FORMS.get(typed) ?? typed
    if (isCommand(id)) return { id, rest: argv.slice(n) }
  }
  return { id: undefined, rest: [...argv] }
}
