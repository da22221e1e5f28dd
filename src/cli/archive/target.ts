/*
 * Writes archive entries into a temporary directory.
 *
 * Nothing is written outside that directory: names with ".." are rejected, link targets are re-rooted inside it, and
 * links are created after all files. Owners, modes and special files are not restored.
 */

import { closeSync, ftruncateSync, futimesSync, mkdirSync, openSync, symlinkSync, writeSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { ZkopsError } from '../../support/errors.ts'
import { fileSystemOf } from '../../support/free-space.ts'
import { exactSizeText } from '../../support/size.ts'

export interface ArchiveLimits {
  readonly bytes: number
  readonly entries: number
}

export interface EntryWriter {
  write(chunk: Buffer): void
  /** Continues at this offset, and leaves a hole before it. */
  seek(offset: number): void
  close(): void
}

const ZEROS = Buffer.alloc(1 << 20)
const MAX_DEPTH = 64
/** The temporary directory may share its disk with a running server. */
const FREE_SPACE_SHARE = 0.9

export class ExtractionTarget {
  private readonly archive: string
  private readonly directory: string
  private readonly limits: ArchiveLimits
  private readonly links = new Map<string, string>()
  private entries = 0
  private bytes = 0
  private freeBytes: number

  constructor(archive: string, directory: string, limits: ArchiveLimits) {
    this.archive = archive
    this.directory = directory
    this.limits = limits
    mkdirSync(directory)
    this.freeBytes = fileSystemOf(directory).freeBytes * FREE_SPACE_SHARE
  }

  addDirectory(name: string): void {
    mkdirSync(this.admit(name), { recursive: true })
  }

  /** Zero padding is left as holes, because most of a preallocated log is padding. */
  addFile(name: string, size: number, modified: Date | undefined): EntryWriter {
    const path = this.admit(name)
    this.bytes += size
    this.checkSize(this.bytes)
    mkdirSync(dirname(path), { recursive: true })
    const descriptor = openSync(path, 'w', 0o600)
    let position = 0
    return {
      write: (chunk: Buffer): void => {
        if (!chunk.equals(ZEROS.subarray(0, chunk.length))) {
          this.reserve(chunk.length)
          for (let at = 0; at < chunk.length;) at += writeSync(descriptor, chunk, at, chunk.length - at, position + at)
        }
        position += chunk.length
      },
      seek: (offset: number): void => {
        position = offset
      },
      close: (): void => {
        ftruncateSync(descriptor, position)
        if (modified !== undefined) futimesSync(descriptor, modified, modified)
        closeSync(descriptor)
      },
    }
  }

  /** An absolute `target` starts at the root of the archive. */
  addLink(name: string, target: string): void {
    const path = this.admit(name)
    const resolved = join(this.directory, posix.resolve('/', posix.dirname(name), target))
    // tar stores a file that was listed twice as a link to itself.
    if (resolved !== path) this.links.set(path, resolved)
  }

  finish(): void {
    for (const [path, target] of this.links) {
      mkdirSync(dirname(path), { recursive: true })
      symlinkSync(target, path)
    }
  }

  checkSize(bytes: number): void {
    if (bytes <= this.limits.bytes) return
    throw this.tooLarge(`expands to more than ${exactSizeText(this.limits.bytes)}`, ', or raise ZKOPS_ARCHIVE_LIMIT')
  }

  checkEntries(count: number): void {
    if (count > this.limits.entries) throw this.tooLarge(`has more than ${this.limits.entries} entries`, '')
  }

  private reserve(bytes: number): void {
    this.freeBytes -= bytes
    if (this.freeBytes < 0) throw this.tooLarge('does not fit in the temporary directory', ', or set TMPDIR')
  }

  private admit(name: string): string {
    this.checkEntries(++this.entries)
    const parts = name.split('/')
    if (parts.includes('..')) throw new Error(`the entry ${name} points outside the archive`)
    if (parts.length > MAX_DEPTH) throw this.tooLarge(`has a path more than ${MAX_DEPTH} levels deep`, '')
    return join(this.directory, name)
  }

  private tooLarge(problem: string, alternative: string): ZkopsError {
    const hint = `Extract the data directory from the archive and pass that directory${alternative}.`
    return new ZkopsError('input.too-long', `${this.archive} ${problem}`, { file: this.archive, hint })
  }
}
