/* An object store in a local or mounted directory. An object is written under `tmp/`, synced and renamed. */

import { randomBytes } from 'node:crypto'
import { closeSync, type Dir, type Dirent, fstatSync, open as openWithCallback, read } from 'node:fs'
import { opendir, readdir, stat, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { VOLUME_ENTRIES } from '../../datadir/names.ts'
import { confirmRemoved, confirmWritten } from '../../io/confirm.ts'
import { syncDirectory } from '../../io/replace-file.ts'
import { fileError, ignoreMissing, systemErrorCode } from '../../support/errors.ts'
import { createFile, link, makeDirectories, removeFile, rename } from '../../support/owner/fs.ts'
import { notAnObject, toReadError, toWriteError } from './directory-errors.ts'
import type { ObjectBody, ObjectEntry, ObjectStore } from './object-store.ts'

const openDescriptor = promisify(openWithCallback)
const readDescriptor = promisify(read)

const UPLOAD_DIRECTORY = 'tmp'
const READ_BYTES = 1 << 20
const LIST_PAGE_SIZE = 256

export class DirectoryStore implements ObjectStore {
  readonly location: string

  constructor(directory: string) {
    this.location = resolve(directory)
  }

  async put(key: string, body: ObjectBody): Promise<void> {
    await this.#write(key, body, rename)
  }

  async putIfAbsent(key: string, body: Uint8Array): Promise<boolean> {
    let isCreated = true
    await this.#write(key, body, async (temporaryFile, file) => {
      try {
        // Unlike a rename, a hard link fails if the file exists, which makes the check atomic.
        await link(temporaryFile, file)
      } catch (error) {
        isCreated = (await stat(file).catch(() => undefined))?.isFile() !== true
        if (!isCreated) return
        // A directory or a broken link is never listed as an object, so a caller would try its key forever.
        if (systemErrorCode(error) === 'EEXIST') throw notAnObject(file)
        // Some mounted file systems have no hard links. There, the check and the rename are two steps.
        await rename(temporaryFile, file)
      }
    })
    return isCreated
  }

  async get(key: string): Promise<AsyncIterable<Uint8Array> | undefined> {
    const file = join(this.location, key)
    try {
      return readChunksAndClose(await openDescriptor(file, 'r'), file)
    } catch (error) {
      if (systemErrorCode(error) === 'ENOENT') return undefined
      throw toReadError(error, this.location, systemErrorCode(error) === 'ENOTDIR' ? this.location : file)
    }
  }

  async *list(prefix: string): AsyncIterable<ObjectEntry> {
    const keys = (await this.#keysRecursively(prefix)).sort()
    for (let at = 0; at < keys.length; at += LIST_PAGE_SIZE) {
      const page = await Promise.all(keys.slice(at, at + LIST_PAGE_SIZE).map((key) => this.#entry(key)))
      yield* page.filter((entry) => entry !== undefined)
    }
  }

  /** Yields the keys in one directory, in pages. Unlike `list`, it does not recurse, sort or stat. */
  async *keys(prefix: string): AsyncIterable<readonly string[]> {
    const parentKey = prefix.slice(0, prefix.lastIndexOf('/') + 1)
    const path = join(this.location, parentKey)
    const namePrefix = prefix.slice(parentKey.length)
    let directory: Dir | undefined
    try {
      directory = await opendir(path, { bufferSize: LIST_PAGE_SIZE })
      for (let firstEntry = await directory.read(); firstEntry !== null; firstEntry = await directory.read()) {
        yield readPage(directory, firstEntry)
          .filter((entry) => !entry.isDirectory() && entry.name.startsWith(namePrefix))
          .map((entry) => parentKey + entry.name)
      }
    } catch (error) {
      if (systemErrorCode(error) !== 'ENOENT') throw toReadError(error, this.location, path)
    } finally {
      await directory?.close()
    }
  }

  async delete(key: string): Promise<void> {
    const file = join(this.location, key)
    await removeFile(file).catch((error) => Promise.reject(toWriteError(error, this.location, file, 'delete')))
    await confirmRemoved(file)
  }

  async discardIncomplete(beforeMs: number): Promise<void> {
    for (const key of await this.#keysRecursively(`${UPLOAD_DIRECTORY}/`)) {
      const entry = key.endsWith('.partial') ? await this.#entry(key) : undefined
      if (entry !== undefined && entry.modifiedMs < beforeMs) await this.delete(key)
    }
  }

  close(): void {}

  /** Writes and syncs a temporary file, and then calls `publish` to give it its final name. */
  async #write(key: string, body: ObjectBody, publish: (from: string, to: string) => Promise<void>): Promise<void> {
    const file = join(this.location, key)
    const temporaryFile = join(this.location, UPLOAD_DIRECTORY, `${randomBytes(12).toString('hex')}.partial`)
    try {
      await makeDirectory(dirname(temporaryFile))
      await makeDirectory(dirname(file))
      const handle = await createFile(temporaryFile, 0o600)
      try {
        await writeFile(handle, body)
        await handle.sync()
        await confirmWritten(temporaryFile, (await handle.stat()).size)
      } finally {
        await handle.close()
      }
      await publish(temporaryFile, file)
      await confirmWritten(file)
      await syncDirectory(dirname(file))
    } catch (error) {
      throw toWriteError(error, this.location, file, 'write')
    } finally {
      await removeFile(temporaryFile).catch(() => {})
    }
  }

  async #keysRecursively(prefix: string): Promise<string[]> {
    const directory = join(this.location, prefix)
    const entries = await readdir(directory, { withFileTypes: true }).catch((error) =>
      systemErrorCode(error) === 'ENOENT' ? [] : Promise.reject(toReadError(error, this.location, directory)),
    )
    let keys: string[] = []
    for (const entry of entries) {
      const key = prefix + entry.name
      if (!entry.isDirectory()) {
        keys.push(key)
      } else if (key !== UPLOAD_DIRECTORY && !VOLUME_ENTRIES.has(key)) {
        keys = keys.concat(await this.#keysRecursively(`${key}/`))
      }
    }
    return keys
  }

  /** Returns undefined for an object that was deleted after it was listed. */
  async #entry(key: string): Promise<ObjectEntry | undefined> {
    const file = join(this.location, key)
    const stats = await stat(file).catch(ignoreMissing(file))
    return stats === undefined ? undefined : { key, size: stats.size, modifiedMs: stats.mtimeMs }
  }
}

/** Reading the first entry has filled the directory's buffer, so the rest of the page needs no I/O. */
function readPage(directory: Dir, firstEntry: Dirent): Dirent[] {
  const entries = [firstEntry]
  while (entries.length < LIST_PAGE_SIZE) {
    const entry = directory.readSync()
    if (entry === null) break
    entries.push(entry)
  }
  return entries
}

/** Creates missing directories and makes their entries durable. */
async function makeDirectory(directory: string): Promise<void> {
  for (const created of await makeDirectories(directory, 0o700)) await syncDirectory(dirname(created))
}

/** Only opening and reading wait for the storage, so fstat and close are synchronous, which is faster here. */
async function* readChunksAndClose(descriptor: number, file: string): AsyncIterable<Uint8Array> {
  try {
    const { size } = fstatSync(descriptor)
    for (let position = 0; position < size;) {
      const buffer = Buffer.allocUnsafe(Math.min(READ_BYTES, size - position))
      const { bytesRead } = await readDescriptor(descriptor, buffer, 0, buffer.length, position)
      if (bytesRead === 0) return
      position += bytesRead
      yield buffer.subarray(0, bytesRead)
    }
  } catch (error) {
    throw fileError(error, file)
  } finally {
    closeSync(descriptor)
  }
}
