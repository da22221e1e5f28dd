/* Finds the outputs of the offline commands in the manifest, each with an example that writes it. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { examplesIn } from './example-places.ts'
import { manifestCommands } from './manifest.ts'
import { ROOT } from './run.ts'

export interface Output {
  /** The command and the flag, such as `backup restore --output`. */
  readonly name: string
  readonly kind: 'directory' | 'file'
  /** Whether the command takes --dry-run and --execute. */
  readonly hasPlan: boolean
  /** The example with another output path, and without --dry-run and --execute. Undefined if none has this output. */
  readonly line: ((path: string) => string) | undefined
}

interface RawCommand {
  readonly args: Readonly<Record<string, unknown>>
  readonly flags: Readonly<Record<string, { readonly helpValue?: string; readonly summary?: string }>>
}

const OUTPUT_FLAGS = ['output', 'html', 'ncdu', 'eject', 'save']
const OUTPUT_SUMMARY = /^(Output|New (file|directory)|(File|Directory) (to (write|export|save)|for an?)) /

/** The outputs that a flag's name and summary do not reveal. */
const OTHER_OUTPUTS: Readonly<Record<string, readonly (readonly [flag: string, kind: Output['kind']])[]>> = {
  'backup:archive': [['repo', 'directory']],
  'backup:create': [['repo', 'directory']],
  'config:inventory:init': [['inventory', 'file']],
  'data:init': [['log-dir', 'directory']],
}

const { commands } = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8')) as {
  commands: Readonly<Record<string, RawCommand>>
}
const offline = manifestCommands().filter(({ needsServers }) => !needsServers)

export function manifestOutputs(): readonly Output[] {
  return offline.flatMap((manifestCommand) => {
    const { id, words } = manifestCommand
    const examples = examplesIn('files', [manifestCommand]).map(({ line }) => line)
    const { flags, args } = commands[id]!
    const command = words.join(' ')
    const output = (name: string, kind: Output['kind'], before: string): Output => {
      const pattern = new RegExp(`(${before}) [^-\\s]\\S*`)
      const matching = examples.filter((example) => pattern.test(example))
      const example = matching.find((one) => one.includes('--execute')) ?? matching[0]
      const rest = example?.replace(/ --(dry-run|execute|confirm \S+)/g, '')
      const line = (path: string): string => rest!.replace(pattern, (_, start: string) => `${start} ${path}`)
      return { name: `${command} ${name}`, kind, hasPlan: 'execute' in flags, line: rest ? line : undefined }
    }
    const named = Object.entries(flags)
      .filter(([flag, { summary = '' }]) => OUTPUT_FLAGS.includes(flag) || OUTPUT_SUMMARY.test(summary))
      .filter(([, { helpValue }]) => helpValue !== undefined)
      .map(([flag, { helpValue }]) => [flag, helpValue === '<dir>' ? 'directory' : 'file'] as const)
    return [
      ...[...named, ...(OTHER_OUTPUTS[id] ?? [])].map(([flag, kind]) => output(`--${flag}`, kind, `--${flag}`)),
      ...('target' in args ? [output('TARGET', 'directory', command)] : []),
    ]
  })
}

/** The offline commands that apply a plan, and for which no output was found. */
export function changesWithoutOutput(): readonly string[] {
  const outputs = manifestOutputs()
  return offline
    .filter(({ id }) => 'execute' in commands[id]!.flags)
    .map(({ words }) => words.join(' '))
    .filter((command) => !outputs.some(({ name }) => name.startsWith(`${command} `)))
}
