/* The advice that the tests do not run, with the reasons. */

import type { PrintedCommand } from '../cli/printed-commands.ts'

/** The test files in which no advice is run. */
export const EXCEPTED_FILES: readonly (readonly [path: RegExp, reason: string])[] = [
  [/^test\/faults\//, 'The simulated operator follows the advice itself, and the faults are timed.'],
  [/^test\/(canary|sabotage)\//, 'These tests count and disturb the calls that zkops makes.'],
  [/^test\/contract\//, 'The examples and guides run in shell scripts, whose output belongs to no single command.'],
]

export interface Origin {
  /** The words of the run that has printed the command. */
  readonly argv: readonly string[]
  /** The run was on a test host, and so can reach nothing but other test hosts. */
  readonly isOnTestHost: boolean
}

const PLACEHOLDER = /(^|[=/:@,.])[A-Z][A-Z_]*($|[=/:@,.])|…|\.\.\.|\{\w+\}/
const HOST_ADDRESS = /^(ssh|docker|podman|kubectl|local):/
const CHANGES_WITHOUT_PLAN =
  /^(backup:(create|archive)|health:canary|maintenance:|(roll|reconfig):abort|demo|sandbox:(?!ls|status|versions|logs))/
const WRITING_FLAGS = ['output', 'save']
const ENDLESS = /^(shell|snapshot:shell|ensemble:top|znode:watch)$/
const ENDLESS_FLAGS = ['follow', 'watch']

function changesWithoutPlan({ syntax, flags }: PrintedCommand): boolean {
  if (flags.has('help') || 'dry-run' in syntax.flags) return false
  return CHANGES_WITHOUT_PLAN.test(syntax.id) || WRITING_FLAGS.some((name) => flags.has(name))
}

function leavesTheTest({ words, flags, sudo }: PrintedCommand, { argv, isOnTestHost }: Origin): boolean {
  const namesNewHost = words.some((word) => HOST_ADDRESS.test(word) && !argv.includes(word))
  const addsFlag = ['local', 'sudo'].some((name) => flags.has(name) && !argv.includes(`--${name}`))
  return !isOnTestHost && (sudo !== '' || namesNewHost || addsFlag)
}

/** Why a printed command is not run, or undefined if it is. */
export function exceptionFor(command: PrintedCommand, origin: Origin, advice = ''): string | undefined {
  const { syntax, words, flags, hasPlace } = command
  const isPlaceholder = (word: string): boolean => PLACEHOLDER.test(word) && !origin.argv.includes(word)
  if (words.some(isPlaceholder)) return 'The user has to fill in a value.'
  if (syntax.id === 'roll:upgrade' && (flags.has('exec') || advice.includes('Change the image in StatefulSet')))
    return 'The user has to install the release or change the image first.'
  if (syntax.id === 'roll:restart' && advice.includes('deploy the same list on all members'))
    return 'The user has to deploy the list first, as next-start.hosts.test.ts does.'
  if (hasPlace) return 'It is for another host, where the test has not installed zkops.'
  if (changesWithoutPlan(command)) return 'It changes something, and has no dry run.'
  if (ENDLESS.test(syntax.id) || ENDLESS_FLAGS.some((name) => flags.has(name))) return 'It does not end by itself.'
  if (leavesTheTest(command, origin)) return "It would reach the developer's own machine, which is no test host."
  return undefined
}
