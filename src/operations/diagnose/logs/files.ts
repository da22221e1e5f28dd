/*
 * The log files of a member, across rotation. A file is recognized by its first bytes, and not by its name or inode, so
 * that renaming, copying and compressing it are all the same case.
 */

import type { Executor } from '../../../net/remote/command.ts'
import { outputStream } from '../../../net/remote/output-stream.ts'
import { lastLines } from '../../../net/remote/run.ts'
import { packagedScript, runScript } from '../../../net/remote/script.ts'
import { parseLine } from '../../../serverlog/layout.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import { getOrInsert, groupBy } from '../../../support/group.ts'
import { NOT_SERVER_LOGS } from '../collect/log-sources.ts'
import { UNREAD } from '../collect/read-logs.ts'
import { LineBuffer, type LogSource, type Window } from './source.ts'

interface LogFile {
  readonly path: string
  /** Infinite for a compressed file. */
  readonly size: number
  readonly modifiedMs: number
  readonly head: string
}

interface Position {
  head: string
  offset: number
  lines: LineBuffer
}

export interface FileOptions {
  readonly executor: Executor
  readonly patterns: readonly string[]
  /** The paths that the server is known to write to. */
  readonly certain: ReadonlySet<string>
  /** The last line of a followed file may still be incomplete. */
  readonly follow: boolean
  readonly signal: AbortSignal
  readonly onProblem: (text: string) => void
}

const COMPRESSED = /\.(gz|bz2|xz|zst|zip)$/
/** The exit code of the script if a file was rotated after it was listed. */
const ROTATED = 9
const MAX_ATTEMPTS = 5
const TYPICAL_LINE_BYTES = 256
/** A compressed file is read whole or not at all. A wrong guess only costs time. */
const ASSUMED_UNCOMPRESSED_BYTES = 1 << 20
/** A later listing covers the files that were written this long before the previous one, or since. */
const RECENT_SECONDS = 60

/** The name that a log and all its rotations have in common. */
export function logNameOf(path: string): string {
  return path
    .replace(COMPRESSED, '')
    .replace(/[._-]20\d\d[\d._-]*(?=\.(log|out)[^/]*$)/, '')
    .replace(/(?<=\.(log|out|err))[._-][^/]*$|[._-]\d[\d._-]*$/, '')
}

/** Returns a function that lists the files again, and gives one source for each log. It throws `ZkopsError`. */
export function fileSources(options: FileOptions): () => Promise<readonly LogSource[]> {
  const logs = new Map<string, RotatedLog>()
  let listedAt = 0
  async function refresh(since: number): Promise<readonly LogSource[]> {
    const { now, files } = await listFiles(options, since)
    listedAt = now
    for (const log of logs.values()) log.files = []
    for (const [name, own] of groupBy(files, ({ path }) => logNameOf(path))) {
      getOrInsert(logs, name, () => new RotatedLog(name, options)).files = inOrder(own)
    }
    return [...logs.values()]
  }
  return async () => (options.patterns.length === 0 ? [] : refresh(Math.max(0, listedAt - RECENT_SECONDS)))
}

/** The files are sorted oldest first. */
async function listFiles(
  { executor, patterns, signal, onProblem }: FileOptions,
  since: number,
): Promise<{ now: number; files: LogFile[] }> {
  const args = ['list', String(since), NOT_SERVER_LOGS, ...patterns]
  const { sections, failure } = await runScript(executor, packagedScript('log-stream'), { signal, args, name: 'exec' })
  if (failure !== undefined) throw failure
  const files = sections.flatMap(({ kind, detail }): LogFile[] => {
    if (Object.hasOwn(UNREAD, kind)) onProblem(UNREAD[kind]!(detail).message)
    const [, size, modified, head = '', path] = (kind === 'file' && /^(\d+) (\d+) x(\w*) (.*)/.exec(detail)) || []
    if (path === undefined) return []
    return [
      {
        path,
        head,
        size: COMPRESSED.test(path) ? Number.POSITIVE_INFINITY : Number(size),
        modifiedMs: 1000 * Number(modified),
      },
    ]
  })
  return { now: Number(sections[0]?.detail), files: files.reverse() }
}

/** Copying or compressing a rotation can change its modification time, so its first timestamp decides if there is one. */
function inOrder(files: readonly LogFile[]): readonly LogFile[] {
  const startOf = ({ path, head, modifiedMs }: LogFile): number => {
    if (logNameOf(path) === path) return Number.MAX_SAFE_INTEGER
    const lines = Buffer.from(head, 'hex').toString('latin1').split('\n')
    const clocks = lines.map((line) => parseLine(line, () => new Date(modifiedMs).getUTCFullYear()).clock)
    return clocks.find((clock) => !Number.isNaN(clock)) ?? modifiedMs
  }
  return files.toSorted((a, b) => startOf(a) - startOf(b))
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

  hasEarlier(): boolean {
    return this.#hasEarlier
  }

  async *read(window?: Window): AsyncGenerator<string> {
    let pending = window === undefined ? this.#withPositions() : this.#seek(window)
    for (let attempt = 1; ; attempt++) {
      try {
        for (const [file, position] of pending) yield* this.#readFile(file, position)
        return
      } catch (error) {
        if (!isCode(error, 'input.changed') || attempt === MAX_ATTEMPTS) throw error
        const { files } = await listFiles(this.#options, 0)
        this.files = inOrder(files.filter(({ path }) => logNameOf(path) === this.name))
        pending = this.#withPositions()
      }
    }
  }

  #seek({ sinceMs = 0, lines = Number.POSITIVE_INFINITY }: Window): (readonly [LogFile, Position])[] {
    let wantedBytes = lines * TYPICAL_LINE_BYTES
    this.#hasEarlier = false
    const pending = this.files
      .filter(({ head }) => head !== '')
      .reverse()
      .map((file) => {
        // The modification time is rounded down to a second.
        const isOld = file.modifiedMs + 1000 < sinceMs
        const isCompressed = !Number.isFinite(file.size)
        let offset = isCompressed ? 0 : Math.max(0, file.size - wantedBytes)
        if (isOld || wantedBytes <= 0) offset = file.size
        this.#hasEarlier ||= offset > 0 && !isOld
        wantedBytes -= isCompressed ? ASSUMED_UNCOMPRESSED_BYTES : file.size
        return [file, { head: file.head, offset, lines: new LineBuffer(offset > 0 && offset < file.size) }] as const
      })
    this.#positions = pending.map(([, position]) => position)
    return pending.reverse()
  }

  /** While a file is being copied or compressed, it exists twice, and the original is read. */
  #withPositions(): (readonly [LogFile, Position])[] {
    const plainSize = ({ size }: LogFile): number => (Number.isFinite(size) ? size : 0)
    const copies = groupBy(
      this.files.filter(({ head }) => head !== ''),
      ({ head }) => head,
    )
    return [...copies.values()].map((same) => {
      const file = same.reduce((best, other) => (plainSize(other) > plainSize(best) ? other : best))
      let position = this.#positions.find(({ head }) => file.head.startsWith(head))
      // A launcher overwrites its output at each start, which may begin with the same lines.
      if (position === undefined || position.offset > file.size) {
        position = { head: file.head, offset: 0, lines: new LineBuffer() }
        this.#positions.unshift(position)
      }
      position.head = file.head
      return [file, position]
    })
  }

  async *#readFile({ path, size, head }: LogFile, position: Position): AsyncGenerator<string> {
    if (position.offset >= size) return
    const { executor, signal, follow, onProblem } = this.#options
    const args = ['file', path, head, String(position.offset), String(size - position.offset)]
    let isExact = true
    const output = outputStream(signal, async (stream) => {
      const { failure, exitCode, stderr, terminal } = await runScript(executor, packagedScript('log-stream'), {
        ...stream,
        args,
        name: 'exec',
      })
      if (failure !== undefined) throw failure
      if (exitCode === ROTATED) throw new ZkopsError('input.changed', `${path} keeps changing its content`)
      if (stderr.trim() !== '') onProblem(`cannot read all of ${path}: ${lastLines(stderr)}`)
      isExact = !terminal
    })
    for await (const bytes of output) {
      position.offset += bytes.length
      yield position.lines.add(bytes)
    }
    if (!isExact || !Number.isFinite(size)) position.offset = size
    if (!follow || path !== this.files.at(-1)?.path) yield position.lines.finish()
  }
}
