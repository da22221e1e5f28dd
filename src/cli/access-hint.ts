/* Repeats a failed command with the access that it may lack: root, or ssh to the other members. */
import type { ChosenTarget } from '../support/chosen-target.ts'
import { quoted } from '../support/shell-words.ts'
import { redactSecretArguments } from './redact-error.ts'
import { secretArguments } from './secret-arguments.ts'

/** The errors and refusals that a missing permission on the host can cause. */
const PERMISSION_CODES = [
  'input.unreadable',
  'refused.executor',
  'refused.no-executor',
  'refused.unverified-executor',
  'refused.other-user',
  'refused.not-writable',
  'refused.service',
  'refused.launcher',
  'refused.superuser-unknown',
]
export const TARGET_FLAG = /^-(?:c|-connect|-member)\b/
/** These commands act on the hosts of all members. Lacking a way to restart one is a usage error. */
const RESTARTING_COMMAND = /^(?:roll:|reconfig:enable)/

export interface Attempt {
  /** The id of the command. */
  readonly command: string
  readonly argv: readonly string[]
}

export function accessHint(
  code: string,
  { lacksRoot, widerAddress }: ChosenTarget,
  attempt: Attempt & { readonly takesSudo: boolean },
): string | undefined {
  const { command, argv, takesSudo } = attempt
  const restarts = RESTARTING_COMMAND.test(command)
  const mayLackAccess = PERMISSION_CODES.includes(code) || (code === 'usage' && restarts)
  if (!mayLackAccess) return undefined

  const hasTargetFlag = argv.some((word) => TARGET_FLAG.test(word))
  const needsAllHosts = restarts || argv.includes('--install')
  if (widerAddress !== undefined && !hasTargetFlag && needsAllHosts) {
    return `To reach the hosts of the other members too, run: ${lineWith(['--connect', widerAddress, '--sudo'], attempt)}`
  }
  if (!lacksRoot) return undefined
  const asRoot = takesSudo ? lineWith(['--sudo'], attempt) : `sudo ${lineWith([], attempt)}`
  return `If this user lacks a permission, run: ${asRoot}`
}

/** The attempt as a command line with further flags. --sudo is kept only if it is among them. */
export function lineWith(flags: readonly string[], { command, argv }: Attempt): string {
  const typedWords = argv.filter((word) => word !== '--sudo')
  const end = typedWords.includes('--') ? typedWords.indexOf('--') : typedWords.length
  const words = ['zkops', ...command.split(':'), ...typedWords.toSpliced(end, 0, ...flags)]
  return redactSecretArguments(words.map(quoted).join(' '), secretArguments({ argv, environment: {} }))
}
