/*
 * Finds zkops commands in the sentences of a message. Nothing marks the end of such a command, so it ends before the
 * first word that does not look like an argument.
 */

import { shellWords } from '../../support/shell-words.ts'

/** A shell word, without the punctuation of the sentence around it. */
const WORD = String.raw`(?:'[^'\n]*'|\\'|[\w@%+=/-]|[.,:]+(?=[\w/]))+`
/** A flag up to the start of its value. It captures the name. --list and --sudo take no value. */
const FLAG_BEFORE_VALUE = '(?!--(?:list|sudo) )(--[a-z-]+)(?:=| (?!-))'
/** The start of a switch, a path, or the id of an undo bundle. Any other word belongs to the sentence. */
const BARE_ARGUMENT_START = String.raw`(?=[-/'\d])`
const ARGUMENT = new RegExp(` (?:${FLAG_BEFORE_VALUE}|${BARE_ARGUMENT_START})(${WORD})`, 'g')
/** The commands that accept --member. */
const COMMAND_NAMES =
  'data [a-z-]+|epoch [a-z]+|log (?:verify|dump|stat|diff)|snapshot (?:verify|show|du)|config lint|znode export'
const COMMAND = new RegExp(`zkops (${COMMAND_NAMES})((?:${ARGUMENT.source})+)`, 'g')

export interface Argument {
  /** As printed, with its leading space. */
  readonly text: string
  /** The flag whose value this is. Undefined for a positional argument or a switch. */
  readonly flag: string | undefined
  readonly value: string
}

/** Replaces each command that accepts --member. If `rewrite` returns undefined, the command is kept. */
export function replaceCommands(
  text: string,
  rewrite: (commandName: string, args: readonly Argument[]) => string | undefined,
): string {
  return text.replace(COMMAND, (command, commandName: string, argumentText: string) => {
    return rewrite(commandName, parseArguments(argumentText)) ?? command
  })
}

function parseArguments(argumentText: string): readonly Argument[] {
  return [...argumentText.matchAll(ARGUMENT)].map(([text, flag, word]) => ({
    text,
    flag,
    value: shellWords(word!).words[0]!,
  }))
}

export const isFlag = ({ text }: Argument): boolean => text.startsWith(' -')
