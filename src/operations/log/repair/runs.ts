/*
 * Describes the valid content of a log as runs of adjacent records with consecutive zxids. Runs are separated by
 * damage, a zxid gap, or both.
 */

import type { LogFile } from '../../../datadir/data-files.ts'
import { decompressedBytes, startReading } from '../../../datadir/read/decompressed.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { Kernel } from '../../../formats/kernel/kernel.ts'
import { HEADER_VERSION, type LogHeader } from '../../../formats/txnlog/header.ts'
import { END_MARK, RECORD_HEAD_BYTES } from '../../../formats/txnlog/ops.ts'
import { payloadLimit } from '../../../formats/txnlog/scan.ts'
import { type Damage, type SurveyEnd, surveyLog } from '../../../formats/txnlog/survey.ts'
import { openSource } from '../../../io/byte-source.ts'
import type { ZkopsError } from '../../../support/errors.ts'
import type { Piece } from './drafts.ts'
import { createRunBuilder } from './run-builder.ts'
import type { Run } from './run-types.ts'

export interface Survey extends SurveyEnd {
  readonly log: LogFile
  readonly runs: readonly Run[]
  readonly damages: readonly Damage[]
  /** The error that stopped decompression, if any. */
  readonly broken: ZkopsError | null
}

/** Reads an entire log. Throws `input.*` if it cannot be opened or decompressed. */
export async function surveyFile(
  kernel: Kernel,
  log: LogFile,
  { juteMaxbuffer, signal, progress }: ReadOptions,
): Promise<Survey> {
  await using source = await openSource(log.file, signal)
  try {
    startReading(progress, log.file, source)
    const { read, broken } = decompressedBytes(source, progress)
    const runs = createRunBuilder(log.file)
    const damages: Damage[] = []
    const parts = surveyLog(kernel, read, payloadLimit(juteMaxbuffer))
    for (;;) {
      const next = await parts.next()
      if (next.done) return { log, ...next.value, runs: runs.end(), damages, broken: broken() }
      if (next.value.kind === 'damage') {
        damages.push(next.value)
        runs.cut()
      } else {
        runs.add(next.value)
      }
    }
  } finally {
    progress.finish()
  }
}

/** Converts a run to ranges of the file, with corrected framing around repaired records. */
export function piecesOf(file: string, run: Run): Piece[] {
  const pieces: Piece[] = []
  let at = run.from
  for (const { offset, storedBytes, head, payloadBytes } of run.repairs) {
    if (offset > at) pieces.push({ kind: 'range', file, from: at, to: offset })
    pieces.push({ kind: 'bytes', bytes: head })
    const payloadAt = offset + RECORD_HEAD_BYTES
    pieces.push({ kind: 'range', file, from: payloadAt, to: payloadAt + payloadBytes })
    pieces.push({ kind: 'bytes', bytes: Uint8Array.of(END_MARK) })
    at = offset + storedBytes
  }
  if (run.to > at) pieces.push({ kind: 'range', file, from: at, to: run.to })
  return pieces
}

/** Whether the header is the one that all servers write. Servers check only the magic number. */
export function isStandardHeader(header: LogHeader | null): boolean {
  return header !== null && header.version === HEADER_VERSION && header.dbId === 0n
}

/** Whether the log needs no repair. Trailing padding is allowed. */
export function isIntactLog({ header, runs, damages, broken }: Survey): boolean {
  return header !== null && broken === null && damages.length === 0 && runs.every(({ repairs }) => repairs.length === 0)
}
