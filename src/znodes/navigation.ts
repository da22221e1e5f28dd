/* What the live shell and the snapshot shell share: the current znode, and the completion of commands and paths. */

import { posix } from 'node:path'
import { pathGlob } from '../support/path-glob.ts'
import type { LineSyntax } from '../support/shell-words.ts'
import { childPath } from '../support/znode-path.ts'
import { isAbsent, requireFound, type TreeSource } from './source.ts'

export type Completions = readonly [candidates: string[], word: string]

export interface Navigation extends Pick<LineSyntax, 'split' | 'typedWords'> {
  /** The current znode. */
  path(): string
  /** Without a path, this goes to the root, and with "-" back. Throws `usage` and `input.*`. */
  cd(path: string | undefined): Promise<void>
  /** Returns the completions of the last word of the line, and that word. */
  complete(line: string): Promise<Completions>
  /** The paths that match `*` and `?` in a path. Empty if a znode has that very name. Throws `input.*`. */
  expand(pattern: string): Promise<readonly string[]>
}

const MAX_CANDIDATES = 200
/** Marking a parent with a slash takes one request for each name. */
const MAX_MARKED = 20

export function navigation(source: () => TreeSource, commands: readonly string[], syntax: LineSyntax): Navigation {
  let cwd = '/'
  let previous = '/'
  return {
    split: syntax.split,
    typedWords: syntax.typedWords,
    path: () => cwd,
    async expand(pattern) {
      const isLiteral = !isAbsent(await source().stat(posix.resolve(cwd, pattern)))
      return isLiteral ? [] : matchingPaths(source(), cwd, pattern)
    },
    async cd(path = '/') {
      const target = path === '-' ? previous : posix.resolve(cwd, path)
      requireFound(source(), target, await source().stat(target))
      previous = cwd
      cwd = target
    },
    async complete(line) {
      const { words, open: endsInWord } = syntax.split(line)
      const [typedWord, word] = syntax.lastWord(line)
      const isCommand = words.length === 0 || (words.length === 1 && endsInWord)
      if (isCommand) return [commands.filter((name) => name.startsWith(typedWord)).map((name) => `${name} `), typedWord]
      return [await pathCandidates(source(), cwd, word, syntax), typedWord]
    },
  }
}

async function matchingPaths(source: TreeSource, cwd: string, pattern: string): Promise<readonly string[]> {
  let paths = [pattern.startsWith('/') ? '/' : cwd]
  for (const part of pattern.split('/').filter(Boolean)) {
    const matchesBelow: string[][] = []
    for (const parent of paths) matchesBelow.push(await matchingChildren(source, parent, part))
    paths = matchesBelow.flat()
  }
  return paths
}

async function matchingChildren(source: TreeSource, parent: string, pattern: string): Promise<string[]> {
  if (!/[*?]/.test(pattern)) {
    const path = posix.resolve(parent, pattern)
    return isAbsent(await source.stat(path)) ? [] : [path]
  }
  // A parent that may not be read is an error, because its matches would be missing without notice.
  const names = requireFound(source, parent, await source.children(parent))
  return names.filter(pathGlob(pattern)).map((name) => childPath(parent, name))
}

/** Splits `word` at its last slash, and lists the children of the first part that start with the second. */
async function pathCandidates(source: TreeSource, cwd: string, word: string, syntax: LineSyntax): Promise<string[]> {
  const parentPrefix = word.slice(0, word.lastIndexOf('/') + 1)
  const parent = posix.resolve(cwd, parentPrefix)
  const children = await source.children(parent)
  if (isAbsent(children)) return []
  // Completions reach the terminal unescaped, so names with control characters are excluded.
  const names = children.filter(
    (name) => name.startsWith(word.slice(parentPrefix.length)) && !/[\p{Cc}\p{Cf}]/u.test(name),
  )
  // The last name stays, so that the terminal inserts only what all names have in common.
  if (names.length > MAX_CANDIDATES) names.splice(MAX_CANDIDATES - 1, names.length - MAX_CANDIDATES)
  if (names.length > MAX_MARKED) return syntax.escape(names.map((name) => parentPrefix + name))
  const znodes = await Promise.all(names.map((name) => source.stat(childPath(parent, name))))
  const isParent = znodes.map((znode) => !isAbsent(znode) && znode.children > 0)
  const paths = syntax.escape(names.map((name, i) => `${parentPrefix}${name}${isParent[i] ? '/' : ''}`))
  return paths.map((path, i) => (isParent[i] ? path : `${path} `))
}
