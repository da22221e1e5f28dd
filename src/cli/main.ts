import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from '@oclif/core/command'
import type { Config } from '@oclif/core/config'
import type { PJSON } from '@oclif/core/interfaces'
import { jsonText } from '../render/common/json.ts'
import { createStyle } from '../render/common/style.ts'
import { isCode } from '../support/errors.ts'
import { describeError } from './error-text.ts'
import { findCommand } from './find-command.ts'
import { writeAll } from './terminal/stdout.ts'
import { usesColor, usesUnicode } from './terminal/terminal.ts'

const HELP_FLAGS = ['--help', '-h']
/** Flags that every command accepts. Only --log-level takes a value. */
const GLOBAL_FLAG = /^--(json|verbose|no-color|no-progress|log-level(=.*)?)$/

/**
 * Runs one command line. For a known command, only its own module is loaded. Help, topics and unknown commands need
 * oclif's full configuration.
 *
 * Errors that occur before a command is instantiated are reported here, in the same format as in ZkopsCommand.catch.
 * `loaded` has the classes of commands that need not be imported, by id. Returns the command's result.
 */
export async function main(
  argv: readonly string[],
  root: string,
  loaded: Readonly<Record<string, unknown>> = {},
): Promise<unknown> {
  try {
    // Without HOME, oclif and the AWS SDK look the user up, which fails for a container's arbitrary user id.
    process.env.HOME ||= (await import('../support/user.ts')).homeDirectory()
    const { globals, words } = splitGlobals(argv)
    // The manifest also lists the commands, but it is half a megabyte.
    const moduleOf = (id: string) => join(root, 'dist/commands', `${id.replaceAll(':', '/')}.js`)
    const { id, rest } = findCommand((id) => existsSync(moduleOf(id)), words)
    if (id === undefined || isHelp(rest)) {
      const { loadConfig, helpText } = await import('./help.ts')
      const topic = words.filter((word) => !HELP_FLAGS.includes(word))
      return void writeAll(1, Buffer.from(await helpText(await loadConfig(root), topic)))
    }
    const Command = (loaded[id] ?? (await import(moduleOf(id))).default) as Command.Class
    Command.id = id
    const config = quickConfig(root, JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')))
    // Command.run() would load the full configuration.
    const command = new (Command as unknown as new (argv: string[], config: QuickConfig) => Runnable)(
      [...globals, ...rest],
      config,
    )
    return await command._run()
  } catch (error) {
    const described = describeError(error, { bin: 'zkops', argv })
    process.exitCode = described.exitCode
    const isWritable = !isCode(error, 'stopped.output')
    if (argv.includes('--json') && isWritable) writeAll(1, Buffer.from(jsonText(described.json)))
    const color = usesColor(process.stderr.isTTY === true, process.env, !argv.includes('--no-color'))
    writeAll(2, Buffer.from(described.text(createStyle({ color, unicode: usesUnicode(process.env) }))))
    return undefined
  }
}

/** Extracts global flags up to the first command-specific flag, including those between the command's words. */
function splitGlobals(argv: readonly string[]): { globals: readonly string[]; words: readonly string[] } {
  const globals: string[] = []
  const words: string[] = []
  let at = 0
  for (; at < argv.length; at++) {
    const word = argv[at]!
    if (GLOBAL_FLAG.test(word)) {
      globals.push(word)
      if (word === '--log-level' && at + 1 < argv.length) globals.push(argv[++at]!)
    } else if (word.startsWith('-') && word !== '-' && !HELP_FLAGS.includes(word)) break
    else words.push(word)
  }
  return { globals, words: [...words, ...argv.slice(at)] }
}

interface Runnable {
  _run(): Promise<unknown>
}

function isHelp(argv: readonly string[]): boolean {
  const end = argv.indexOf('--')
  return (end === -1 ? argv : argv.slice(0, end)).some((word) => HELP_FLAGS.includes(word))
}

/** The parts of the configuration that oclif's Command and the zkops commands use. */
type QuickConfig = Pick<
  Config,
  'root' | 'version' | 'bin' | 'topicSeparator' | 'scopedEnvVar' | 'scopedEnvVarKeys' | 'runHook'
>

/**
 * Builds a command's configuration without searching the disk for plugins, hooks, themes or a user's package.json.
 * oclif's own loading takes longer than most commands, and runs twice. Help is rendered with the full Config.
 */
function quickConfig(root: string, { name, version, oclif }: PJSON): QuickConfig {
  const bin = oclif.bin ?? name
  const envVarName = (key: string) => `${bin}_${key}`.toUpperCase()
  return {
    root,
    version,
    bin,
    topicSeparator: ' ',
    scopedEnvVar: (key) => process.env[envVarName(key)],
    scopedEnvVarKeys: (key) => [envVarName(key)],
    runHook: async () => ({ failures: [], successes: [] }),
  }
}
