/* snapshot shell: evaluates one command per line. Paths are relative to the current znode; spaces need quoting. */
import { posix } from 'node:path'
import { textOf } from '../../../formats/txnlog/filter.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { shellWords } from '../../../support/shell-words.ts'
import { childPath } from '../../../support/znode-path.ts'
import { type DiskUsage, diskUsage, TOP } from '../../../znodes/disk-usage.ts'
import { findZnodes } from '../../../znodes/find.ts'
import { type Listing, listChildren, type TreeBranch, treeBelow, znodeAt } from '../../../znodes/listing.ts'
import type { OfflineTree } from '../../../znodes/offline.ts'
import { childrenOf, type Znode } from '../../../znodes/source.ts'
import { type ValueAt, valueAt } from '../../../znodes/value.ts'

export type ShellResult =
  | { readonly kind: 'nothing' | 'help' | 'exit' }
  | { readonly kind: 'path'; readonly path: string }
  | { readonly kind: 'listing'; readonly listing: Listing; readonly long: boolean }
  | { readonly kind: 'stat'; readonly znode: Znode }
  | { readonly kind: 'value'; readonly value: ValueAt }
  | { readonly kind: 'tree'; readonly branch: TreeBranch }
  | { readonly kind: 'usage'; readonly usage: DiskUsage }
  | { readonly kind: 'found'; readonly znodes: readonly Znode[]; readonly more: boolean }

export interface Shell {
  /** The current znode. */
  path(): string
  /** Throws `usage`, and the errors of the corresponding snapshot commands. */
  evaluate(line: string): Promise<ShellResult>
  /** Returns the completions of the last word of the line, and that word. */
  complete(line: string): readonly [candidates: string[], word: string]
}

const SHELL_COMMANDS = ['ls', 'cd', 'cat', 'stat', 'tree', 'find', 'du', 'pwd', 'help', 'exit'] as const

const TREE_DEPTH = 2
const TREE_CHILDREN = 20
const MAX_FOUND = 1000
const MAX_CANDIDATES = 200

type Handler = (words: CommandArgs) => ShellResult | Promise<ShellResult>

interface CommandArgs {
  /** The first argument that is not an option, if any. */
  readonly first: string | undefined
  /** The path that `first` resolves to, or the current znode. */
  readonly path: string
  has(option: string): boolean
}

export function shellIn(source: OfflineTree): Shell {
  let cwd = '/'
  const exit: Handler = () => ({ kind: 'exit' })
  const handlers: Readonly<Record<string, Handler>> = {
    ls: async ({ path, has }) => ({ kind: 'listing', listing: await listChildren(source, path), long: has('-l') }),
    cd: async ({ first, path }) => {
      const target = first === undefined ? '/' : path
      await znodeAt(source, target)
      cwd = target
      return { kind: 'nothing' }
    },
    cat: async ({ path, has }) => ({ kind: 'value', value: await valueAt(source, path, has('-d')) }),
    stat: async ({ path }) => ({ kind: 'stat', znode: await znodeAt(source, path) }),
    tree: async ({ path }) => ({
      kind: 'tree',
      branch: await treeBelow(source, { path, depth: TREE_DEPTH, limit: TREE_CHILDREN }),
    }),
    find: ({ first }) => find(first),
    du: async ({ path }) => ({ kind: 'usage', usage: await diskUsage(source, { path, depth: 1, top: TOP }) }),
    pwd: () => ({ kind: 'path', path: cwd }),
    help: () => ({ kind: 'help' }),
    exit,
    quit: exit,
  }
  const find = async (glob: string | undefined): Promise<ShellResult> => {
    const match = glob === undefined || glob.startsWith('/') ? glob : childPath(cwd.replace(/[*?\\]/g, '\\$&'), glob)
    const criteria = { below: glob?.startsWith('/') ? '/' : cwd, path: match, limit: MAX_FOUND + 1 }
    const znodes: Znode[] = []
    for await (const znode of findZnodes(source, criteria)) znodes.push(znode)
    return { kind: 'found', znodes: znodes.slice(0, MAX_FOUND), more: znodes.length > MAX_FOUND }
  }
  return {
    path: () => cwd,
    async evaluate(line) {
      const [command, ...rest] = shellWords(line).words
      if (command === undefined) return { kind: 'nothing' }
      const handler = Object.hasOwn(handlers, command) ? handlers[command] : undefined
      if (handler === undefined)
        throw new ZkopsError('usage', `unknown command "${command}"`, { hint: 'Type "help" to list the commands.' })
      const first = rest.find((word) => !word.startsWith('-'))
      return handler({ first, path: posix.resolve(cwd, first ?? '.'), has: (option) => rest.includes(option) })
    },
    complete(line) {
      const { words, open } = shellWords(line)
      const typed = /(?:\\.|[^\s\\])*$/s.exec(line)![0]
      if (words.length === 0 || (words.length === 1 && open)) {
        return [SHELL_COMMANDS.filter((name) => name.startsWith(typed)).map((name) => `${name} `), typed]
      }
      return [candidates(source, cwd, open ? words.at(-1)! : ''), typed]
    },
  }
}

/** Splits `word` at its last slash and lists the children of the first part that start with the second. */
function candidates(source: OfflineTree, cwd: string, word: string): string[] {
  const cut = word.lastIndexOf('/') + 1
  const [above, begin] = [word.slice(0, cut), word.slice(cut)]
  const sizes = source.sizes(posix.resolve(cwd, above || '.'))
  if (sizes === 'missing') return []
  return (
    childrenOf(sizes, sizes.root)
      .map((child) => ({ name: textOf(sizes.name(child)), isParent: sizes.firsts[child]! < sizes.firsts[child + 1]! }))
      // Completions reach the terminal unescaped, so names with control characters are excluded.
      .filter(({ name }) => name.startsWith(begin) && !/[\p{Cc}\p{Cf}]/u.test(name))
      .slice(0, MAX_CANDIDATES)
      .map(({ name, isParent }) => `${quoted(above + name)}${isParent ? '/' : ' '}`)
  )
}

function quoted(text: string): string {
  return text.replace(/[\s\\'"]/g, (char) => `\\${char}`)
}
