/* Derives from the manifest what users call: each reading command, in each format, with each option, and in a terminal. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The values of arguments and flags for one input, by name. A name may be qualified with a command: `log:chop to-zxid`. */
export type Values = Readonly<Record<string, string | readonly string[]>>

export interface Job {
  /** The command and its option, without values. */
  readonly name: string
  readonly inTerminal: boolean
  argv(values: Values): string[]
}

interface Flag {
  readonly name: string
  readonly type: 'boolean' | 'option'
  readonly options?: readonly string[]
  readonly required?: boolean
  readonly dependsOn?: readonly string[]
}

interface ManifestCommand {
  readonly id: string
  readonly args: Readonly<Record<string, unknown>>
  readonly flags: Readonly<Record<string, Flag>>
}

/** These run until they are stopped, wait for a second sample, or need input of another kind. */
const NOT_TIMED = /:(archive|canary|certs|forecast|pipeline|shell|top|watch)$|^log:patch$/
/** Switches that never end, start a server, or select the target or the amount of messages. */
const OTHER_SWITCHES =
  /^(follow|watch|drill|collect|install|accept-loss|execute|dry-run|verbose|sudo|here|local|changes|host-credentials|no-(color|progress|create))$/
/** Without these, the command is incomplete. */
const USUAL_FLAGS = ['connect', 'repo', 'timeout']
/** Options that are often combined, because one multiplies the work of the other. */
const HEAVY_FLAGS = ['recursive', 'history', 'depth']

const changesItsInput = ({ flags }: ManifestCommand): boolean => 'execute' in flags && !('output' in flags)

/** The jobs of the commands whose ids match. Only flags that have a value in `sample` are passed. */
export function jobsOf(root: string, ids: RegExp, sample: Values): Job[] {
  const manifest = JSON.parse(readFileSync(join(root, 'oclif.manifest.json'), 'utf8'))
  const selection = new RegExp(process.env.ZKOPS_BENCH_JOBS ?? '')
  return Object.values<ManifestCommand>(manifest.commands)
    .filter((command) => ids.test(command.id) && !NOT_TIMED.test(command.id) && !changesItsInput(command))
    .flatMap((command) => [
      jobOf(command, [], true),
      ...optionsOf(command, sample).map((options) => jobOf(command, options, false)),
    ])
    .filter(({ name }) => selection.test(name))
}

/** A flag's name, and for `--format` its value. */
type Option = readonly [name: string, value?: string]

const valueFor = (values: Values, { id }: ManifestCommand, name: string): readonly string[] =>
  [values[`${id} ${name}`] ?? values[name] ?? []].flat()

function optionsOf(command: ManifestCommand, sample: Values): Option[][] {
  const { flags } = command
  const formats: Option[] = (flags.format?.options ?? []).slice(1).map((format) => ['format', format])
  if ('json' in flags && !flags.format?.options?.includes('json')) formats.push(['json'])
  const isVaried = ({ name, type, dependsOn = [] }: Flag): boolean => {
    if (dependsOn.length > 0) return false
    if (type === 'boolean') return name !== 'json' && !OTHER_SWITCHES.test(name)
    return valueFor(sample, command, name).length > 0 && !usualFlags(command).includes(name) && name !== 'output'
  }
  const filters = Object.values(flags)
    .filter(isVaried)
    .map(({ name }): Option => [name])
  const heavyFilters = filters.filter(([name]) => HEAVY_FLAGS.includes(name))
  const combinations = heavyFilters.flatMap((filter) => formats.map((format) => [filter, format]))
  return [[], ...[...formats, ...filters].map((option) => [option]), ...combinations]
}

function usualFlags({ flags }: ManifestCommand): string[] {
  const writesOutput = 'execute' in flags
  return Object.values(flags)
    .filter(({ name, required }) => required || USUAL_FLAGS.includes(name))
    .map(({ name }) => name)
    .concat(writesOutput ? ['output', 'execute'] : [])
}

function jobOf(command: ManifestCommand, options: readonly Option[], inTerminal: boolean): Job {
  const words = command.id.split(':')
  const needsFile = options.some(([, format]) => format === 'parquet')
  const fixedFlags = new Set([...usualFlags(command), ...(needsFile ? ['output'] : [])])
  const allOptions = [...fixedFlags].map((name): Option => [name]).concat(options)
  const flagArguments = (values: Values, [name, value]: Option): string[] => {
    if (command.flags[name]!.type === 'boolean') return [`--${name}`]
    return (value === undefined ? valueFor(values, command, name) : [value]).map((one) => `--${name}=${one}`)
  }
  // "log session --list" takes no session.
  const listsSessions = options.some(([name]) => name === 'list')
  const argumentNames = Object.keys(command.args).filter((name) => !(listsSessions && name === 'session'))
  const labels = options.map((option) => `--${option.join(' ')}`)
  return {
    name: [...words, ...labels, ...(inTerminal ? ['in a terminal'] : [])].join(' '),
    inTerminal,
    argv: (values) => [
      ...words,
      ...argumentNames.flatMap((name) => valueFor(values, command, `<${name}>`)),
      ...allOptions.flatMap((option) => flagArguments(values, option)),
    ],
  }
}
