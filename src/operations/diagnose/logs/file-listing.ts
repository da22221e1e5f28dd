/*
 * Lists the log files on a member's host. A log consists of its current file and its rotations, such as zookeeper.log
 * and zookeeper.log.1.gz.
 */

import { packagedScript, runScript } from '../../../net/remote/script.ts'
import { parseLine } from '../../../serverlog/layout.ts'
import { COMPRESSED, logNameOf } from '../collect/log-patterns.ts'
import { UNREAD } from '../collect/log-sections.ts'
import type { FileOptions } from './files.ts'
import { DeniedSource } from './source.ts'

export interface LogFile {
  readonly path: string
  readonly isCompressed: boolean
  /** The offset at which the text ends. It is unknown for a compressed file, where Infinity stands for the end. */
  readonly endOffset: number
  readonly modifiedMs: number
  /** The device and the inode. */
  readonly id: string
  /** The first bytes, in hexadecimal. */
  readonly head: string
}

/** The size, the device and inode, the modification time in seconds, "x" with the first bytes, and the path. */
const FILE_HEADER = /^(\d+) (\S+) (\d+) x(\w*) (.*)/

/** The files are sorted oldest first. */
export async function listFiles(
  { executor, patterns, excluded, signal, onProblem, onDenied }: FileOptions,
  sinceSeconds: number,
): Promise<{ nowSeconds: number; files: LogFile[] }> {
  const args = ['list', String(sinceSeconds), excluded, ...patterns]
  const { sections, failure } = await runScript(executor, packagedScript('log-stream'), { signal, args, name: 'exec' })
  if (failure !== undefined) throw failure

  const files: LogFile[] = []
  for (const { kind, detail } of sections) {
    if (kind === 'packed') onProblem(UNREAD.packed!(detail).message)
    const file = kind === 'file' || kind === 'denied' ? parseFileHeader(detail) : undefined
    if (file === undefined) continue
    const log = { name: logNameOf(file.path), modifiedMs: file.modifiedMs, fileId: file.id }
    if (kind === 'denied') onDenied(new DeniedSource(UNREAD.denied!(file.path).message, log))
    else files.push(file)
  }
  // The script prints the member's time, and then the files, newest first.
  return { nowSeconds: Number(sections[0]?.detail), files: files.reverse() }
}

function parseFileHeader(header: string): LogFile | undefined {
  const [, bytes, id = '', modifiedSeconds, head = '', path] = FILE_HEADER.exec(header) ?? []
  if (path === undefined) return undefined
  const isCompressed = COMPRESSED.test(path)
  const endOffset = isCompressed ? Number.POSITIVE_INFINITY : Number(bytes)
  return { path, id, head, isCompressed, endOffset, modifiedMs: 1000 * Number(modifiedSeconds) }
}

/** Copying or compressing a rotation can change its modification time, so its first timestamp decides if there is one. */
export function oldestFirst(files: readonly LogFile[]): readonly LogFile[] {
  const startOf = ({ path, head, modifiedMs }: LogFile): number => {
    const isCurrentFile = logNameOf(path) === path
    if (isCurrentFile) return Number.MAX_SAFE_INTEGER
    const lines = Buffer.from(head, 'hex').toString('latin1').split('\n')
    const clocks = lines.map((line) => parseLine(line, () => new Date(modifiedMs).getUTCFullYear()).clock)
    return clocks.find((clock) => !Number.isNaN(clock)) ?? modifiedMs
  }
  return files.toSorted((a, b) => startOf(a) - startOf(b))
}

/** While a file is being copied or compressed, it exists twice. The original is the longest uncompressed one. */
export function withoutCopies(files: readonly LogFile[]): LogFile[] {
  const plainSize = (file: LogFile): number => (file.isCompressed ? 0 : file.endOffset)
  const nonEmptyFiles = files.filter(({ head }) => head !== '')
  const copiesByHead = Map.groupBy(nonEmptyFiles, ({ head }) => head)
  return [...copiesByHead.values()].map((copies) =>
    copies.reduce((best, other) => (plainSize(other) > plainSize(best) ? other : best)),
  )
}
