/* The settings of an interactive login that a remote command must not get. scp and sftp override most of them too. */

import { existsSync } from 'node:fs'
import type { SshCommand } from './ssh-command.ts'
import { settingOf } from './ssh-settings.ts'

const NEUTRAL_SETTINGS = [
  'ClearAllForwardings=yes',
  'PermitLocalCommand=no',
  'RequestTTY=no',
  'RemoteCommand=none',
  'SessionType=default',
  'StdinNull=no',
  'ForkAfterAuthentication=no',
]
const FORWARDING_OPTION = /^-([LRD] |o *(local|remote|dynamic)forward)/i
const DEFAULT_ASKPASS = '/usr/bin/ssh-askpass'

/**
 * `config` is the output of `ssh -G`, which names only settings that this ssh knows. What the command's own options ask
 * for stays in force.
 */
export function overridesOf(command: SshCommand, config: string, environment: NodeJS.ProcessEnv): readonly string[] {
  const options = command.options.map((option) => option.join(' '))
  const hasOwnForwarding = options.some((option) => FORWARDING_OPTION.test(option))
  const applies = (setting: string): boolean => {
    const name = setting.split('=')[0]!.toLowerCase()
    if (name === 'clearallforwardings' && hasOwnForwarding) return false
    const isOwnOption = options.some((option) => option.toLowerCase().startsWith(`-o ${name}`))
    return !isOwnOption && settingOf(config, name) !== undefined
  }
  // Without a terminal, ssh answers a prompt with an empty password, which counts towards an account lockout.
  const promptSettings = canPrompt(command, environment) ? [] : ['BatchMode=yes']
  return [...NEUTRAL_SETTINGS, ...promptSettings].filter(applies)
}

/** Whether sshpass or an askpass program can answer a prompt. */
function canPrompt({ wrappers }: SshCommand, environment: NodeJS.ProcessEnv): boolean {
  if (wrappers.flat().some((word) => /(^|\/)sshpass$|^SSH_ASKPASS=/.test(word))) return true
  const { SSH_ASKPASS, SSH_ASKPASS_REQUIRE, DISPLAY, WAYLAND_DISPLAY } = environment
  const usesAskpass =
    SSH_ASKPASS_REQUIRE === 'force' || (SSH_ASKPASS_REQUIRE !== 'never' && (DISPLAY || WAYLAND_DISPLAY))
  return Boolean(usesAskpass && (SSH_ASKPASS || existsSync(DEFAULT_ASKPASS)))
}
