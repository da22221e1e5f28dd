/*
 * Lists and transfers a member's data files with templates/exec/files.sh. A listing has these sections:
 *
 *   clock SECONDS, directory PATH, denied PATH
 *   file SIZE BLOCKS BLOCK_SIZE SECONDS DATE| PATH    the first bytes follow; `unreadable` has the same fields
 *   tail                                              the last bytes of a snapshot follow
 *
 * A transfer has markers, each a random boundary and two fields of fixed length. A file is the marker "OFFSET SIZE",
 * the bytes from that offset on, and the marker "sent" or "missing". Its length can change while it is sent.
 */

import { randomBytes } from 'node:crypto'
import { closeSync, constants, ftruncateSync, openSync, writeSync } from 'node:fs'
import type { Executor } from '../../net/remote/command.ts'
import type { Section } from '../../net/remote/frame.ts'
import { lastLines } from '../../net/remote/run.ts'
import { packagedScript, runScript, type ScriptOptions, type ScriptResult } from '../../net/remote/script.ts'
import { HOUR_MS } from '../../support/duration.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import type { Progress } from '../../support/progress.ts'

export interface ListedFile {
  readonly path: string
  readonly bytes: number
  readonly allocatedBytes: number
  readonly modifiedMs: number
  readonly isReadable: boolean
  readonly head: Buffer
  readonly tail: Buffer
}

export interface RemoteListing {
  /** When the listing began by the member's clock, rounded down to a second. */
  readonly listedMs: number
  readonly directories: readonly string[]
  readonly files: readonly ListedFile[]
}

export const BLOCK_BYTES = 65_536
const MARKER_FIELDS_BYTES = 40
/** SIZE BLOCKS BLOCK_SIZE SECONDS DATE| PATH. Only the fraction of a second is taken from DATE. */
const FILE_FACTS = /^(\d+) (\d+) (\d+) (-?\d+) [^.|]*(\.\d+)?[^|]*\| (.*)/
const LIST_TIMEOUT_MS = 300_000
const TRANSFER_TIMEOUT_MS = 6 * HOUR_MS

/** The offset at which a file starts, or else its outcome, and then a size. */
const MARKER_FIELDS = /^ *(?:(\d+)|(sent|missing)) +(\d+)$/

const DD_STATISTICS = /^\d.* (records|copied).*\n?/gm

export const ACCESS_HINT = "Run exec as the server's user or as root."

/** Missing directories are left out. Throws `input.unreadable`, `refused.executor` and `server.*`. */
export async function listFiles(
  server: Executor,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<RemoteListing> {
  const { sections } = await runFilesScript(server, { args: ['list', ...paths], timeoutMs: LIST_TIMEOUT_MS, signal })
  const deniedPath = sections.find(({ kind }) => kind === 'denied')?.detail
  if (deniedPath !== undefined) throw unreadable(server, deniedPath, 'permission denied', ACCESS_HINT)

  const files = sections
    .map((section, i) => parseFile(server, section, sections[i + 1]))
    .filter((file) => file !== undefined)
  const detailsOf = (kind: string): string[] =>
    sections.filter((section) => section.kind === kind).map(({ detail }) => detail)
  const [clockSeconds] = detailsOf('clock')
  return { listedMs: 1000 * Number(clockSeconds), directories: detailsOf('directory'), files }
}

/** Undefined if the section describes no file, or one that was purged during the listing. */
function parseFile(server: Executor, section: Section, nextSection: Section | undefined): ListedFile | undefined {
  const [, bytes, blocks, blockBytes, seconds, fraction = 0, path] = FILE_FACTS.exec(section.detail) ?? []
  const tail = nextSection?.kind === 'tail' ? nextSection : undefined
  const problem = section.error ?? tail?.error
  if (path === undefined || problem?.includes('No such file')) return undefined
  if (problem !== undefined) throw unreadable(server, path, problem)
  return {
    path,
    bytes: Number(bytes),
    allocatedBytes: Number(blocks) * Number(blockBytes),
    modifiedMs: 1000 * Number(seconds) + 1000 * Number(fraction),
    isReadable: section.kind === 'file',
    head: Buffer.from(section.body, 'latin1'),
    tail: Buffer.from(tail?.body ?? '', 'latin1'),
  }
}

export interface FileRequest {
  readonly path: string
  /** The local file to write. Its content before the first transferred block is kept. */
  readonly copy: string
  /** Set by `transfer` to the offset up to which the local file has been written. */
  arrivedBytes?: number
  /** Called when the file has arrived, or with false if it has been deleted. */
  readonly onEnd?: (exists: boolean) => void
}

/**
 * Copies files in one `exec`, each starting at block `fromBlock`. A negative `fromBlock` counts from the last block
 * with data. Throws like `listFiles`, and the system error of a failed write.
 */
export async function transfer(
  server: Executor,
  files: readonly FileRequest[],
  fromBlock: number,
  { signal, progress }: { readonly signal: AbortSignal; readonly progress: Pick<Progress, 'update'> },
): Promise<void> {
  const boundary = randomBytes(16).toString('hex')
  let fileIndex = 0
  let position = 0
  let descriptor: number | undefined
  const alteredOutputError = (): ZkopsError =>
    unreadable(server, (files[fileIndex] ?? files[0]!).path, 'exec alters the output of a command')
  const closeCopy = (): void => {
    if (descriptor !== undefined) closeSync(descriptor)
    descriptor = undefined
  }

  const onData = (bytes: Buffer): void => {
    // Output outside a file is ignored. Before the first file, the loader of a long script may ask for another
    // transport.
    if (descriptor === undefined) return
    let written = 0
    while (written < bytes.length) {
      written += writeSync(descriptor, bytes, written, bytes.length - written, position + written)
    }
    position += bytes.length
    files[fileIndex]!.arrivedBytes = position
    progress.update(position)
  }

  /** A marker with an outcome ends the current file, and one with an offset begins the next. */
  const onMarker = (fields: string): void => {
    const [, offset, outcome, size] = MARKER_FIELDS.exec(fields) ?? []
    if (size === undefined || fileIndex === files.length) throw alteredOutputError()
    closeCopy()
    if (outcome !== undefined) {
      const file = files[fileIndex]!
      fileIndex++
      file.onEnd?.(outcome === 'sent')
    } else {
      descriptor = openSync(files[fileIndex]!.copy, constants.O_WRONLY | constants.O_CREAT)
      ftruncateSync(descriptor, Number(size))
      position = Number(offset)
    }
  }

  const args = ['send', boundary, String(fromBlock), ...files.map(({ path }) => path)]

  const onOutput = markerSplitter(`\n${boundary}`, onData, onMarker)
  const { stderr } = await runFilesScript(server, { args, timeoutMs: TRANSFER_TIMEOUT_MS, signal, onOutput }).finally(
    closeCopy,
  )
  if (fileIndex === files.length) return

  // The output has ended before the last file. If stderr gives no cause, the markers were lost on the way.
  const cause = lastLines(stderr.replace(DD_STATISTICS, ''))
  throw cause === '' ? alteredOutputError() : unreadable(server, files[fileIndex]!.path, cause)
}

/** Returns a function that splits a stream into data and markers, even if a marker spans several pieces. */
export function markerSplitter(
  boundary: string,
  onData: (bytes: Buffer) => void,
  onMarker: (fields: string) => void,
): (piece: Buffer) => void {
  let pending: Buffer = Buffer.alloc(0)
  return (piece) => {
    pending = pending.length === 0 ? piece : Buffer.concat([pending, piece])
    for (;;) {
      const data = dataBefore(boundary, pending)
      if (data.length > 0) onData(data)
      pending = pending.subarray(data.length)
      if (pending.length < boundary.length + MARKER_FIELDS_BYTES) return
      onMarker(pending.toString('latin1', boundary.length, boundary.length + MARKER_FIELDS_BYTES))
      pending = pending.subarray(boundary.length + MARKER_FIELDS_BYTES)
    }
  }
}

function dataBefore(boundary: string, bytes: Buffer): Buffer {
  const boundaryStart = bytes.indexOf(boundary)
  // Without a complete boundary, the last bytes may be the start of one, so they are held back.
  const dataEnd = boundaryStart === -1 ? bytes.indexOf(boundary[0]!, -boundary.length) : boundaryStart
  return dataEnd === -1 ? bytes : bytes.subarray(0, dataEnd)
}

async function runFilesScript(server: Executor, options: ScriptOptions): Promise<ScriptResult> {
  const result = await runScript(server, packagedScript('files'), options)
  if (result.failure !== undefined) throw asUnreachable(result.failure)
  if (!result.terminal) return result
  const message = `the exec command of server ${server.id} allocates a terminal, which corrupts files`
  throw new ZkopsError('refused.executor', message, { hint: 'Remove -t or --tty from exec in zkops.yaml.' })
}

/** A command that only reads has nothing to resume, so a failed `exec` means that the member is unreachable. */
export function asUnreachable(error: unknown): unknown {
  if (!isCode(error, 'stopped.command')) return error
  return new ZkopsError('server.refused', error.message, {
    cause: error,
    hint: error.hint ?? 'Check exec in zkops.yaml, or pass another --member.',
  })
}

export function unreadable({ id }: Executor, path: string, cause: string, hint?: string): ZkopsError {
  return new ZkopsError('input.unreadable', `cannot read ${path} of server ${id}: ${cause}`, { file: path, hint })
}
