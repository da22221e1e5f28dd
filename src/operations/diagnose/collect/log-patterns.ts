/* Builds the shell patterns by which logs are searched on a member's host. */

import { posix } from 'node:path'

export function logsIn(directory: string, names: readonly string[]): readonly string[] {
  return names.map((name) => `${directory.replace(/\/$/, '')}/${name}`)
}

/** Matches `zookeeper.log.1.gz` and `zookeeper-2026-01-02.log`, but not the `zookeeper2.log` of another server. */
export function withRotations(pattern: string): readonly string[] {
  return [pattern, `${pattern}[.-]*`, pattern.replace(/\.(log|out)$/, '[.-]20[0-9][0-9]*.$1*')]
}

export function absolutePaths(path: string, cwd: string | undefined): readonly string[] {
  if (path.startsWith('/')) return [posix.normalize(path)]
  return cwd === undefined || path.startsWith('$') ? [] : [posix.join(cwd, path)]
}

/**
 * A pattern that matches this path: "a*b" becomes "a[*]b". Shells differ in how they treat a backslash, so "?" stands
 * for it.
 */
export function escapeGlob(path: string): string {
  return path.replace(/[*?[]/g, '[$&]').replaceAll('\\', '?')
}
