/*
 * Checks where a new directory may be created: the path must be free or an empty directory, must not be read by a
 * server, and must not be inside a directory that a running server uses.
 */
import { lstat, readdir, realpath, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import type { Refusal } from '../support/change.ts'
import { fileError, systemErrorCode } from '../support/errors.ts'
import { isServerFileName } from './file-kind.ts'
import { runningServer } from './running-server.ts'
import { foreignEntries } from './staging.ts'

export interface Obstacle {
  readonly code: 'refused.target-exists' | 'refused.server-directory' | 'refused.running-server'
  readonly why: string
}

/** Returns why the directory cannot be created, or undefined if it can. Throws `input.unreadable`. */
export async function obstacle(directory: string): Promise<Obstacle | undefined> {
  const path = await resolveRealPath(directory)
  const entries = await readEntries(path)
  if (entries === 'file') return { code: 'refused.target-exists', why: `${directory} already exists` }
  const [foreignEntry] = foreignEntries(path)
  if (foreignEntry !== undefined) {
    const why = `${directory} already exists and contains ${foreignEntry}: pass a new or empty directory`
    return { code: 'refused.target-exists', why }
  }
  // Any remaining entries are from an interrupted run and would be removed, so no server may be using them.
  const server = entries?.some((entry) => SERVER_ENTRIES.has(entry)) ? await runningServer(path) : undefined
  if (server !== undefined) {
    return { code: 'refused.running-server', why: `a running server is using ${directory}: ${server.why}` }
  }
  return findAncestorObstacle(directory, path)
}

/** Checks each ancestor of the real path `path`, nearest first. `directory` is the target as the messages name it. */
async function findAncestorObstacle(directory: string, path: string): Promise<Obstacle | undefined> {
  const ancestor = dirname(path)
  const siblings = await readEntries(ancestor)
  if (siblings === 'file') return { code: 'refused.target-exists', why: `${ancestor} is not a directory` }
  if (wouldServerRead(ancestor, basename(path), siblings ?? [])) {
    const why = `${directory} would be inside ${ancestor}, which contains a server's data files`
    return { code: 'refused.server-directory', why }
  }
  const server = siblings?.some((entry) => SERVER_ENTRIES.has(entry)) ? await runningServer(ancestor) : undefined
  if (server !== undefined) {
    const why = `${directory} would be inside ${ancestor}, which a running server is using: ${server.why}`
    return { code: 'refused.running-server', why }
  }
  if (ancestor === dirname(ancestor)) return undefined
  return findAncestorObstacle(directory, ancestor)
}

/** A directory is checked for a running server only if it contains one of these names. */
const SERVER_ENTRIES: ReadonlySet<string> = new Set(['version-2', 'myid', 'zookeeper_server.pid'])

/** Whether a server could take a new entry `name` in `directory` for its own data. `entries` are the present ones. */
function wouldServerRead(directory: string, name: string, entries: readonly string[]): boolean {
  if (basename(directory) === 'version-2') return true
  // The entry would be named like a data file, and be among other data files.
  if (entries.some((entry) => entry !== name && isServerFileName(entry)) && isServerFileName(name)) return true
  // The entry would become the version-2 of a server's dataDir.
  return name === 'version-2' && entries.some((entry) => entry === 'myid' || entry === 'zookeeper_server.pid')
}

/**
 * Resolves the symbolic links in a path that may not exist yet. The last component is followed too, unless it is a
 * dangling link.
 */
export async function resolveRealPath(directory: string): Promise<string> {
  const path = resolve(directory)
  try {
    return await realpath(path)
  } catch {
    const parent = dirname(path)
    return parent === path ? path : join(await resolveRealPath(parent), basename(path))
  }
}

/** Lists a directory. Returns 'file' if the path is anything but a directory, and undefined if it does not exist. */
async function readEntries(path: string): Promise<readonly string[] | 'file' | undefined> {
  try {
    if (!(await stat(path)).isDirectory()) return 'file'
    return await readdir(path)
  } catch (error) {
    const code = systemErrorCode(error)
    // A dangling link still occupies the name.
    if (code === 'ENOENT') {
      const link = await lstat(path).catch(() => undefined)
      return link === undefined ? undefined : 'file'
    }
    if (code === 'ENOTDIR') return undefined
    // A directory that cannot be listed cannot be checked. Creating a file in it will report the error.
    if (code === 'EACCES') return []
    throw fileError(error, path)
  }
}

/** The obstacle as the refusal of a plan. */
export async function targetRefusal(directory: string): Promise<Refusal | undefined> {
  const targetObstacle = await obstacle(directory)
  return targetObstacle === undefined ? undefined : { ...targetObstacle, counterexample: null }
}
