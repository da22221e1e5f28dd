/*
 * Assembles logs from byte ranges of other logs. They are written to a new directory, which appears atomically after
 * its content has been read back and compared with the plan.
 */

import { join } from 'node:path'
import { directoryChange } from '../../../datadir/directory-change.ts'
import { fillDirectory, type NewDirectory } from '../../../datadir/new-directory.ts'
import { GAP_CODES } from '../../../datadir/read/order-findings.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { openRanges, type RangeReader } from '../../../io/range-reader.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Change, Check, Plan } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { verifyLogs } from '../verify.ts'
import type { Run } from './run-types.ts'

export type Piece = { readonly kind: 'bytes'; readonly bytes: Uint8Array } | RangePiece

/** Offsets after decompression. The ranges of one file must ascend across all drafts. */
export type RangePiece = { readonly kind: 'range'; readonly file: string; readonly from: number; to: number }

/** A log to be written. */
export interface LogDraft extends FileDraft, Pick<Run, 'records' | 'firstZxid' | 'lastZxid'> {}

/** Any other file, such as quarantined bytes. */
export interface FileDraft {
  readonly name: string
  readonly pieces: readonly Piece[]
}

export interface WriteOptions extends ReadOptions {
  readonly output: string
}

/** Findings that are allowed in a written log because the plan reported them. */
const EXPECTED_CODES = new Set([...GAP_CODES, 'log.duplicate', 'log.foreign-dbid'])

export function draftBytes({ pieces }: FileDraft): number {
  return pieces.reduce((sum, piece) => sum + (piece.kind === 'bytes' ? piece.bytes.length : piece.to - piece.from), 0)
}

/** The change that calls `writeDrafts`. */
export function draftsChange(
  { plan, findings }: { readonly plan: Plan; readonly findings: readonly Finding[] },
  logs: readonly LogDraft[],
  otherFiles: readonly FileDraft[],
  options: WriteOptions,
): Promise<Change> {
  const sizes = [...logs, ...otherFiles].map(draftBytes)
  return directoryChange(plan, findings, { output: options.output, sizes }, () =>
    writeDrafts(logs, otherFiles, options),
  )
}

/**
 * Writes logs and other files to a temporary directory, verifies the logs, and renames it to `output`. Throws
 * `stopped.*` after removing the partial output.
 */
export async function writeDrafts(
  logs: readonly LogDraft[],
  otherFiles: readonly FileDraft[],
  options: WriteOptions,
): Promise<readonly Check[]> {
  return fillDirectory(options, async (directory) => {
    await writePieces(logs, directory, options.signal)
    await writePieces(otherFiles, directory, options.signal)
    return [await verifyDrafts(logs, directory.temporary, options)]
  })
}

/** Writes the pieces without checking their content. An input file is closed after its last range. */
export async function writePieces(
  drafts: readonly FileDraft[],
  directory: NewDirectory,
  signal: AbortSignal,
): Promise<void> {
  const readers = new Map<string, RangeReader>()
  const ranges = drafts.flatMap(({ pieces }) => pieces.filter((piece) => piece.kind === 'range'))
  const lastRanges = new Map(ranges.map((range) => [range.file, range]))
  try {
    for (const { name, pieces } of drafts) {
      await directory.write(name, async (write) => {
        for (const piece of pieces) {
          if (piece.kind === 'bytes') {
            await write(piece.bytes)
            continue
          }
          const reader = readers.get(piece.file) ?? (await openRanges(piece.file, signal))
          readers.set(piece.file, reader)
          await reader.copy(piece.from, piece.to, write)
          if (piece !== lastRanges.get(piece.file)) continue
          readers.delete(piece.file)
          await reader.close()
        }
      })
    }
  } finally {
    for (const reader of readers.values()) await reader.close()
  }
}

async function verifyDrafts(logs: readonly LogDraft[], outputDirectory: string, options: WriteOptions): Promise<Check> {
  const { files, findings } = await verifyLogs({
    ...options,
    logPaths: logs.map(({ name }) => join(outputDirectory, name)),
  })
  const unexpectedError = findings.find(({ code, severity }) => severity === 'error' && !EXPECTED_CODES.has(code))
  const matchesPlan = (log: LogDraft): boolean => {
    const file = files.find((verified) => verified.file === join(outputDirectory, log.name))
    return (
      file?.tail === 'end-of-file' &&
      file.records === log.records &&
      file.firstZxid === log.firstZxid &&
      file.lastZxid === log.lastZxid
    )
  }
  const mismatchedLog = logs.find((log) => !matchesPlan(log))
  if (unexpectedError !== undefined || mismatchedLog !== undefined) {
    const problem = unexpectedError?.message ?? `${mismatchedLog!.name} does not match the plan`
    throw new ZkopsError('stopped.verify', `the output failed verification and was removed: ${problem}`, {
      hint: 'Check that the input is not being modified, then run the command again.',
    })
  }
  const records = logs.reduce((sum, log) => sum + log.records, 0)
  const range = `${hex64(logs[0]!.firstZxid)} to ${hex64(logs.at(-1)!.lastZxid)}`
  return { check: 'log verify', ok: true, detail: `${logs.length} logs, ${records} records, ${range}` }
}
