/* snapshot shell: evaluates one command per line. Paths are relative to the current znode; spaces need quoting. */

import { posix } from 'node:path'
import { ZkopsError } from '../../../support/errors.ts'
import { POSIX_SYNTAX } from '../../../support/shell-words.ts'
import { childPath } from '../../../support/znode-path.ts'
import { type DiskUsage, diskUsage, TOP } from '../../../znodes/disk-usage.ts'
import { findZnodes } from '../../../znodes/find.ts'
import { type Listing, listChildren, type TreeBranch, treeBelow, znodeAt } from '../../../znodes/listing.ts'
import { type Navigation, navigation } from '../../../znodes/navigation.ts'
import type { OfflineTree } from '../../../znodes/offline.ts'
import type { Znode } from '../../../znodes/source.ts'
import { type ValueAt, valueAt } from '../../../znodes/value.ts'

export type ShellResult =
  | { readonly kind: 'help' }
  | { readonly kind: 'listing'; readonly listing: Listing; readonly long: boolean }
  | { readonly kind: 'stat'; readonly znode: Znode }
  | { readonly kind: 'value'; readonly value: ValueAt }
  | { readonly kind: 'tree'; readonly branch: TreeBranch }
  | { readonly kind: 'usage'; readonly usage: DiskUsage }
  | { readonly kind: 'found'; readonly znodes: readonly Znode[]; readonly more: boolean }

export interface Shell extends Navigation {
  /** Throws `usage`, and the errors of the corresponding snapshot commands. */
  evaluate(words: readonly string[]): Promise<ShellResult>
}

const SHELL_COMMANDS = ['ls', 'cd', 'cat', 'stat', 'tree', 'find', 'du', 'pwd', 'clear', 'help', 'exit'] as const

const TREE_DEPTH = 2
const TREE_CHILDREN = 20
const MAX_FOUND = 1000

type Handler = (words: CommandArgs) => ShellResult | Promise<ShellResult>

interface CommandArgs {
  /** The first argument that is not an option, if any. */
  readonly first: string | undefined
  /** The path that `first` resolves to, or the current znode. */
  readonly path: string
  has(option: string): boolean
}

const escapeGlob = (path: string): string => path.replace(/[*?\\]/g, '\\$&')

export function shellIn(source: OfflineTree): Shell {
  const position = navigation(() => source, SHELL_COMMANDS, POSIX_SYNTAX)
  const cat: Handler = async ({ path, has }) => ({ kind: 'value', value: await valueAt(source, path, has('-d')) })
  const handlers: Readonly<Record<string, Handler>> = {
    ls: async ({ path, has }) => ({ kind: 'listing', listing: await listChildren(source, path), long: has('-l') }),
    cat,
    get: cat,
    stat: async ({ path }) => ({ kind: 'stat', znode: await znodeAt(source, path) }),
    tree: async ({ path }) => ({
      kind: 'tree',
      branch: await treeBelow(source, { path, depth: TREE_DEPTH, limit: TREE_CHILDREN }),
    }),
    find: ({ first }) => find(first),
    du: async ({ path }) => ({ kind: 'usage', usage: await diskUsage(source, { path, depth: 1, top: TOP }) }),
    help: () => ({ kind: 'help' }),
  }
  const find = async (glob: string | undefined): Promise<ShellResult> => {
    const cwd = position.path()
    const match = glob === undefined || glob.startsWith('/') ? glob : childPath(escapeGlob(cwd), glob)
    // One extra result shows whether there are more.
    const criteria = { below: glob?.startsWith('/') ? '/' : cwd, path: match, limit: MAX_FOUND + 1 }
    const znodes = await Array.fromAsync(findZnodes(source, criteria))
    return { kind: 'found', znodes: znodes.slice(0, MAX_FOUND), more: znodes.length > MAX_FOUND }
  }
  return {
    ...position,
    async evaluate([command = '', ...rest]) {
      const handler = Object.hasOwn(handlers, command) ? handlers[command] : undefined
      if (handler === undefined) {
        throw new ZkopsError('usage', `unknown command "${command}"`, { hint: 'Type "help" to list the commands.' })
      }
      const first = rest.find((word) => !word.startsWith('-'))
      return handler({
        first,
        path: posix.resolve(position.path(), first ?? '.'),
        has: (option) => rest.includes(option),
      })
    },
  }
}
