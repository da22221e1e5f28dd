/*
 * The calls that change files outside the directories of zkops itself. They act like those of node:fs, except that root
 * makes them as the owner of the directory (as-owner.ts). All can throw `refused.link`.
 */

import * as sync from 'node:fs'
import * as fs from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { attempt, systemErrorCode, ZkopsError } from '../errors.ts'
import { asOwner, needsOwner, pathOfDescriptor } from './as-owner.ts'
import { isRoot, type Owner } from './control.ts'

const { O_RDONLY, O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK } = sync.constants
/** Neither follows a link, nor waits for the writer of a named pipe. */
const READ_ENTRY = O_RDONLY | O_NOFOLLOW | O_NONBLOCK
const ROOT: Owner = { uid: 0, gid: 0 }
const GROUP_AND_OTHER_BITS = 0o077
/** The bits of a mode without the file type. */
export const PERMISSION_BITS = 0o7777

export async function rename(from: string, to: string): Promise<void> {
  return needsOwner(from, to) ? asOwner([from, to], sync.renameSync) : fs.rename(from, to)
}

export async function link(from: string, to: string): Promise<void> {
  return needsOwner(from, to) ? asOwner([from, to], sync.linkSync) : fs.link(from, to)
}

export async function symlink(target: string, path: string): Promise<void> {
  return needsOwner(path) ? asOwner([path], (safePath) => sync.symlinkSync(target, safePath)) : fs.symlink(target, path)
}

export async function unlink(path: string): Promise<void> {
  return needsOwner(path) ? asOwner([path], sync.unlinkSync) : fs.unlink(path)
}

export async function rmdir(path: string): Promise<void> {
  return needsOwner(path) ? asOwner([path], (safePath) => sync.rmdirSync(safePath)) : fs.rmdir(path)
}

export async function setDirectoryTime(directory: string, timeMs: number): Promise<void> {
  const self = `${directory}/.`
  const time = timeMs / 1000
  return needsOwner(self) ? asOwner([self], (path) => sync.utimesSync(path, time, time)) : fs.utimes(self, time, time)
}

/** Removes a file or a link, if it exists. */
export async function removeFile(path: string): Promise<void> {
  return needsOwner(path) ? unlink(path).catch(ignoreAbsent) : fs.rm(path, { force: true })
}

/** Removes a file or a directory with its content, if it exists. */
export async function removeTree(path: string): Promise<void> {
  if (!needsOwner(path)) return fs.rm(path, { recursive: true, force: true })
  await asOwner([path], removeByDescriptors).catch(ignoreAbsent)
}

function removeByDescriptors(path: string): void {
  const entry = sync.lstatSync(path, { throwIfNoEntry: false })
  if (entry === undefined) return
  if (!entry.isDirectory()) return sync.unlinkSync(path)
  withEntry(path, O_DIRECTORY, (directory) => {
    for (const name of sync.readdirSync(directory)) removeByDescriptors(`${directory}/${name}`)
  })
  sync.rmdirSync(path)
}

function ignoreAbsent(error: unknown): void {
  if (systemErrorCode(error) !== 'ENOENT') throw error
}

export async function mkdir(path: string, mode?: number): Promise<void> {
  if (!needsOwner(path)) return fs.mkdir(path, mode)
  await asOwner([path], (safePath) => {
    sync.mkdirSync(safePath, mode)
    const owner = inheritedOwner(dirname(safePath))
    if (owner !== undefined) applyAttributes(safePath, owner)
  })
}

/** Creates a directory and its parents. Returns those that were missing, outermost first. */
export async function makeDirectories(directory: string, mode?: number): Promise<readonly string[]> {
  const path = resolve(directory)
  const isDirectory = (): boolean => attempt(() => sync.statSync(path).isDirectory()) ?? false
  if (isDirectory()) return []
  const parents = sync.existsSync(dirname(path)) ? [] : await makeDirectories(dirname(path), mode)
  try {
    await mkdir(path, mode)
  } catch (error) {
    if (systemErrorCode(error) !== 'EEXIST' || !isDirectory()) throw error
    return parents
  }
  return [...parents, path]
}

/** The owner of what root creates in another user's directory. Undefined if new entries belong to the caller. */
export function inheritedOwner(directory: string): Owner | undefined {
  const stats = isRoot() ? sync.statSync(directory, { throwIfNoEntry: false }) : undefined
  return stats === undefined || stats.uid === 0 ? undefined : { uid: stats.uid, gid: stats.gid }
}

/** Creates a file that must not exist. It belongs to `owner`, if the caller can assign that, or else to its directory's. */
export async function createFile(file: string, mode: number, owner?: Owner): Promise<fs.FileHandle> {
  const giveAway = (descriptor: number, path: string): void => {
    const newOwner = owner ?? inheritedOwner(dirname(path))
    // Only root may change the owner, and some mounts have fixed owners.
    if (newOwner !== undefined) attempt(() => sync.fchownSync(descriptor, newOwner.uid, newOwner.gid))
  }
  if (!needsOwner(file)) {
    const handle = await fs.open(file, 'wx', mode)
    giveAway(handle.fd, file)
    return handle
  }
  const create = (path: string): number => {
    const descriptor = sync.openSync(path, 'wx', mode)
    giveAway(descriptor, path)
    return descriptor
  }
  const descriptor = await asOwner([file], create, { owner })
  // Node has no other way from a descriptor to a handle.
  const openFile = pathOfDescriptor(descriptor, `/dev/fd/${descriptor}`)
  return fs.open(openFile, sync.constants.O_WRONLY).finally(() => sync.closeSync(descriptor))
}

/** A result that only its owner may read can contain secrets, so root keeps it, in whichever directory. */
export function ownerOfResult(mode: number): Owner | undefined {
  return isRoot() && (mode & GROUP_AND_OTHER_BITS) === 0 ? ROOT : undefined
}

/** Copies a regular file with its owner, mode and times, and syncs the copy. Never reads through a link. */
export async function copyFile(from: string, to: string): Promise<void> {
  const descriptor = await asOwner([from], (path) => sync.openSync(path, READ_ENTRY))
  try {
    const stats = sync.fstatSync(descriptor)
    await using copy = await createFile(to, stats.mode & 0o700, stats)
    await fs.writeFile(copy, sync.createReadStream(from, { fd: descriptor, autoClose: false, highWaterMark: 1 << 20 }))
    await copy.chmod(stats.mode & 0o777)
    await copy.utimes(stats.atimeMs / 1000, stats.mtimeMs / 1000)
    await copy.sync()
  } finally {
    sync.closeSync(descriptor)
  }
}

type Attributes = Partial<Pick<sync.Stats, 'uid' | 'gid' | 'mode'>>

/** Sets the mode and, if the caller may, the owner. Never follows a link. */
export function setAttributes(path: string, attributes: Attributes): Promise<void> {
  return asOwner([path], (safePath) => applyAttributes(safePath, attributes), { owner: ROOT })
}

function applyAttributes(path: string, { uid = -1, gid = -1, mode }: Attributes): void {
  withEntry(path, 0, (openPath, descriptor) => {
    const stats = sync.fstatSync(descriptor)
    // The owner of the directory could have put another user's files there, as a hard link or by a rename.
    const exposesMore = stats.isDirectory() ? sync.readdirSync(openPath).length > 0 : stats.nlink > 1
    if (exposesMore && isRoot() && stats.uid !== sync.statSync(dirname(path)).uid) {
      const message = `refusing to change the owner or mode of ${path}: it belongs to uid ${stats.uid}, and has other names or content`
      throw new ZkopsError('refused.link', message)
    }
    if (mode !== undefined) sync.fchmodSync(descriptor, mode & PERMISSION_BITS)
    attempt(() => sync.fchownSync(descriptor, uid, gid))
  })
}

function withEntry(path: string, flags: number, use: (openPath: string, descriptor: number) => void): void {
  const descriptor = sync.openSync(path, READ_ENTRY | flags)
  try {
    use(pathOfDescriptor(descriptor, path), descriptor)
  } finally {
    sync.closeSync(descriptor)
  }
}
