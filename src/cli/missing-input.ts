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
  return name + fullestArguments(argumentLists, flags).replace(' --execute', ' --dry-run').replace(' --json', '')
}

/** The first example relies on this host, where the user may have just failed, so one that names its input is preferred. */
function fullestArguments(argumentLists: readonly string[], flags: Usage['flags']): string {
  const mostOperands = Math.max(...argumentLists.map(operandCount))
  const fullest = argumentLists.filter((args) => operandCount(args) === mostOperands)
  const withAddress = takesClientPorts({ flags }) ? fullest.find((args) => args.includes(' -c ')) : undefined
  return withAddress ?? fullest[0]!
}

/** The number of words before the first flag. */
function operandCount(args: string): number {
  return args.split(' -')[0]!.split(' ').length - 1
}
