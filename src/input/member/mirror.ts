/*
 * A temporary image of a member's directories, in which the member's path P is `root + P`. Every data file starts as a
 * sparse placeholder with its size, first bytes and last bytes, and gets its content when a reader opens it.
 * The files that the reader is likely to open next follow in the same `exec`, while it reads.
 */

import * as fs from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { logFile } from '../../datadir/data-files.ts'
import { logEnds } from '../../datadir/log-ends.ts'
import { isLiveLogName, zxidFromName } from '../../datadir/names.ts'
import { type ReadLogsOptions, readLog } from '../../datadir/read/read-logs.ts'
import { createKernel } from '../../formats/kernel/create.ts'
import { LOG_HEADER_BYTES } from '../../formats/txnlog/header.ts'
import { payloadLimit } from '../../formats/txnlog/scan.ts'
import { arrivingSource } from '../../io/arriving-source.ts'
import type { ByteSource } from '../../io/byte-source.ts'
import { deferredFiles, type Extent } from '../../io/deferred-files.ts'
import { temporaryError, withTemporaryErrors } from '../../io/temporary-directory.ts'
import type { Executor } from '../../net/remote/command.ts'
import { ascending } from '../../support/bigint.ts'
import { attempt, interrupted, ZkopsError } from '../../support/errors.ts'
import { usableBytes } from '../../support/free-space.ts'
import { noProgress, type Progress } from '../../support/progress.ts'
import { onShutdown } from '../../support/shutdown.ts'
import { warn } from '../../support/warn.ts'
import { ACCESS_HINT, BLOCK_BYTES, type FileRequest, type ListedFile, transfer, unreadable } from './remote-files.ts'

export interface MirrorOptions extends Omit<ReadLogsOptions, 'logPaths'> {
  /** No reader returns to a file by its path alone, so a copy may be dropped to free space. */
  readonly mayEvict: boolean
}

/** A record that is not aligned to blocks reaches into one more at each end. */
const PARTIAL_BLOCKS = 2

export class Mirror {
  readonly root: string
  readonly #server: Executor
  readonly #options: MirrorOptions & { readonly readsAhead: boolean }
  readonly #files = new Set<ListedFile>()
  readonly #pending = new Map<ListedFile, Promise<unknown>>()
  readonly #incoming = new Map<ListedFile, FileRequest>()
  readonly #fetched = new Map<ListedFile, Extent>()
  readonly #purged = new Set<ListedFile>()
  /** The log that a running server writes. */
  #growing: ListedFile | undefined
  #progress = noProgress
  #partials = 0
  #queue: Promise<unknown> = Promise.resolve()

  constructor(root: string, server: Executor, options: MirrorOptions & { readonly readsAhead: boolean }) {
    const ended = new AbortController()
    onShutdown(async () => {
      ended.abort(interrupted())
      await Promise.all(this.#pending.values())
    })
    this.root = root
    this.#server = server
    this.#options = { ...options, signal: AbortSignal.any([options.signal, ended.signal]) }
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
  addDeferred(file: ListedFile, mayGrow: boolean): void {
    this.#addPlaceholder(file)
    this.#files.add(file)
    if (mayGrow) this.#growing = file
    if (file.head.length >= file.bytes && !mayGrow) this.#fetched.set(file, 'all')
    deferredFiles.set(this.pathOf(file.path), {
      allocatedBytes: file.allocatedBytes,
      isReadable: file.isReadable,
      withContent: (extent, open) => this.#inTurn(() => this.#fetchToRead(file, extent).then(open)),
      isPurged: () => this.#purged.has(file),
      arriving: () => this.#arriving(file),
    })
  }

  #arriving(file: ListedFile): ByteSource | undefined {
    if (this.#fetched.get(file) === 'all' || file.head.toString('latin1', 0, 4) !== 'ZKLG') return undefined
    const { juteMaxbuffer, signal } = this.#options
    const open = () => fs.promises.open(this.pathOf(file.path))
    const complete = this.#inTurn(() => this.#fetchToRead(file, 'all', noProgress).then(open))
    const partialUpTo = (offset: number): string | undefined => {
      const { copy, arrivedBytes = 0 } = this.#incoming.get(file) ?? {}
      // The last record may yet be dropped as unfinished.
      return offset + payloadLimit(juteMaxbuffer) + BLOCK_BYTES < arrivedBytes ? copy : undefined
    }
    return arrivingSource(file.bytes, complete, partialUpTo, signal)
  }

  /** Links the earlier copy of an unchanged file, unless that is a placeholder or has been rewritten. */
  adopt(file: ListedFile, earlier: Mirror, original: ListedFile): void {
    if (file === this.#growing || this.#fetched.has(file) || earlier.#fetched.get(original) !== 'all') return
    attempt(() => {
      const source = earlier.pathOf(file.path)
      const partial = this.#partialOf(file)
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
    if (file?.isReadable === false) throw unreadable(this.#server, file.path, 'permission denied', ACCESS_HINT)
    if (file !== undefined && !this.#fetched.has(file)) await this.fetchNow([file, ...this.#later(file)])
    return file !== undefined && !this.#purged.has(file)
  }

  /** Fetches all files but `except`, which stay deferred. Throws `input.missing` if a file has been purged. */
  async makePlain(except: (file: ListedFile) => boolean): Promise<void> {
    const files = [...this.#files].filter((file) => !except(file))
    await this.fetchNow(files)
    for (const file of this.#purged) throw this.#missing(file)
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
    await this.#fetch([file], extent, progress, () => (this.#options.readsAhead ? this.#readNext(file) : []))
    if (!this.#purged.has(file)) return
    if (!isLiveLogName(file.path)) throw this.#missing(file)
    warn(`${this.#missing(file).message}, so its transactions are missing.`)
  }

  /** A snapshot is followed by its logs. A reader that opens a second snapshot is taken to need the later ones too. */
  #readNext(file: ListedFile): readonly ListedFile[] {
    const zxid = zxidOf(file, 'snapshot')
    if (zxid === undefined) return this.#later(file)
    const logs = inZxidOrder([...this.#files], 'log')
    const first = Math.max(
      0,
      logs.findLastIndex((log) => zxidOf(log, 'log')! <= zxid),
    )
    const isSecond = inZxidOrder([...this.#fetched.keys()], 'snapshot').length > 0
    return [...(isSecond ? this.#later(file) : []), ...logs.slice(first)]
  }

  #later(file: ListedFile): readonly ListedFile[] {
    const siblings = [...this.#files].filter(({ path }) => dirname(path) === dirname(file.path))
    const series = inZxidOrder(siblings, zxidOf(file, 'log') === undefined ? 'snapshot' : 'log')
    return series.includes(file) ? series.slice(series.indexOf(file) + 1) : []
  }

  /** Waits only for `wanted`. If a file of `ahead` fails, it is fetched again when a reader opens it. */
  async #fetch(
    wanted: readonly ListedFile[],
    extent: Extent,
    progress: Progress,
    ahead = (): readonly ListedFile[] => [],
  ): Promise<void> {
    const lacks = (file: ListedFile): boolean => file.isReadable && !['all', extent].includes(this.#fetched.get(file)!)
    if (!wanted.some(lacks)) return
    this.#progress = progress
    this.#progress.start(`fetching ${wanted.find(lacks)!.path}`, undefined, 'bytes')
    try {
      await Promise.all(wanted.map((file) => this.#pending.get(file)))
      const files = wanted.filter(lacks)
      if (files.length === 0) return
      if (this.#options.mayEvict && usableBytes(this.root) < spaceFor(files[0]!)) {
        for (const other of this.#fetched.keys()) this.#addPlaceholder(other)
        this.#fetched.clear()
      }
      const further = ahead().filter((file) => lacks(file) && !this.#pending.has(file))
      await Promise.all(this.#transfer([...files, ...further], extent).slice(0, files.length))
    } catch (error) {
      throw temporaryError(error, dirname(this.root))
    } finally {
      this.#progress.finish()
      this.#progress = noProgress
    }
  }

  /** Starts one `exec`, and returns a promise for each file. */
  #transfer(files: readonly ListedFile[], extent: Extent): readonly Promise<void>[] {
    const { juteMaxbuffer, signal } = this.#options
    const requests = files.map((file) => {
      const request = { file, path: file.path, copy: this.#partialOf(file), onEnd(_: boolean): void {} }
      fs.writeFileSync(request.copy, file.head)
      return request
    })
    const tailBlocks = Math.ceil(payloadLimit(juteMaxbuffer) / BLOCK_BYTES) + PARTIAL_BLOCKS
    const fromBlock = extent === 'all' ? 0 : -tailBlocks
    const progress = { update: (done: number): void => this.#progress.update(done) }
    const sent = transfer(this.#server, requests, fromBlock, { signal, progress })
    return requests.map((request) => {
      const { file, copy } = request
      if (extent === 'all') this.#incoming.set(file, request)
      const published = new Promise<boolean>((resolve, reject) => {
        request.onEnd = resolve
        sent.catch(reject)
      })
        .finally(() => this.#incoming.delete(file))
        .then(async (exists) => {
          if (!exists) {
            this.#purged.add(file)
            fs.truncateSync(copy, Math.min(file.head.length, LOG_HEADER_BYTES))
          } else if (file === this.#growing && extent === 'all') {
            await this.#dropUnfinishedRecord(file, copy)
          }
          this.#publish(file, copy, extent)
        })
      const settled = published.catch(() => fs.rmSync(copy, { force: true })).then(() => this.#pending.delete(file))
      this.#pending.set(file, settled)
      return published
    })
  }

  /** Readers must not find a file while it is incomplete. */
  #partialOf({ path }: ListedFile): string {
    return join(this.root, `.${++this.#partials}-${basename(path)}`)
  }

  #publish(file: ListedFile, partial: string, extent: Extent): void {
    fs.utimesSync(partial, file.modifiedMs / 1000, file.modifiedMs / 1000)
    // A rename onto a file makes ext4 write the copy to disk. But no concurrent file operation may find the path missing.
    const isQuiet = !process.getActiveResourcesInfo().some((resource) => resource.startsWith('FSReq'))
    if (isQuiet) fs.rmSync(this.pathOf(file.path), { force: true })
    fs.renameSync(partial, this.pathOf(file.path))
    this.#fetched.set(file, extent)
  }

  /** A last record that is complete at the second attempt was being written. Damage stays. */
  async #dropUnfinishedRecord({ path }: ListedFile, copy: string): Promise<void> {
    if (await logEnds(copy, payloadLimit(this.#options.juteMaxbuffer))) return
    const end = await this.#endOfRecords(copy)
    await transfer(this.#server, [{ path, copy }], Math.floor(end / BLOCK_BYTES), {
      ...this.#options,
      progress: noProgress,
    })
    if ((await this.#endOfRecords(copy)) <= end) return

    // Truncating and extending the copy replaces the record with zeros.
    const { size } = fs.statSync(copy)
    fs.truncateSync(copy, Math.max(end, LOG_HEADER_BYTES))
    fs.truncateSync(copy, size)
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

export const zxidOf = ({ path }: ListedFile, kind: 'log' | 'snapshot'): bigint | undefined =>
  zxidFromName(basename(path), kind)

export function inZxidOrder(files: readonly ListedFile[], kind: 'log' | 'snapshot'): readonly ListedFile[] {
  const named = files.filter((file) => zxidOf(file, kind) !== undefined)
  return named.sort((a, b) => ascending(zxidOf(a, kind)!, zxidOf(b, kind)!))
}
