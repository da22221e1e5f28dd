/*
 * A temporary image of a member's directories, in which the member's path P is `root + P`. Every data file starts as a
 * sparse placeholder with its size, first bytes and last bytes, and gets its content when a reader opens it.
 */
import * as fs from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { isDiskFull } from '../../datadir/disk-full.ts'
import { logEnds } from '../../datadir/log-ends.ts'
import { logFile } from '../../datadir/log-files.ts'
import { isLiveLogName } from '../../datadir/names.ts'
import { type ReadLogsOptions, readLog } from '../../datadir/read/read-logs.ts'
import { createKernel } from '../../formats/kernel/create.ts'
import { LOG_HEADER_BYTES } from '../../formats/txnlog/header.ts'
import { payloadLimit } from '../../formats/txnlog/scan.ts'
import { deferredFiles, type Extent } from '../../io/deferred-files.ts'
import { usableBytes } from '../../io/temporary-directory.ts'
import type { Executor } from '../../net/remote/command.ts'
import { attempt } from '../../support/attempt.ts'
import { fileError, ZkopsError } from '../../support/errors.ts'
import { noProgress } from '../../support/progress.ts'
import { warn } from '../../support/warn.ts'
import { BLOCK_BYTES, type ListedFile, transfer } from './remote-files.ts'

export interface MirrorOptions extends Omit<ReadLogsOptions, 'logPaths'> {
  /** No reader returns to a file by its path alone, so a copy may be dropped to free space. */
  readonly mayEvict: boolean
}

export class Mirror {
  readonly root: string
  readonly #server: Executor
  readonly #options: MirrorOptions
  readonly #fetched = new Map<ListedFile, Extent>()
  readonly #files = new Set<ListedFile>()
  /** The log that a running server writes. */
  #growing: ListedFile | undefined
  readonly #purged = new Set<ListedFile>()
  #partials = 0
  #queue: Promise<unknown> = Promise.resolve()

  constructor(root: string, server: Executor, options: MirrorOptions) {
    this.root = root
    this.#server = server
    this.#options = options
  }

  /** A path from a member cannot lead out of the mirror. */
  pathOf(path: string): string {
    return join(this.root, join('/', path))
  }

  addDirectory(path: string): void {
    fs.mkdirSync(this.pathOf(path), { recursive: true })
  }

  addFile(path: string, content: Uint8Array): void {
    try {
      this.addDirectory(dirname(path))
      fs.rmSync(this.pathOf(path), { force: true })
      fs.writeFileSync(this.pathOf(path), content)
    } catch (error) {
      throw writeError(error, dirname(this.root))
    }
  }

  /** `mayGrow` is for the log that a running server writes. */
  addDeferred(file: ListedFile, mayGrow: boolean): void {
    this.#addPlaceholder(file)
    this.#files.add(file)
    if (mayGrow) this.#growing = file
    if (file.head.length >= file.bytes && !mayGrow) this.#fetched.set(file, 'all')
    deferredFiles.set(this.pathOf(file.path), {
      allocatedBytes: file.allocatedBytes,
      isReadable: file.isReadable,
      withContent: (extent, open) => this.#inTurn(() => this.#fetch([file], extent).then(open)),
    })
  }

  /** Links the earlier copy of an unchanged file, unless that is a placeholder or has been rewritten. */
  adopt(file: ListedFile, earlier: Mirror, original: ListedFile): void {
    if (file === this.#growing || this.#fetched.has(file) || earlier.#fetched.get(original) !== 'all') return
    attempt(() => {
      const [source, partial] = [earlier.pathOf(file.path), this.#partialOf(file)]
      const { size, mtimeMs } = fs.statSync(source)
      if (size !== file.bytes || Math.abs(mtimeMs - file.modifiedMs) >= 1) return
      fs.linkSync(source, partial)
      this.#publish(file, partial, 'all')
    })
  }

  /** Whether `zxid` directly follows the last transaction of a log. The whole log is fetched, because it will be read. */
  async leadsTo(log: ListedFile, zxid: bigint): Promise<boolean> {
    await this.fetchNow([log])
    const ends = await logEnds(this.pathOf(log.path), payloadLimit(this.#options.juteMaxbuffer))
    return ends?.lastZxid === zxid - 1n
  }

  fetchNow(files: readonly ListedFile[]): Promise<void> {
    return this.#inTurn(() => this.#fetch(files, 'all'))
  }

  async fetchAll(): Promise<void> {
    await this.fetchNow([...this.#files])
    for (const file of this.#purged) throw this.#missing(file)
    for (const { path, isReadable } of this.#files) if (isReadable) deferredFiles.delete(this.pathOf(path))
  }

  /** One file is opened at a time, so that none is evicted between its transfer and its opening. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work)
    this.#queue = result.catch(() => {})
    return result
  }

  #addPlaceholder({ path, bytes, head, tail, modifiedMs }: ListedFile): void {
    const copy = this.pathOf(path)
    this.addFile(path, head)
    fs.truncateSync(copy, Math.max(head.length, bytes - tail.length))
    if (bytes > head.length) fs.appendFileSync(copy, tail.subarray(-(bytes - head.length)))
    fs.utimesSync(copy, modifiedMs / 1000, modifiedMs / 1000)
  }

  async #fetch(wanted: readonly ListedFile[], extent: Extent): Promise<void> {
    const files = wanted.filter((file) => file.isReadable && !['all', extent].includes(this.#fetched.get(file)!))
    if (files.length === 0) return
    const { juteMaxbuffer, mayEvict, progress } = this.#options
    if (mayEvict && usableBytes(this.root) < spaceFor(files[0]!)) {
      for (const other of this.#fetched.keys()) this.#addPlaceholder(other)
      this.#fetched.clear()
    }
    const requests = files.map((file) => ({
      file,
      path: file.path,
      copy: this.#partialOf(file),
      onEnd: (exists: boolean) => exists || this.#purged.add(file),
    }))
    const fromBlock = extent === 'all' ? 0 : -2 - Math.ceil(payloadLimit(juteMaxbuffer) / BLOCK_BYTES)
    try {
      progress.start(`fetching ${files[0]!.path}`, undefined, 'bytes')
      for (const { file, copy } of requests) fs.writeFileSync(copy, file.head)
      await transfer(this.#server, requests, fromBlock, this.#options)
      for (const { file, copy } of requests) {
        if (this.#purged.has(file)) this.#empty(file, copy)
        else if (file === this.#growing && extent === 'all') await this.#dropUnfinishedRecord(file, copy)
        this.#publish(file, copy, extent)
      }
    } catch (error) {
      throw writeError(error, dirname(this.root))
    } finally {
      progress.finish()
    }
  }

  /** Readers must not find a file while it is incomplete. */
  #partialOf({ path }: ListedFile): string {
    return join(this.root, `.${++this.#partials}-${basename(path)}`)
  }

  #publish(file: ListedFile, partial: string, extent: Extent): void {
    fs.utimesSync(partial, file.modifiedMs / 1000, file.modifiedMs / 1000)
    // A rename over a file makes ext4 write the copy to the disk, although it is only temporary.
    fs.rmSync(this.pathOf(file.path))
    fs.renameSync(partial, this.pathOf(file.path))
    this.#fetched.set(file, extent)
  }

  /** A last record that is complete at the second attempt was being written. Damage stays. */
  async #dropUnfinishedRecord({ path }: ListedFile, copy: string): Promise<void> {
    if (await logEnds(copy, payloadLimit(this.#options.juteMaxbuffer))) return
    const end = await this.#endOfRecords(copy)
    await transfer(this.#server, [{ path, copy }], Math.floor(end / BLOCK_BYTES), this.#options)
    if ((await this.#endOfRecords(copy)) <= end) return
    for (const length of [Math.max(end, LOG_HEADER_BYTES), fs.statSync(copy).size]) fs.truncateSync(copy, length)
  }

  /** A purged log is read as one without records, so that the newer logs are still read. */
  #empty(file: ListedFile, copy: string): void {
    if (!isLiveLogName(file.path)) throw this.#missing(file)
    warn(`${this.#missing(file).message}, so its transactions are missing.`)
    fs.truncateSync(copy, Math.min(file.head.length, LOG_HEADER_BYTES))
  }

  #missing({ path }: ListedFile): ZkopsError {
    const message = `${path} was deleted on server ${this.#server.id} before it could be read`
    return new ZkopsError('input.missing', message, { hint: 'Run the command again.' })
  }

  async #endOfRecords(file: string): Promise<number> {
    const options = { ...this.#options, progress: noProgress }
    for await (const part of readLog(createKernel(), logFile(file), true, { passUnknown: true }, options)) {
      if (part.kind === 'end' && part.end.kind === 'records') return part.end.offset
    }
    return 0
  }
}

/** A file system that compresses reports fewer allocated bytes than a copy needs, so this is an estimate. */
export function spaceFor({ bytes, allocatedBytes }: ListedFile): number {
  return Math.min(bytes, allocatedBytes)
}

function writeError(error: unknown, directory: string): unknown {
  if (error instanceof ZkopsError) return error
  const cause = isDiskFull(error) ? 'no space left on device' : (fileError(error, directory) as Error).message
  return new ZkopsError('stopped.output', `cannot copy the member's files to ${directory}: ${cause}`, {
    cause: error,
    hint: 'Set TMPDIR to a writable directory with space for them, and retry.',
  })
}
