import { readdirSync, readlinkSync, realpathSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { attempt, systemErrorCode } from '../support/errors.ts'
import { namesIn } from '../support/file-status.ts'

export interface OpenFile {
  readonly pid: number
  readonly file: string
  readonly descriptor: number
}

export interface OpenFiles {
  /** The first matching file that another process has open. */
  readonly found: OpenFile | undefined
  /** False if there is no /proc, or if processes of other users could not be inspected. */
  readonly complete: boolean
}

/**
 * Searches all other processes for an open file that `matches`. Sockets are named `socket:[INODE]`. Takes a few
 * milliseconds.
 */
export function findOpenFile(matches: (openFile: OpenFile) => boolean): OpenFiles {
  let complete = true
  /** A process or descriptor that has disappeared does not make the search incomplete. */
  const tryRead = <T>(read: () => T, fallback: T): T => {
    try {
      return read()
    } catch (error) {
      if (systemErrorCode(error) !== 'ENOENT') complete = false
      return fallback
    }
  }
  const pids = processIds()
  for (const pid of pids) {
    const descriptors = join('/proc', String(pid), 'fd')
    for (const fd of tryRead(() => readdirSync(descriptors), [])) {
      const file = tryRead(() => readlinkSync(join(descriptors, fd)), '')
      const openFile = { pid, file, descriptor: Number(fd) }
      if (matches(openFile)) return { found: openFile, complete }
    }
  }
  return { found: undefined, complete: complete && pids.length > 0 }
}

/** Lists all other processes. Empty if there is no /proc. */
export function processIds(): readonly number[] {
  const pids = namesIn('/proc').filter((name) => /^\d+$/.test(name))
  return pids.map(Number).filter((pid) => pid !== process.pid)
}

/** Whether another process has this file open. Undefined if that cannot be determined. */
export function isOpenElsewhere(file: string): boolean | undefined {
  const realPath = attempt(() => realpathSync(file))
  if (realPath === undefined) return undefined
  const { found, complete } = findOpenFile((openFile) => openFile.file === realPath)
  if (found !== undefined) return true
  return complete ? false : undefined
}

const RECENT_MS = 5000

/** Whether the file changed in the last few seconds. */
export async function isRecentlyModified(file: string): Promise<boolean> {
  const stats = await stat(file).catch(() => undefined)
  return stats?.isFile() === true && Math.abs(Date.now() - stats.mtimeMs) < RECENT_MS
}
