/*
 * The log files of a member, across rotation. A file is recognized by its first bytes, and not by its name or inode, so
 * that renaming, copying and compressing it are all the same case.
 */

import type { Executor } from '../../../net/remote/command.ts'
import { outputStream } from '../../../net/remote/output-stream.ts'
import { lastLines } from '../../../net/remote/run.ts'
import { packagedScript, runScript } from '../../../net/remote/script.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import { logNameOf } from '../collect/log-patterns.ts'
import { type LogFile, listFiles, oldestFirst, withoutCopies } from './file-listing.ts'
import { type DeniedSource, LineBuffer, type LogSource, type Window } from './source.ts'

/** How far the file that starts with `head` has been read. `lines` holds its incomplete last line. */
interface Position {
  head: string
  offset: number
  lines: LineBuffer
}

type PendingRead = readonly [LogFile, Position]

export interface FileOptions {
  readonly executor: Executor
  readonly patterns: readonly string[]
  /** An extended regular expression for the paths to skip. */
  readonly excluded: string
  /** The paths that the server is known to write to. */
  readonly certain: ReadonlySet<string>
  /** The last line of a followed file may still be incomplete. */
  readonly follow: boolean
  readonly signal: AbortSignal
  readonly onProblem: (text: string) => void
  readonly onDenied: (source: DeniedSource) => void
}

/** The exit code of the script if a file was rotated after it was listed. */
const ROTATED = 9
const MAX_ATTEMPTS = 5
const TYPICAL_LINE_BYTES = 256
/** A compressed file is read whole or not at all. A wrong guess only costs time. */
const ASSUMED_UNCOMPRESSED_BYTES = 1 << 20
/** A later listing covers the files that were written this long before the previous one, or since. */
const RECENT_SECONDS = 60

/** Returns a function that lists the files again, and gives one source for each log. It throws `ZkopsError`. */
export function fileSources(options: FileOptions): () => Promise<readonly LogSource[]> {
  const logs = new Map<string, RotatedLog>()
  let listedAtSeconds = 0
  return async () => {
    if (options.patterns.length === 0) return []
    const { nowSeconds, files } = await listFiles(options, Math.max(0, listedAtSeconds - RECENT_SECONDS))
    listedAtSeconds = nowSeconds
    for (const log of logs.values()) log.files = []
    for (const [name, rotations] of Map.groupBy(files, ({ path }) => logNameOf(path))) {
      logs.getOrInsertComputed(name, () => new RotatedLog(name, options)).files = oldestFirst(rotations)
    }
    return [...logs.values()]
  }
}

class RotatedLog implements LogSource {
  readonly name: string
  /** As they were last listed, oldest first. */
  files: readonly LogFile[] = []
  readonly #options: FileOptions
  #positions: Position[] = []
  #hasEarlier = false

  constructor(name: string, options: FileOptions) {
    this.name = name
    this.#options = options
  }

  get isCertain(): boolean {
    return [...this.#options.certain].some((path) => logNameOf(path) === this.name)
  }

  get modifiedMs(): number {
    return this.files.at(-1)?.modifiedMs ?? 0
  }

  get fileId(): string | undefined {
    return this.files.at(-1)?.id
  }

  hasEarlier(): boolean {
    return this.#hasEarlier
  }

  async *read(window?: Window): AsyncGenerator<string> {
    let pendingReads = window === undefined ? this.#resumeReads() : this.#seek(window)
    for (let attempt = 1; ; attempt++) {
      try {
        for (const [file, position] of pendingReads) yield* this.#readFile(file, position)
        return
      } catch (error) {
        if (!isCode(error, 'input.changed') || attempt === MAX_ATTEMPTS) throw error
        const { files } = await listFiles(this.#options, 0)
        this.files = oldestFirst(files.filter(({ path }) => logNameOf(path) === this.name))
        pendingReads = this.#resumeReads()
      }
    }
  }

  /** Spends the wanted bytes on the newest files first, and returns where to start in each file, oldest first. */
  #seek({ sinceMs = 0, lines = Number.POSITIVE_INFINITY }: Window): PendingRead[] {
    let wantedBytes = lines * TYPICAL_LINE_BYTES
    this.#hasEarlier = false
    const pendingReads: PendingRead[] = []
    for (const file of this.files.filter(({ head }) => head !== '').reverse()) {
      // The modification time is rounded down to a second.
      const isOld = file.modifiedMs + 1000 < sinceMs
      let offset = file.isCompressed ? 0 : Math.max(0, file.endOffset - wantedBytes)
      // A skipped file is positioned at its end, so that a later read does not take it for a new one.
      if (isOld || wantedBytes <= 0) offset = file.endOffset
      this.#hasEarlier ||= offset > 0 && !isOld
      wantedBytes -= file.isCompressed ? ASSUMED_UNCOMPRESSED_BYTES : file.endOffset

      const startsInLine = offset > 0 && offset < file.endOffset
      pendingReads.push([file, { head: file.head, offset, lines: new LineBuffer(startsInLine) }])
    }
    this.#positions = pendingReads.map(([, position]) => position)
    return pendingReads.reverse()
  }

  /** Continues each file where the last read ended, and starts to track the files that are new. */
  #resumeReads(): PendingRead[] {
    const pendingReads: PendingRead[] = []
    for (const file of withoutCopies(this.files)) {
      let position = this.#positions.find(({ head }) => file.head.startsWith(head))
      // A launcher overwrites its output at each start, which may begin with the same lines.
      if (position === undefined || position.offset > file.endOffset) {
        position = { head: file.head, offset: 0, lines: new LineBuffer() }
        this.#positions.unshift(position)
      }
      // The head of a very short file grows with the file.
      position.head = file.head
      pendingReads.push([file, position])
    }
    return pendingReads
  }

  async *#readFile(file: LogFile, position: Position): AsyncGenerator<string> {
    const { path, endOffset, head } = file
    if (position.offset >= endOffset) return
    const { executor, signal, follow, onProblem } = this.#options
    const args = ['file', path, head, String(position.offset), String(endOffset - position.offset)]
    let isByteExact = true
    const output = outputStream(signal, async (stream) => {
      const { failure, exitCode, stderr, terminal } = await runScript(executor, packagedScript('log-stream'), {
        ...stream,
        args,
        name: 'exec',
      })
      if (failure !== undefined) throw failure
      if (exitCode === ROTATED) throw new ZkopsError('input.changed', `${path} keeps changing its content`)
      if (stderr.trim() !== '') onProblem(`cannot read all of ${path}: ${lastLines(stderr)}`)
      isByteExact = !terminal
    })
    for await (const bytes of output) {
      position.offset += bytes.length
      yield position.lines.add(bytes)
    }
    // A terminal changes the line endings, so the bytes received are then no offset in the file.
    if (!isByteExact || file.isCompressed) position.offset = endOffset
    const mayStillGrow = follow && path === this.files.at(-1)?.path
    if (!mayStillGrow) yield position.lines.finish()
  }
}
