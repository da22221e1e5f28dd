/*
 * Derives the proxy and the ciphers of a shared connection from the user's effective ssh configuration. `config` is
 * the output of `ssh -G`, with one lower-case name and its value on each line. Pure.
 */

import { quoted } from '../../support/shell-words.ts'
import type { SshCommand } from './ssh-command.ts'

/** `[ssh://][USER@]HOST[:PORT]` */
const JUMP_HOST = /^(?:ssh:\/\/)?(?:(.*)@)?\[?(.*?)\]?(?::(\d+))?$/

/**
 * A jump host is reached by another ssh, which gets no options from the first. It may use the user's shared connection,
 * but must not become one, because zkops ends it. Returns a ProxyCommand that ensures this, and passes on the BatchMode
 * of `overrides`.
 */
export function jumpProxy(command: SshCommand, config: string, overrides: readonly string[]): string | undefined {
  const settings = ['ControlMaster=no', ...overrides.filter((setting) => setting.startsWith('BatchMode='))]
  const options = settings.flatMap((setting) => ['-o', setting])
  const jumps = settingOf(config, 'proxyjump')
  if (jumps !== undefined) return jumpCommand(command, options, jumps.split(','))
  const [, start, rest] = /^((?:\S*\/)?ssh) (.*)$/.exec(settingOf(config, 'proxycommand') ?? '') ?? []
  return start === undefined ? undefined : [start, ...options, rest].join(' ')
}

/**
 * OpenSSH prefers ChaCha20, which takes twice as long as AES-GCM on a processor with AES instructions. Returns the setting
 * that reorders the allowed ciphers. A list with another first choice is the user's own, and stays.
 */
export function fastCiphers(config: string): readonly string[] {
  const ciphers = settingOf(config, 'ciphers')?.split(',') ?? []
  if (!ciphers[0]?.startsWith('chacha20')) return []
  const reordered = new Set([...ciphers.filter((name) => name.includes('-gcm')), ...ciphers])
  return [`Ciphers=${[...reordered].join(',')}`]
}

export const settingOf = (config: string, name: string): string | undefined =>
  new RegExp(`^${name} (?!none$)(.*)$`, 'm').exec(config)?.[1]

/** The command that ssh itself derives from ProxyJump. Each ssh expands the percent signs once. */
function jumpCommand(command: SshCommand, options: readonly string[], jumps: readonly string[]): string {
  const [, user, host, port] = JUMP_HOST.exec(jumps.at(-1)!)!
  const earlierJumps = jumps.slice(0, -1)
  const configOption = command.options.findLast(([flag]) => flag === '-F') ?? []
  const words = [command.ssh, ...options, ...configOption]
  if (user !== undefined) words.push('-l', user)
  if (port !== undefined) words.push('-p', port)
  if (earlierJumps.length > 0) words.push('-o', `ProxyCommand=${jumpCommand(command, options, earlierJumps)}`)

  const literal = (word: string): string => quoted(word).replaceAll('%', '%%')
  return `${words.map(literal).join(' ')} -W '[%h]:%p' -- ${literal(host!)}`
}
