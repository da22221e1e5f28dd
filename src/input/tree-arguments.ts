/* Tells the input from the znode path in `zkops snapshot ls [PLACE] [PATH]` and its relatives. */
import { existsSync } from 'node:fs'
import { type Selector, selectorOf } from '../config/inventory/target.ts'
import { attemptUnless, ZkopsError } from '../support/errors.ts'
import { parseZnodePath } from '../support/znode-path.ts'

interface TreeFlags extends Selector {
  readonly config?: string | undefined
  readonly member?: number | undefined
}

/** Throws `usage`. */
export async function treeArguments(
  { place, path }: Readonly<Record<'place' | 'path', string | undefined>>,
  flags: TreeFlags,
): Promise<{ readonly location: string | undefined; readonly path: string }> {
  const isPathOnly = place !== undefined && path === undefined && (await isZnodePath(place, flags))
  return isPathOnly
    ? { location: undefined, path: parseZnodePath(place) }
    : { location: place, path: parseZnodePath(path ?? '/') }
}

/** A single argument is the znode path if a flag names the input, or if it cannot be a file and there is a default. */
async function isZnodePath(argument: string, flags: TreeFlags): Promise<boolean> {
  if ((flags.config ?? flags.member ?? flags.connect) !== undefined || flags.sudo) return true
  if (!argument.startsWith('/') || (await mayBeFile(argument))) return false
  const { config, member } = await (await import('./default.ts')).defaultFiles(selectorOf(flags))
  return (config ?? member) !== undefined
}

/** A mistyped file must stay an error, so its first directory is enough. The root can be a volume. */
async function mayBeFile(argument: string): Promise<boolean> {
  if (argument !== '/') return existsSync(`/${argument.split('/')[1]}`) || /\/(version-2|snapshot\.)/.test(argument)
  const { resolveLayout } = await import('../datadir/resolve/layout.ts')
  return (attemptUnless(ZkopsError, () => resolveLayout({ directory: '/' }).dataDir.value) ?? '/') !== '/'
}
