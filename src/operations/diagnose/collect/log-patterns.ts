/* The names of logs and their rotations, and the patterns by which they are searched on a member's host. */

import { posix } from 'node:path'

export const COMPRESSED = /\.(gz|bz2|xz|zst|zip)$/

/** As in zookeeper-2026-01-02.log. */
const DATE_BEFORE_EXTENSION = /[._-]20\d\d[\d._-]*(?=\.(log|out)[^/]*$)/

/** As in zookeeper.log.1 and messages-20260102. */
const ROTATION_SUFFIX = /(?<=\.(log|out|err))[._-][^/]*$|[._-]\d[\d._-]*$/

/** The name that a log and all its rotations have in common. */
export function logNameOf(path: string): string {
  return path.replace(COMPRESSED, '').replace(DATE_BEFORE_EXTENSION, '').replace(ROTATION_SUFFIX, '')
}

/** An extended regular expression for the paths that have this `logNameOf`. */
export function rotationsExpression(name: string): string {
  const literal = name.replace(/[.[\\()*+?{|^$]/g, '\\$&')
  const [, stem, extension] = /^(.*)(\\\.(?:log|out|err))$/.exec(literal) ?? []
  if (stem === undefined) return `^${literal}([._-][0-9][0-9._-]*)?([.](gz|bz2|xz|zst|zip))?$`
  return `^${stem}([._-]20[0-9][0-9][0-9._-]*)?${extension}([._-][^/]*)?$`
}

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
