/* Turns the names by which a launcher reads its files into the paths at which zkops edits them. */

import { packagedScript } from '../../net/remote/script.ts'
import { call } from '../../support/shell-words.ts'
import type { HostRoute } from '../supervisor/command.ts'
import { askHost } from '../supervisor/host.ts'

/** Prints one line for the name $1. */
const RESOLVE = `resolve() (
  is_root || { readlink -f -- "$1" || printf "%s\\n" "$1"; exit; }
  if enter "$1"; then printf "%s\\n" "\${PWD%/}/\${path#./}"; else printf "%s\\n" "$1"; fi
)`

/**
 * Returns a path for each name. Root resolves only its own links. The link of another user stays in the path, so that
 * `write_file` writes there as that user. Throws the failures of `exec`.
 */
export async function resolveOwnLinks(
  names: readonly string[],
  route: HostRoute,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (names.length === 0) return []
  const script = [packagedScript('owner'), RESOLVE, 'section paths', ...names.map((name) => call('resolve', name))]
  const paths = (await askHost(route, script, { signal })).lines('paths')
  return names.map((name, i) => paths[i] ?? name)
}
