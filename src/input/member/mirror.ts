/*
 * A temporary image of a member's directories, in which the member's path P is `root + P`. Every data file starts as a
 * sparse placeholder with its size, first bytes and last bytes, and gets its content when a reader opens it.
 * The files that the reader is likely to open next follow in the same `exec`, while it reads.
 */

import * as fs from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { logEnds } from '../../datadir/log-ends.ts'
import { isLiveLogName } from '../../datadir/names.ts'
import type { ReadLogsOptions } from '../../datadir/read/read-logs.ts'
import { LOG_HEADER_BYTES } from '../../formats/txnlog/header.ts'
import { payloadLimit } from '../../formats/txnlog/scan.ts'
import { arrivingSource } from '../../io/arriving-source.ts'
import type { ByteSource } from '../../io/byte-source.ts'
import { deferredFiles, type Extent } from '../../io/deferred-files.ts'
import { temporaryError, withTemporaryErrors } from '../../io/temporary-directory.ts'
import type { Executor } from '../../net/remote/command.ts'
import { NEEDS_ROOT } from '../../support/advice.ts'
import { attempt, interrupted, ZkopsError } from '../../support/errors.ts'
import { usableBytes } from '../../support/free-space.ts'
import { noProgress, type Progress } from '../../support/progress.ts'
import { onShutdown } from '../../support/shutdown.ts'
import { warn } from '../../support/warn.ts'
import { dropUnfinishedRecord } from './growing-log.ts'
import { spaceFor } from './listed-files.ts'
import { laterFiles, likelyNextFiles } from './read-ahead.ts'
import { type ListedFile, unreadable } from './remote-files.ts'
import { BLOCK_BYTES, type FileRequest, transfer } from './transfer.ts'

export interface MirrorOptions extends Omit<ReadLogsOptions, 'logPaths'> {
  /** No reader returns to a file by its path alone, so a copy may be dropped to free space. */
  readonly mayEvict: boolean
}

interface MirrorRequest extends FileRequest {
  readonly file: ListedFile
  onEnd?: (exists: boolean) => void
}

/** A record that is not aligned to blocks reaches into one more at each end. */
const PARTIAL_BLOCKS = 2

const LOG_MAGIC = 'ZKLG'

const hasLogMagic = ({ head }: ListedFile): boolean => head.toString('latin1', 0, LOG_MAGIC.length) === LOG_MAGIC

export class Mirror {
  readonly root: string
  readonly #server: Executor
  readonly #options: MirrorOptions & { readonly readsAhead: boolean }
  readonly #files = new Set<ListedFile>()
  /** Each promise resolves when the transfer of its file has ended, even with an error. */
  readonly #transfers = new Map<ListedFile, Promise<unknown>>()
  /** The transfers of whole files, which a reader can follow while they run. */
  readonly #activeRequests = new Map<ListedFile, FileRequest>()
  readonly #fetchedExtents = new Map<ListedFile, Extent>()
  readonly #purgedFiles = new Set<ListedFile>()
  /** The log that a running server writes. */
  #growingLog: ListedFile | undefined
  #progress = noProgress
  #partialCount = 0
  #queue: Promise<unknown> = Promise.resolve()

  constructor(root: string, server: Executor, options: MirrorOptions & { readonly readsAhead: boolean }) {
    const shutdown = new AbortController()
    onShutdown(async () => {
      shutdown.abort(interrupted())
      await Promise.all(this.#transfers.values())
    })
    this.root = root
    this.#server = server
    this.#options = { ...options, signal: AbortSignal.any([options.signal, shutdown.signal]) }
  }

  /** A path from a member cannot lead out of the mirror. */
  pathOf(path: string): string {
    return join(this.root, join('/', path))
  }

  addDirectory(path: string): void {
    fs.mkdirSync(this.pathOf(path), { recursive: true })
  }

  addFile(path: string, content: Uint8Array): void {
    withTemporaryErrors(this.root, () => {
      this.addDirectory(dirname(path))
      fs.rmSync(this.pathOf(path), { force: true })
      fs.writeFileSync(this.pathOf(path), content)
    })
  }

  /** `mayGrow` is for the log that a running server writes. */
  addDeferred(file: ListedFile, { mayGrow }: { readonly mayGrow: boolean }): void {
    this.#addPlaceholder(file)
    this.#files.add(file)
    if (mayGrow) this.#growingLog = file
    const isPlaceholderComplete = file.head.length >= file.bytes && !mayGrow
    if (isPlaceholderComplete) this.#fetchedExtents.set(file, 'all')
    deferredFiles.set(this.pathOf(file.path), {
      allocatedBytes: file.allocatedBytes,
      isReadable: file.isReadable,
      withContent: (extent, open) => this.#inTurn(() => this.#fetchToRead(file, extent).then(open)),
      isPurged: () => this.#purgedFiles.has(file),
      arriving: () => this.#arriving(file),
    })
  }

  /** Lets a reader start on a log during its transfer. Undefined for a complete copy, and for other files. */
  #arriving(file: ListedFile): ByteSource | undefined {
    if (this.#fetchedExtents.get(file) === 'all' || !hasLogMagic(file)) return undefined
    const { juteMaxbuffer, signal } = this.#options
    const open = () => fs.promises.open(this.pathOf(file.path))
    const completeFile = this.#inTurn(() => this.#fetchToRead(file, 'all', noProgress).then(open))
    const partialUpTo = (offset: number): string | undefined => {
      const { copy, arrivedBytes = 0 } = this.#activeRequests.get(file) ?? {}
      // The reader stays one record of the maximum size behind the transfer, because the last may yet be dropped.
      return offset + payloadLimit(juteMaxbuffer) + BLOCK_BYTES < arrivedBytes ? copy : undefined
    }
    return arrivingSource(file.bytes, completeFile, partialUpTo, signal)
  }

  /** Links the earlier copy of an unchanged file, unless that is a placeholder or has been rewritten. */
  adopt(file: ListedFile, earlier: Mirror, original: ListedFile): void {
    if (file === this.#growingLog || this.#fetchedExtents.has(file)) return
    const hasEarlierContent = earlier.#fetchedExtents.get(original) === 'all'
    if (!hasEarlierContent) return

    // If the link fails, the file is fetched like any other.
    attempt(() => {
      const source = earlier.pathOf(file.path)
      const partial = this.#newPartialPath(file)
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
    return this.#inTurn(() => this.#fetch(files, 'all', this.#options.progress))
  }

  /** Fetches a log or snapshot by the path of its copy, with the later ones. Returns false if it has been purged. */
  async fetchFrom(copy: string): Promise<boolean> {
    const file = [...this.#files].find(({ path }) => this.pathOf(path) === copy)
    if (file === undefined) return false
    if (!file.isReadable) throw unreadable(this.#server, file.path, 'permission denied', NEEDS_ROOT)
    if (!this.#fetchedExtents.has(file)) await this.fetchNow([file, ...laterFiles(file, [...this.#files])])
    return !this.#purgedFiles.has(file)
  }

  /** Fetches all files but `except`, which stay deferred. Throws `input.missing` if a file has been purged. */
  async makePlain(except: (file: ListedFile) => boolean): Promise<void> {
    const files = [...this.#files].filter((file) => !except(file))
    await this.fetchNow(files)
    const [purgedFile] = this.#purgedFiles
    if (purgedFile !== undefined) throw this.#purgedError(purgedFile)
    for (const { path, isReadable } of files) if (isReadable) deferredFiles.delete(this.pathOf(path))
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

  /** A purged log is read as one without records, so that the newer logs are still read. */
  async #fetchToRead(file: ListedFile, extent: Extent, progress = this.#options.progress): Promise<void> {
    await this.#fetch([file], extent, progress, () => this.#filesAhead(file))
    if (!this.#purgedFiles.has(file)) return
    if (!isLiveLogName(file.path)) throw this.#purgedError(file)
    warn(`${this.#purgedError(file).message}, so its transactions are missing.`)
  }

  #filesAhead(file: ListedFile): readonly ListedFile[] {
    if (!this.#options.readsAhead) return []
    return likelyNextFiles(file, [...this.#files], [...this.#fetchedExtents.keys()])
  }

  /** Waits only for `wanted`. If a file of `ahead` fails, it is fetched again when a reader opens it. */
  async #fetch(
    wanted: readonly ListedFile[],
    extent: Extent,
    progress: Progress,
    ahead = (): readonly ListedFile[] => [],
  ): Promise<void> {
    const needsFetch = (file: ListedFile): boolean => {
      const fetchedExtent = this.#fetchedExtents.get(file)
      return file.isReadable && fetchedExtent !== 'all' && fetchedExtent !== extent
    }
    if (!wanted.some(needsFetch)) return
    this.#progress = progress
    this.#progress.start(`fetching ${wanted.find(needsFetch)!.path}`, undefined, 'bytes')
    try {
      await Promise.all(wanted.map((file) => this.#transfers.get(file)))
      const files = wanted.filter(needsFetch)
      if (files.length === 0) return
      this.#evictIfFull(files[0]!)
      const filesAhead = ahead().filter((file) => needsFetch(file) && !this.#transfers.has(file))
      const arrivals = this.#transfer([...files, ...filesAhead], extent)
      await Promise.all(arrivals.slice(0, files.length))
    } catch (error) {
      throw temporaryError(error, dirname(this.root))
    } finally {
      this.#progress.finish()
      this.#progress = noProgress
    }
  }

  /** Turns all copies back into placeholders if `nextFile` would not fit. */
  #evictIfFull(nextFile: ListedFile): void {
    if (this.#options.mayEvict && usableBytes(this.root) < spaceFor(nextFile)) {
      for (const file of this.#fetchedExtents.keys()) this.#addPlaceholder(file)
      this.#fetchedExtents.clear()
    }
  }

  /** Starts one `exec`, and returns a promise for each file. */
  #transfer(files: readonly ListedFile[], extent: Extent): readonly Promise<void>[] {
    const { juteMaxbuffer, signal } = this.#options
    const requests = files.map((file) => {
      const request: MirrorRequest = { file, path: file.path, copy: this.#newPartialPath(file) }
      fs.writeFileSync(request.copy, file.head)
      return request
    })
    const tailBlocks = Math.ceil(payloadLimit(juteMaxbuffer) / BLOCK_BYTES) + PARTIAL_BLOCKS
    // A negative block number counts from the end. The tail is large enough for a record of the maximum size.
    const fromBlock = extent === 'all' ? 0 : -tailBlocks
    const progress = { update: (done: number): void => this.#progress.update(done) }
    const wholeTransfer = transfer(this.#server, requests, fromBlock, { signal, progress })
    return requests.map((request) => this.#publishOnArrival(request, wholeTransfer, extent))
  }

  /** Replaces the placeholder once its file has arrived, or deletes the partial copy if that fails. */
  #publishOnArrival(request: MirrorRequest, wholeTransfer: Promise<void>, extent: Extent): Promise<void> {
    const { file, copy } = request
    if (extent === 'all') this.#activeRequests.set(file, request)
    // The transfer reports the end of each file through `onEnd`. Its failure rejects the files that have not arrived.
    const arrival = new Promise<boolean>((resolve, reject) => {
      request.onEnd = resolve
      wholeTransfer.catch(reject)
    })
    const publication = arrival
      .finally(() => this.#activeRequests.delete(file))
      .then((exists) => this.#finishCopy(file, copy, { extent, exists }))
    const cleanup = publication.catch(() => fs.rmSync(copy, { force: true })).then(() => this.#transfers.delete(file))
    this.#transfers.set(file, cleanup)
    return publication
  }

  /** The copy of a purged file keeps only the header. */
  async #finishCopy(
    file: ListedFile,
    copy: string,
    { extent, exists }: { readonly extent: Extent; readonly exists: boolean },
  ): Promise<void> {
    if (!exists) {
      this.#purgedFiles.add(file)
      fs.truncateSync(copy, Math.min(file.head.length, LOG_HEADER_BYTES))
    } else if (file === this.#growingLog && extent === 'all') {
      await dropUnfinishedRecord(this.#server, file.path, copy, { ...this.#options, progress: noProgress })
    }
    this.#publish(file, copy, extent)
  }

  /** Readers must not find a file while it is incomplete. */
  #newPartialPath({ path }: ListedFile): string {
    this.#partialCount++
    return join(this.root, `.${this.#partialCount}-${basename(path)}`)
  }

  #publish(file: ListedFile, partial: string, extent: Extent): void {
    fs.utimesSync(partial, file.modifiedMs / 1000, file.modifiedMs / 1000)
    // A rename onto an existing file makes ext4 write the copy to disk, so the placeholder is removed first.
    // That is safe only while no file operation is in flight, which could find the path missing.
    const isQuiet = !process.getActiveResourcesInfo().some((resource) => resource.startsWith('FSReq'))
    if (isQuiet) fs.rmSync(this.pathOf(file.path), { force: true })
    fs.renameSync(partial, this.pathOf(file.path))
    this.#fetchedExtents.set(file, extent)
  }

  #purgedError({ path }: ListedFile): ZkopsError {
    const message = `${path} was deleted on server ${this.#server.id} before it could be read`
    return new ZkopsError('input.missing', message, { hint: 'Run the command again.' })
  }
}
