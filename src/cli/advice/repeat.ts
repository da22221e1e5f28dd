/* The command line of a run, with other flags. Pure. */

import { quoted } from '../../support/shell-words.ts'
import { endOfFlags } from '../../support/words/find-command.ts'
import { redactSecretArguments } from '../redact-error.ts'
import { secretArguments } from '../secret-arguments.ts'
import type { Invocation } from './invocation.ts'

type Attempt = Pick<Invocation, 'command' | 'argv' | 'program'>

const ADDRESS_FLAG = /^(-c|--connect|--config)$/
/** An address with its value attached, and the switches that examine this machine. */
const OTHER_LOCATION = /^(-c.|--(connect|config)=|--(local|check-files|detect)$)/
/** A short form implies these switches, and the user may have typed them too. */
const IMPLIED_SWITCHES = ['--here', '--sudo']

export function lineWith(flags: readonly string[], { command, argv, program }: Attempt): string {
  const end = endOfFlags(argv)
  const isFirst = (word: string, i: number, words: readonly string[]): boolean =>
    !IMPLIED_SWITCHES.includes(word) || words.indexOf(word) === i
  const words = [...command.split(':'), ...[...argv.slice(0, end), ...flags].filter(isFirst), ...argv.slice(end)]
  const line = `${program} ${words.map(quoted).join(' ')}`
  return redactSecretArguments(line, secretArguments({ argv, environment: {} }))
}

/** With such an address, --sudo would run kubectl as root. */
export const isPodAddress = (address = ''): boolean => address.startsWith('kubectl://')

/** The line has no sudo in front, because root has other ssh keys than the user. */
export function lineThrough(address: string, { command, argv }: Attempt): string {
  const end = endOfFlags(argv)
  const locates = (word: string, i: number): boolean =>
    word === '--sudo' || OTHER_LOCATION.test(word) || ADDRESS_FLAG.test(word) || ADDRESS_FLAG.test(argv[i - 1] ?? '')
  const otherWords = argv.filter((word, i) => i >= end || !locates(word, i))
  return lineWith(['--connect', address, ...(isPodAddress(address) ? [] : ['--sudo'])], {
    command,
    argv: otherWords,
    program: 'zkops',
  })
}

export const namesMember = (argv: readonly string[]): boolean => argv.some((word) => /^--(member|here)\b/.test(word))
