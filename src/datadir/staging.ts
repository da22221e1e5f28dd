/*
 * The hidden directory in which an output is built, always on the file system of the output:
 *
 *     .NAME.partial-…         next to an output that does not exist yet; it is renamed to NAME
 *     NAME/.zkops.partial-…   inside an existing output, which may be a mount point; its entries are moved up
 *
 * Moving several entries is not atomic, so they are recorded first. After a kill, the next run removes the staging
 * directory, and those recorded entries of the output that nothing has changed since.
 */

import { randomBytes } from 'node:crypto'
import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { confirmedRename } from '../io/confirm.ts'
import { syncDirectory } from '../io/replace-file.ts'
import { attempt } from '../support/errors.ts'
import { createFile, removeTree, rename } from '../support/owner/fs.ts'
import { isRunning, procStat } from '../support/process-identity.ts'
import { VOLUME_ENTRIES } from './names.ts'

const INSIDE_PREFIX = '.zkops.partial-'
const RECORD = '.zkops-moved'
/** A member without myid does not start, but one with myid and no data would start empty and vote. */
const MOVED_LAST: readonly string[] = ['version-2', 'myid']

/** `target` is a real path in all functions. */
function prefixOf(target: string): string {
  return existsSync(target) ? join(target, INSIDE_PREFIX) : join(dirname(target), `.${basename(target)}.partial-`)
}

/** The name identifies this process, so that no other takes the directory for a leftover. */
export function newStagingPath(target: string): string {
  const startedAt = procStat(process.pid)?.startedAt ?? 0
  return `${prefixOf(target)}${process.pid}-${startedAt}-${randomBytes(4).toString('hex')}`
}

/** Lists the staging directories for `target` whose processes have ended. */
export function abandonedStaging(target: string): readonly string[] {
  const prefix = prefixOf(target)
  const paths = namesIn(dirname(prefix)).map((name) => join(dirname(prefix), name))
  return paths.filter((path) => {
    if (!path.startsWith(prefix)) return false
    const [, pid, startedAt] = /^(\d+)-(\d+)-/.exec(path.slice(prefix.length)) ?? []
    return startedAt === undefined || !isRunning({ pid: Number(pid), startedAt })
  })
}

/** Lists everything that interrupted runs have left for `target`. */
export function leftoversOf(target: string): readonly string[] {
  return abandonedStaging(target).flatMap((staging) => [
    staging,
    ...movedEntries(staging).map((name) => join(target, name)),
  ])
}

/** Lists the entries that make an existing `target` not empty. */
export function foreignEntries(target: string, ignored: readonly string[] = leftoversOf(target)): readonly string[] {
  return namesIn(target).filter((name) => !VOLUME_ENTRIES.has(name) && !ignored.includes(join(target, name)))
}

/** Moves the entries of a staging directory into its parent. */
export async function moveUp(staging: string): Promise<void> {
  // All other names have the index -1, so they come first.
  const names = readdirSync(staging).sort((a, b) => MOVED_LAST.indexOf(a) - MOVED_LAST.indexOf(b))
  const record = await createFile(join(staging, RECORD), 0o600)
  try {
    await record.writeFile(JSON.stringify(names.map((name) => [name, fingerprint(join(staging, name))])))
    await record.sync()
  } finally {
    await record.close()
  }
  await syncDirectory(staging)
  for (const name of names) await confirmedRename(join(staging, name), join(dirname(staging), name))
}

/** Removes a staging directory, and the entries that were moved out of it. It is safe to interrupt. */
export async function discardStaging(staging: string): Promise<void> {
  // A process in another container looks as if it had ended. The rename makes all its further writes fail.
  // Any suffix will do: the name keeps its prefix, so a later run still finds it if this one is interrupted.
  const discardedPath = `${staging}x`
  await rename(staging, discardedPath)
  for (const name of movedEntries(discardedPath).toReversed()) {
    await rename(join(dirname(staging), name), join(discardedPath, name))
  }
  await removeTree(discardedPath)
}

/** The total size of the files at or below the paths, as far as they can be read. */
export function sizeOf(paths: readonly string[]): number {
  return paths.flatMap((path) => filesBelow(path)).reduce((sum, { size }) => sum + size, 0)
}

function movedEntries(staging: string): readonly string[] {
  const parent = dirname(staging)
  try {
    const record = new Map(JSON.parse(readFileSync(join(staging, RECORD), 'utf8')) as [string, string][])
    const parentEntries = namesIn(parent)
    return [...record.keys()].filter(
      (name) => parentEntries.includes(name) && fingerprint(join(parent, name)) === record.get(name),
    )
  } catch {
    // Nothing is moved before the record is complete.
    return []
  }
}

function fingerprint(path: string): string {
  return JSON.stringify(filesBelow(path))
}

function filesBelow(path: string, name = ''): readonly { name: string; size: number; mtimeMs: number }[] {
  const stats = lstatSync(join(path, name), { throwIfNoEntry: false })
  if (stats === undefined) return []
  if (!stats.isDirectory()) return [{ name, size: stats.size, mtimeMs: stats.mtimeMs }]
  return namesIn(join(path, name)).flatMap((entry) => filesBelow(path, join(name, entry)))
}

function namesIn(directory: string): string[] {
  return attempt(() => readdirSync(`${directory}/.`).sort()) ?? []
}
