/* Assigns each example in the help to the one place where the tests run it. */
import { type ManifestCommand, manifestCommands } from './manifest.ts'

/** Each place, with the file in test/contract/ that runs its examples. */
export const PLACES = {
  files: 'examples.slow.test.ts',
  sandbox: 'sandbox-examples.server.test.ts',
  hosts: 'examples.hosts.test.ts',
  containers: 'container-examples.hosts.test.ts',
  pods: 'container-examples.hosts.test.ts',
} as const

export type Place = keyof typeof PLACES

/** What an example names as its input. With `none`, a command that needs a target uses this host. */
export type ExampleTarget = 'none' | 'address' | 'inventory' | 'files'

export interface Example {
  readonly command: ManifestCommand
  /** The name of the command, such as `log dump`. */
  readonly name: string
  readonly line: string
  readonly target: ExampleTarget
}

/** This example never ends, so the test presses Ctrl-C. */
export const ENDLESS = 'zkops ensemble top'

const ADDRESS = / (-c |--connect |ssh:\/\/)/
/** The inputs that `createExampleDirectory` provides, and the profile of an ensemble that does not exist yet. */
const FILES =
  / (\.|version-2|members|damaged|broken|unseeded|server-logs|conf|backup|new-member|--repo backups|--profile)([ /]|$)/

export function targetOf(line: string, { words }: ManifestCommand): ExampleTarget {
  const args = line.slice(line.indexOf('zkops ')).replace(words.join(' '), '')
  if (ADDRESS.test(args)) return 'address'
  if (FILES.test(args)) return 'files'
  return args.includes(' --ensemble ') ? 'inventory' : 'none'
}

function placeOf({ command, line, target }: Example): Place {
  if (/^(sandbox:|demo$)/.test(command.id)) return 'sandbox'
  if (target === 'files' || !command.findsThisHost) return 'files'
  if (line.includes(' docker://')) return 'containers'
  return line.includes(' kubectl://') ? 'pods' : 'hosts'
}

export function examplesIn(place: Place, commands = manifestCommands()): readonly Example[] {
  return commands
    .flatMap((command) =>
      command.examples.map((line) => ({
        command,
        name: command.words.join(' '),
        line,
        target: targetOf(line, command),
      })),
    )
    .filter((example) => placeOf(example) === place)
}
