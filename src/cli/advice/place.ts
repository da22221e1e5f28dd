/* Recognises the places that the functions of support/advice.ts give a command. The patterns are made from their output. Pure. */

import { onMemberHost, runOnHost, stepsOnMemberHost } from '../../support/advice.ts'

const COMMAND = '<command>'
const NAME = '<name>'

/** The patterns of the words in front of the command and after it. A name in them matches `namePattern`. */
function patternsAround(advice: string, namePattern: string): { before: string; after: string } {
  const patternOf = (words: string): string => words.split(NAME).map(RegExp.escape).join(namePattern)
  const [before = '', after = ''] = advice.split(COMMAND).map(patternOf)
  return { before, after }
}

const MEMBERS = [undefined, NAME]
const STEPS = MEMBERS.map((member) => patternsAround(stepsOnMemberHost(COMMAND, member), '[^,\\n]+').before)
const RUN = patternsAround(runOnHost(COMMAND, NAME), '\\S+').before
const QUOTED = MEMBERS.map((member) => patternsAround(onMemberHost(COMMAND, member), '\\S').after)

const HOST_BEFORE = new RegExp(`\\b(?:(?:${STEPS.join('|')})[^\\n]*|${RUN})$`)
/** The quotes may hold further commands after this one. */
const HOST_AFTER = new RegExp(`^(?: && [^"\\n]*)?(?:${QUOTED.join('|')})`)

/** Whether the text around a command says that it runs on another host. */
export const statesOtherHost = (before: string, after: string): boolean =>
  HOST_BEFORE.test(before) || HOST_AFTER.test(after)
