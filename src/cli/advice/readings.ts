/* The command line of a run for each reading of an ambiguous value. Pure. */

import type { Reading } from '../../support/errors.ts'
import type { Invocation } from './invocation.ts'
import { lineWith } from './repeat.ts'

const ID_FLAG = /^--(at|at-a|at-b|from-zxid|to-zxid|session|owner)$/
/** An attached flag or the word "before", and the number without its leading zeros. */
const ID_WORD = /^(?<flag>--[a-z-]+=)?(?<before>\s*before\s+)?\s*0*(?<number>\d+d?)\s*$/i

export function readingsText(readings: readonly Reading[], invocation: Invocation): string {
  const lines = readings.map(({ meaning, flags = [], spellings = {} }) => {
    const argv = invocation.argv.map((word, i) => respelled(word, invocation.argv[i - 1] ?? '', spellings))
    return `For ${meaning}, run: ${lineWith(flags, { ...invocation, argv })}`
  })
  return lines.join('\n  ')
}

/** The value of another flag, such as --limit, can have the same digits and is left alone. */
function respelled(word: string, previousWord: string, spellings: Readonly<Record<string, string>>): string {
  const { flag = '', before = '', number = '' } = ID_WORD.exec(word)?.groups ?? {}
  const spelling = spellings[number.toLowerCase()]
  if (spelling === undefined) return word

  const flagName = flag === '' ? previousWord : flag.slice(0, -1)
  const isValueOfOtherFlag = /^-[a-z]$|^--[a-z-]+$/i.test(flagName) && !ID_FLAG.test(flagName)
  // A session id can be an argument after a switch, and is too long to be a count.
  const isSessionId = number.length > 12
  return isValueOfOtherFlag && !isSessionId ? word : `${flag}${before}${spelling}`
}
