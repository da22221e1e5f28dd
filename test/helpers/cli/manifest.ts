import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ARGUMENT_NAMES } from '../../../src/operations/meta/complete/arguments.ts'
import type { ValueKinds } from '../../../src/support/value-kinds.ts'
import { ROOT } from './run.ts'

/** A command of the manifest, with its examples as a user would type them. */
export interface ManifestCommand {
  readonly id: string
  /** The command's name as arguments, such as `['log', 'dump']`. */
  readonly words: readonly string[]
  readonly summary: string
  readonly description: string
  readonly examples: readonly string[]
  readonly takesJson: boolean
  readonly takesExecute: boolean
  readonly takesDryRun: boolean
  readonly takesTarget: boolean
  /** Whether the command works on this host if it is given neither a target nor a path. */
  readonly findsThisHost: boolean
  readonly takesCredentials: boolean
  /** Whether an argument is a file or directory that the command reads. */
  readonly readsFiles: boolean
  /** The arguments that must precede the file. */
  readonly leadingArgs: readonly string[]
  /** The required flags as arguments, each with a sample value. */
  readonly requiredFlags: readonly string[]
  readonly needsServers: boolean
  readonly related: readonly string[]
  /** The names in `completion` and `archiveInputs` that are neither an argument nor a flag of the command. */
  readonly unknownInputs: readonly string[]
}

interface RawCommand {
  readonly id: string
  readonly summary?: string
  readonly description?: string
  readonly examples?: readonly { readonly command: string }[]
  readonly enableJsonFlag?: boolean
  readonly related: readonly string[]
  readonly completion: ValueKinds
  readonly archiveInputs: readonly string[]
  readonly args: Readonly<Record<string, unknown>>
  readonly flags: Readonly<Record<string, { readonly required?: boolean; readonly multiple?: boolean }>>
}

/** These commands start or query a server. All others can work on files alone. */
const NEEDS_SERVERS =
  /^(ensemble|health|maintenance|reconfig|roll|sandbox|znode):|^(demo|inspect|shell|recover:verify)$/

const PATH_KINDS: readonly (string | undefined)[] = ['log', 'snapshot', 'config', 'file', 'directory']

/** Derives a command line with one path argument. An argument named `target` is created, not read. */
function pathUsage({ id, args, completion }: RawCommand): Pick<ManifestCommand, 'readsFiles' | 'leadingArgs'> {
  const names = Object.keys(args)
  const kinds = { ...ARGUMENT_NAMES, ...completion }
  const paths = names.filter((name) => PATH_KINDS.includes(kinds[name]) && name !== 'target')
  const leading = names.slice(0, Math.max(0, names.indexOf(paths[0]!)))
  return {
    // For the linter a missing file is a finding, as it is for a server.
    readsFiles: paths.length === 1 && id !== 'config:lint',
    leadingArgs: leading.map((name) => (kinds[name] === 'znode' ? '/app' : '0x1')),
  }
}

/** The manifest cannot express "this flag or another", so a list flag that is in every example with arguments counts. */
function requiredFlags({ id, flags, examples: all = [] }: RawCommand): readonly string[] {
  const examples = all.filter(({ command }) => /id %> [^-]/.test(command))
  const needsOutput = 'install' in flags && !id.startsWith('reconfig')
  return Object.entries(flags).flatMap(([name, { required, multiple }]) => {
    if (required || (needsOutput && name === 'output')) return [`--${name}`, '0x1']
    const values = examples.map(({ command }) => new RegExp(` --${name} (\\S+)`).exec(command)?.[1])
    const isInAll = values.length > 0 && !values.includes(undefined)
    return multiple && isInAll ? [`--${name}`, values[0]!] : []
  })
}

export function manifestCommands(): readonly ManifestCommand[] {
  const manifest = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8')) as {
    commands: Readonly<Record<string, RawCommand>>
  }
  return Object.entries(manifest.commands).map(([id, raw]) => ({
    id,
    words: id.split(':'),
    summary: raw.summary ?? '',
    description: raw.description ?? '',
    examples: (raw.examples ?? []).map(({ command }) =>
      command.replaceAll('<%= config.bin %>', 'zkops').replaceAll('<%= command.id %>', id.replaceAll(':', ' ')),
    ),
    takesJson: raw.enableJsonFlag === true,
    takesExecute: 'execute' in raw.flags,
    takesDryRun: 'dry-run' in raw.flags,
    takesTarget: 'connect' in raw.flags,
    findsThisHost: 'connect' in raw.flags || 'config' in raw.flags,
    takesCredentials: 'auth-user' in raw.flags,
    ...pathUsage(raw),
    requiredFlags: requiredFlags(raw),
    needsServers: NEEDS_SERVERS.test(id),
    related: raw.related,
    unknownInputs: [...Object.keys(raw.completion), ...raw.archiveInputs].filter(
      (name) => !(name.startsWith('--') ? name.slice(2) in raw.flags : name in raw.args),
    ),
  }))
}
