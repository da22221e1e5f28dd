/*
 * Fills the templates in the table of words. A short form or another tool's flag stands for implied words, in which
 * `{}` and `{,}` refer to the value of the flag, and `{1}` and `{2}` to the typed arguments.
 */

import { ZkopsError } from '../../support/errors.ts'
import { commandName, isFlag } from '../../support/words/find-command.ts'
import type { Line } from './arguments.ts'
import { argumentsOf, type Token, wordsOf } from './tokens.ts'

/** Replaces `{}` with the token's value, and `{,}` with its comma-separated items. */
export function withValue(words: readonly string[], { value = '' }: Token): string[] {
  // etcdctl takes its addresses as URLs.
  const bareValue = value.replace(/(^|,)https?:\/\//g, '$1')
  return words.flatMap((word) => (word === '{,}' ? bareValue.split(',') : word.replace('{}', () => bareValue)))
}

/**
 * Moves the typed arguments into the placeholders `{1}` and `{2}` of the implied words.
 * In the result, the implied arguments are the first tokens, and `implied` has only flags.
 */
export function withPlaceholdersFilled({ id, implied, tokens }: Line, name: readonly string[]): Line {
  const args = argumentsOf(tokens)
  // If the first argument has the form KEY=VALUE, every argument is a setting.
  if (implied.includes('{1}={2}') && args[0]?.words[0]?.includes('=')) {
    const settings = wordsOf(args).flatMap((setting) => ['--set', setting])
    return { id, implied: settings, tokens: tokens.filter((token) => !args.includes(token)) }
  }

  const usedArgs = new Set<Token>()
  const fill = (_: string, position: string): string => {
    const token = args[Number(position) - 1]
    if (token === undefined) {
      const meaning = [commandName(id), ...implied].join(' ').replace(/\{(\d)\}/g, 'ARG$1')
      throw new ZkopsError('usage', `missing argument ${position} of "${name.join(' ')}"`, {
        missing: 'argument',
        hint: `It stands for: zkops ${meaning}`,
      })
    }
    usedArgs.add(token)
    return token.words[0]!
  }
  const words = implied.map((word) => word.replace(/\{(\d)\}/g, fill))
  const argumentCount = implied.some(isFlag) ? implied.findIndex(isFlag) : implied.length
  const impliedArgs = words.slice(0, argumentCount).map((word) => ({ words: [word] }))
  return {
    id,
    implied: words.slice(argumentCount),
    tokens: [...impliedArgs, ...tokens.filter((token) => !usedArgs.has(token))],
  }
}
