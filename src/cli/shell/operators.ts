/*
 * Finds the pipe, the redirection and the wildcards in a line of a shell. They apply only to commands that read, so that
 * a value such as <xml> or a|b always stays a value, and a plan is always seen. An operator must begin an unquoted word.
 */

import { ZkopsError } from '../../support/errors.ts'
import type { LineSyntax } from '../../support/shell-words.ts'

export type Destination =
  | { readonly kind: 'program'; readonly command: string }
  | { readonly kind: 'file'; readonly file: string; readonly appends: boolean }

export interface SplitLine {
  /** The line up to its operator. */
  readonly command: string
  readonly destination?: Destination
}

type Syntax = Pick<LineSyntax, 'split' | 'typedWords'>

const OPERATOR = /^(\||>>?)/
/** The word after one of these is a pattern, which may begin like an operator. */
const TAKES_PATTERN = ['grep', '--data', '--match']
/** These run once for each path that matches a wildcard. */
const EXPANDING_VERBS = /^(ls|ll|get|cat|stat|getAcl|tree|du)$/i

/** The position of the first operator that has something after it. */
export function operatorPosition(line: string, syntax: Syntax): number | undefined {
  const words = syntax.typedWords(line)
  const operator = words.find(
    ({ text }, i) => i > 0 && OPERATOR.test(text) && !TAKES_PATTERN.includes(words[i - 1]!.text),
  )
  const hasOperand = operator !== undefined && line.slice(operator.at).replace(OPERATOR, '').trim() !== ''
  return hasOperand ? operator.at : undefined
}

/** Splits the line at the operator. Everything after a pipe is for /bin/sh. Throws `usage`. */
export function splitAtOperator(line: string, at: number, syntax: Syntax, home: string): SplitLine {
  const command = line.slice(0, at)
  const [operator] = OPERATOR.exec(line.slice(at))!
  const operand = line.slice(at + operator.length).trim()
  if (operator === '|') return { command, destination: { kind: 'program', command: operand } }

  const { words, isUnbalanced } = syntax.split(operand)
  if (words.length !== 1 || isUnbalanced || words[0] === '' || /^[|>&]/.test(operand)) {
    throw new ZkopsError('usage', `invalid redirection: expected one file name after ${operator}`)
  }
  const file = operand.startsWith('~/') ? home + words[0]!.slice(1) : words[0]!
  return { command, destination: { kind: 'file', file, appends: operator === '>>' } }
}

/** The index of the word that is an unquoted path with wildcards, if the command takes one. */
export function wildcardIndex(command: string, syntax: Syntax): number | undefined {
  const [verb, ...rest] = syntax.typedWords(command).map(({ text }) => text)
  const index = rest.findIndex((text) => /[*?]/.test(text) && !/^-|['"\\]/.test(text))
  return index >= 0 && EXPANDING_VERBS.test(verb!) ? index + 1 : undefined
}
