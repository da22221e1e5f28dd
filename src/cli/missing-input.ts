/* Hints for a command that was run without its required input. */

import type { ErrorDetails } from '../support/errors.ts'
import { takesClientPorts, type Usage } from './first-guess.ts'

/** Captures what follows the command in an example, up to a pipe or a redirection. */
const EXAMPLE_ARGUMENTS = /<%= command\.id %>(.*?)(?: [|>] .*)?$/

/** Mentions --member if the error is about missing files. */
export function memberHint(missing: ErrorDetails['missing'], { flags }: Usage): string | undefined {
  // In a roll, --member selects the servers to restart, and not the files to read.
  const readsMember = flags?.member !== undefined && flags.member.helpGroup !== 'ROLL'
  const lacksFiles = readsMember && missing === 'files'
  return lacksFiles ? "To read a member's files, pass --connect ssh://HOST, or --ensemble NAME --member ID." : undefined
}

/** Returns an example of the command, without the surrounding pipeline and with --dry-run instead of --execute. */
export function exampleOf(name: string, { examples = [], flags }: Usage): string | undefined {
  const lines = examples.map((example) => (typeof example === 'string' ? example : example.command))
  const argumentLists = lines.map((line) => EXAMPLE_ARGUMENTS.exec(line)?.[1]).filter((args) => args !== undefined)
  if (argumentLists.length === 0) return undefined
  const args = takesClientPorts({ flags }) ? argumentsWithTarget(argumentLists) : argumentLists[0]!
  return name + args.replace(' --execute', ' --dry-run').replace(' --json', '')
}

/** A new user has no zkops.yaml. If the first example relies on one, an example that lists its servers is preferred. */
function argumentsWithTarget(argumentLists: readonly string[]): string {
  const firstArgs = argumentLists[0]!
  const hasOnlyFlags = firstArgs === '' || firstArgs.startsWith(' --')
  const namesFile = / --(config|from) /.test(firstArgs)
  if (!hasOnlyFlags || namesFile) return firstArgs

  const connectArgs = argumentLists.find((args) => args.includes(' --connect '))
  if (connectArgs !== undefined) return connectArgs
  return firstArgs.includes(' --ensemble ') ? firstArgs : `${firstArgs} --ensemble prod`
}
