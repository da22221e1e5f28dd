/* Finds the ssh invocation in an `exec`, and rebuilds it with other options. Pure. */
import { basename } from 'node:path'
import type { Invocation } from './command.ts'

/** An option of ssh, with its value if it takes one. */
type Option = readonly [flag: string] | readonly [flag: string, value: string]

export interface SshCommand {
  /** The words of each program that runs ssh, such as `sshpass -e`. */
  readonly wrappers: readonly (readonly string[])[]
  readonly ssh: string
  /** Without -M and -S, which would override the settings of zkops. */
  readonly options: readonly Option[]
  readonly destination: string
  readonly remote: readonly string[]
}

/**
 * The wrappers that run ssh as the same user on this machine, with the arguments that are known to be harmless. Each
 * pattern is matched against the following words, each of which ends with a NUL character.
 */
const WRAPPERS: Readonly<Record<string, RegExp>> = {
  // env [-i] [-u NAME] [NAME=VALUE]…, except PATH, which could select another ssh
  env: /^(?:(?:-i|-u\0\w+|(?!PATH=)\w+=[^\0]*)\0)*/,
  // nice [-n N]
  nice: /^(?:-n\0?\d+\0)?/,
  // sshpass with -e, -v, -f FILE or -P PROMPT
  sshpass: /^(?:(?:-e\w*|-v|-[fP]\0?[^\0]+)\0)+/,
  // timeout [-k DURATION] [-s SIGNAL] [--foreground] [--preserve-status] DURATION
  timeout:
    /^(?:(?:-[ks]\0?[\w.]+|--(?:kill-after|signal)[=\0][\w.]+|--foreground|--preserve-status)\0)*[\d.]+[smhd]?\0/,
}
const SECONDS: Readonly<Record<string, number>> = { m: 60, h: 3600, d: 86_400 }

/** The letters of the ssh options that are understood: those without a value, and those with one. */
const SWITCHES = '46AaCgKkMnqTtvXxYy'
const WITH_VALUE = 'BbcDEeFIiJLlmoPpRS'

/** Undefined unless the invocation runs a remote command with a program named ssh, and all words before it are understood. */
export function parseSsh({ program, args }: Invocation): SshCommand | undefined {
  const words = [program, ...args]
  const wrappers: string[][] = []
  while (basename(words[0] ?? '') !== 'ssh') {
    const wrapper = takeWrapper(words)
    if (wrapper === undefined) return undefined
    wrappers.push(wrapper)
  }

  const ssh = words.shift()!
  const leadingOptions = takeOptions(words)
  const haveOptionsEnded = takeDashes(words)
  const destination = words.shift()
  // ssh also accepts options after the destination.
  const trailingOptions = haveOptionsEnded ? [] : takeOptions(words)
  if (!haveOptionsEnded) takeDashes(words)
  if (leadingOptions === undefined || trailingOptions === undefined) return undefined
  if (destination === undefined || words.length === 0) return undefined

  const options = [...leadingOptions, ...trailingOptions].flatMap(overridable)
  return { wrappers, ssh, options, destination, remote: words }
}

function overridable(option: Option): Option[] {
  if (option[0] === '-M') return []
  return option[0] === '-S' ? [['-o', `ControlPath="${option[1]}"`]] : [option]
}

/** Removes a known wrapper and its arguments from the start of `words`, and returns them. */
function takeWrapper(words: string[]): string[] | undefined {
  const [program = '', ...args] = words
  const name = basename(program)
  if (!Object.hasOwn(WRAPPERS, name)) return undefined
  const match = WRAPPERS[name]!.exec(`${args.join('\0')}\0`)
  if (match === null) return undefined
  const argumentCount = match[0].split('\0').length - 1
  return words.splice(0, 1 + argumentCount)
}

/** Removes a leading `--` from `words`, and returns whether there was one. */
function takeDashes(words: string[]): boolean {
  if (words[0] !== '--') return false
  words.shift()
  return true
}

/** Removes the leading options from `words`. Undefined if one is unknown, or makes ssh do more than run a command. */
function takeOptions(words: string[]): readonly Option[] | undefined {
  const options: Option[] = []
  while (words[0]?.startsWith('-') && words[0] !== '--') {
    // One word can combine switches with a last option that takes a value: "-qTp22" is "-q -T -p 22".
    let letters = words.shift()!.slice(1)
    while (letters !== '' && SWITCHES.includes(letters[0]!)) {
      options.push([`-${letters[0]}`])
      letters = letters.slice(1)
    }
    if (letters === '') continue
    const value = letters.slice(1) || words.shift()
    if (value === undefined || !WITH_VALUE.includes(letters[0]!)) return undefined
    options.push([`-${letters[0]}`, value])
  }
  return options
}

/** ssh uses the first value of a setting, so `settings` override the options of the command and all configuration files. */
export function withSettings(command: SshCommand, settings: readonly string[]): Invocation {
  const { wrappers, ssh, options, destination, remote } = command
  const hasProxy = settings.some((setting) => setting.startsWith('ProxyCommand='))
  const keptOptions = options.filter(([flag]) => !(hasProxy && flag === '-J'))
  const settingArgs = settings.flatMap((setting) => ['-o', setting])
  const [program, ...args] = [
    ...wrappers.flat(),
    ssh,
    ...settingArgs,
    ...keptOptions.flat(),
    '--',
    destination,
    ...remote,
  ]
  return { program: program!, args }
}

const isTimeout = ([program]: readonly string[]): boolean => basename(program!) === 'timeout'

/**
 * The same login without a remote command. A `timeout` limits each command, and not the connection that they share.
 * With -G, ssh prints its configuration, and with -N it only keeps the connection open.
 * It is never quiet, because only its message tells a failed login from a socket that cannot be created.
 */
export function loginOf(command: SshCommand, flag: '-G' | '-N'): SshCommand {
  const wrappers = command.wrappers.filter((wrapper) => !isTimeout(wrapper))
  return { ...command, wrappers, options: [...withoutQuiet(command).options, [flag]], remote: [] }
}

export function withoutQuiet(command: SshCommand): SshCommand {
  return { ...command, options: command.options.filter(([flag]) => flag !== '-q') }
}

/** The limit that a `timeout` before ssh sets. */
export function timeLimitMs({ wrappers }: SshCommand): number {
  const duration = wrappers.find(isTimeout)?.at(-1) ?? '0'
  const unitSeconds = SECONDS[duration.at(-1)!] ?? 1
  const limitMs = 1000 * Number.parseFloat(duration) * unitSeconds
  // A duration of 0 disables the limit.
  return limitMs > 0 ? limitMs : Number.POSITIVE_INFINITY
}
