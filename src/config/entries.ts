/* Reads a complete membership from a file, standard input or the command line. */
import { ZkopsError } from '../support/errors.ts'
import { LIMITS, readTextInput } from '../support/limits.ts'

/** A comment starts with `#` at the beginning of a word, or with `!` at the beginning of the line. */
const COMMENT = /(^|\s)#.*|^\s*!.*/

/** Skips `version=` and comments. Throws `usage` unless exactly one source is given, and `input.*`. */
export async function readMembershipEntries(
  file: string | undefined,
  servers: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<string[]> {
  if ((file === undefined) === (servers === undefined)) {
    throw new ZkopsError('usage', 'specify the members with either a file or --servers, but not both')
  }
  if (servers !== undefined) return servers.map(unescapeEntry)
  const text = await readTextInput(file!, LIMITS.membership, signal)
  return text
    .split(/[\r\n]/)
    .map((line) => unescapeEntry(line.replace(COMMENT, '').trim()))
    .filter((line) => line !== '' && !/^version\s*=/.test(line))
}

/** Java writes `host\:2888\:3888` when it saves a properties file, and templates may quote the value. */
export function unescapeEntry(entry: string): string {
  return entry.replace(/\\([:=])/g, '$1').replace(/=\s*(["'])([^"']*)\1$/, '=$2')
}
