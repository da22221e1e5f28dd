/* Tells the input from the znode path in `zkops snapshot ls [PLACE] [PATH]` and its relatives. */
import { existsSync } from 'node:fs'
import { attemptUnless, ZkopsError } from '../support/errors.ts'
import { parseZnodePath } from '../support/znode-path.ts'
import type { DataRequest } from './open.ts'

/** Throws `usage`. */
export async function treeArguments(
  { place, path }: Readonly<Record<'place' | 'path', string | undefined>>,
  request: DataRequest,
): Promise<{ readonly location: string | undefined; readonly path: string }> {
  const isPathOnly = place !== undefined && path === undefined && (await isZnodePath(place, request))
  return isPathOnly
    ? { location: undefined, path: parseZnodePath(place) }
    : { location: place, path: parseZnodePath(path ?? '/') }
}

/** A single argument is the znode path if a flag names the input, or if it cannot be a file and there is a default. */
async function isZnodePath(argument: string, { config, member, fallback }: DataRequest): Promise<boolean> {
  const namesInput = [config, member, fallback?.connect, fallback?.ensemble, fallback?.inventory].some(
    (flag) => flag !== undefined,
  )
  if (namesInput || fallback?.sudo) return true
  if (!argument.startsWith('/') || (await mayBeFile(argument))) return false

  const files = await fallback?.files()
  return files?.config !== undefined || files?.member !== undefined
}

/** A mistyped file must stay an error, so it is enough that its first directory exists. */
async function mayBeFile(argument: string): Promise<boolean> {
  if (argument === '/') return hasDataDirBelowRoot()
  const [, firstDirectory] = argument.split('/')
  return existsSync(`/${firstDirectory}`) || /\/(version-2|snapshot\.)/.test(argument)
}

/** The root directory can be a volume that contains a server's data. */
async function hasDataDirBelowRoot(): Promise<boolean> {
  const { resolveLayout } = await import('../datadir/resolve/layout.ts')
  const dataDir = attemptUnless(ZkopsError, () => resolveLayout({ directory: '/' }).dataDir.value)
  return dataDir !== undefined && dataDir !== '/'
}
