import { ZkopsError } from './errors.ts'

/** The characters that PathUtils.validatePath rejects. */
const FORBIDDEN = /[\x00-\x1f\x7f-\x9f\ud800-\uf8ff\ufff0-\uffff]/

const RELATIVE_NAME = /\/\.\.?(\/|$)/

/** Parses a znode path and drops a trailing slash. Spaces are part of the name. Throws `usage`. */
export function parseZnodePath(input: string): string {
  const path = withoutTrailingSlash(input)
  checkStoredPath(path)
  return path
}

/** Parses a glob over znode paths. Throws `usage` if no path can match it. */
export function parsePathGlob(input: string): string {
  // A single leading star matches only the empty text before the first slash.
  const matchesLeadingSlash = /^(\*\*|\*?\\?\/)/.test(input)
  if (!matchesLeadingSlash) {
    throw new ZkopsError('usage', `invalid path pattern "${input}": must start with "/" or "**"`, {
      hint: `Pass "/${input}" to match from the root, or "**/${input}" to match at any depth.`,
    })
  }
  if (input.includes('//')) throw new ZkopsError('usage', `invalid path pattern "${input}": must not contain "//"`)
  return withoutTrailingSlash(input)
}

/** Checks only the structure, because files can hold names that a server rejects in a request. Throws `usage`. */
export function checkStoredPath(path: string): void {
  if (!path.startsWith('/')) throw invalid(path, 'must start with "/"')
  if (path.includes('//')) throw invalid(path, 'must not contain "//"')
  if (path !== '/' && path.endsWith('/')) throw invalid(path, 'must not end with "/"')
}

/** Checks a path as a server does. Throws `usage`. */
export function checkPath(path: string): void {
  checkStoredPath(path)
  if (RELATIVE_NAME.test(path)) throw invalid(path, 'must not contain "." or ".." as a name')
  const at = path.search(FORBIDDEN)
  if (at === -1) return
  const code = path.codePointAt(at)!.toString(16).toUpperCase().padStart(4, '0')
  throw invalid(path, `ZooKeeper does not allow the character U+${code}`)
}

function withoutTrailingSlash(text: string): string {
  return text.replace(/(?<=[^/])\/$/, '')
}

function invalid(path: string, cause: string): ZkopsError {
  return new ZkopsError('usage', `invalid znode path ${JSON.stringify(path)}: ${cause}`)
}

export function parentPath(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/'
}

export function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

/** Whether `path` is `root` or one of its descendants. */
export function isWithin(path: string, root: string): boolean {
  if (root === '/') return true
  return path.startsWith(root) && (path.length === root.length || path[root.length] === '/')
}

export function childPath(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`
}

/** The deepest path that is or contains each of `paths`, which must not be empty. */
export function commonAncestor(paths: readonly string[]): string {
  let ancestor = paths[0]!
  for (const path of paths) while (!isWithin(path, ancestor)) ancestor = parentPath(ancestor)
  return ancestor
}
