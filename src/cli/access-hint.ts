/* Repeats a failed command with the access that it may lack: root, or ssh to the other members. */
import type { ChosenTarget } from '../support/chosen-target.ts'
import { quoted } from '../support/shell-words.ts'
import { redactSecretArguments, secretArguments } from './secret-arguments.ts'

/** The errors and refusals that a missing permission on the host can cause. */
const NEEDS_RIGHTS =
  /^(?:input\.unreadable|refused\.(?:executor|no-executor|unverified-executor|other-user|not-writable|service|launcher|superuser-unknown))$/
/** These commands act on the hosts of all members. Lacking a way to restart one is a usage error. */
const RESTARTS = /^(?:roll:|reconfig:enable)/

interface Attempt {
  /** The id of the command. */
  readonly command: string
  readonly argv: readonly string[]
  readonly takesSudo: boolean
}

export function accessHint(
  code: string,
  { lacksRoot, widerAddress }: ChosenTarget,
  attempt: Attempt,
): string | undefined {
  const { command, argv, takesSudo } = attempt
  const restarts = RESTARTS.test(command)
  if (!NEEDS_RIGHTS.test(code) && !(code === 'usage' && restarts)) return undefined

  const isSelected = argv.some((word) => /^-(?:c|-connect|-member)\b/.test(word))
  const needsAllHosts = restarts || argv.includes('--install')
  if (widerAddress !== undefined && !isSelected && needsAllHosts) {
    return `To reach the hosts of the other members too, run: ${lineWith(['--connect', widerAddress, '--sudo'], attempt)}`
  }
  if (!lacksRoot) return undefined
  const asRoot = takesSudo ? lineWith(['--sudo'], attempt) : `sudo ${lineWith([], attempt)}`
  return `If this user lacks a permission, run: ${asRoot}`
}

function lineWith(flags: readonly string[], { command, argv }: Attempt): string {
  const kept = argv.filter((word) => word !== '--sudo')
  const end = kept.includes('--') ? kept.indexOf('--') : kept.length
  const words = ['zkops', ...command.split(':'), ...kept.toSpliced(end, 0, ...flags)]
  return redactSecretArguments(words.map(quoted).join(' '), secretArguments({ argv, environment: {} }))
}
