/*
 * Describes the valid content of a log as runs of adjacent records with consecutive zxids. Runs are separated by
 * damage, a zxid gap, or both.
 */

import type { LogFile } from '../../../datadir/data-files.ts'
import { decompressedBytes, startReading } from '../../../datadir/read/decompressed.ts'
import type { ReadLogsOptions, ReadOptions } from '../../../datadir/read/read-logs.ts'
import { payloadLength, recordIndex } from '../../../datadir/read/record-table.ts'
import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { createKernel } from '../../../formats/kernel/create.ts'
import type { Kernel } from '../../../formats/kernel/kernel.ts'
import { HEADER_VERSION, type LogHeader, readLogHeader, writeLogHeader } from '../../../formats/txnlog/header.ts'
import { END_MARK, FIELD, RECORD_HEAD_BYTES, RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import { payloadLimit, type RecordBatch, scanLog, zxidAt } from '../../../formats/txnlog/scan.ts'
import { type Damage, type RepairedRecord, type SurveyEnd, surveyLog } from '../../../formats/txnlog/survey.ts'
import { openSource } from '../../../io/byte-source.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Piece } from './drafts.ts'

/** A record whose payload is verified but whose framing needs repair. */
export interface FramingRepair
  extends Pick<RepairedRecord, 'offset' | 'storedBytes' | 'head' | 'payloadBytes' | 'wrong'> {
  readonly zxid: bigint
}

/** The file offset of a record, and the size of its payload in bytes. */
export interface RecordLocation {
  readonly offset: number
  readonly payloadBytes: number
}

/** Adjacent records with consecutive zxids, between the file offsets `from` and `to` (exclusive). */
export interface Run {
  readonly from: number
  readonly to: number
  readonly records: number
  readonly first: RecordLocation
  readonly last: RecordLocation
  readonly firstZxid: bigint
  readonly lastZxid: bigint
  readonly repairs: readonly FramingRepair[]
}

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
  const source = await openSource(log.file, signal)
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
    await source.close()
    progress.finish()
  }
}

/** Each run is an object, so this bounds the memory for a heavily fragmented log. */
const MAX_RUNS = 1_000_000

function tooManyRunsError(file: string): ZkopsError {
  return new ZkopsError('input.too-damaged', `cannot salvage ${file}: it has more than ${MAX_RUNS} fragments`, {
    file,
    hint: 'Run zkops data doctor, or restore a backup. This file has no continuous sequence of transactions.',
  })
}

type OpenRun = { -readonly [K in keyof Run]: Run[K] } & { repairs: FramingRepair[] }

/** `add` extends the open run, or starts a new one at a zxid gap. `cut` closes it, and `end` returns all runs. */
function createRunBuilder(file: string) {
  const runs: Run[] = []
  let openRun: OpenRun | undefined
  /** The last zxid as two halves, to avoid allocating a BigInt per record. */
  let epoch = 0
  let counter = 0

  const startRun = (first: RecordLocation, zxid: bigint) => {
    if (runs.length === MAX_RUNS) throw tooManyRunsError(file)
    const from = first.offset
    openRun = { from, to: from, records: 0, first, last: first, firstZxid: zxid, lastZxid: zxid, repairs: [] }
    runs.push(openRun)
  }
  /** Extends the open run to the record before row `i`. For row 0, the previous batch has set its location. */
  const setLastRecord = ({ table, base }: RecordBatch, i: number, zxid: bigint) => {
    if (openRun === undefined) return
    openRun.lastZxid = zxid
    if (i > 0) openRun.last = { offset: recordIndex(table, i - 1) + base, payloadBytes: payloadLength(table, i - 1) }
  }

  return {
    add(part: (RecordBatch & { kind: 'records' }) | RepairedRecord) {
      const { view, table, count, base } = part
      for (let i = 0; i < count; i++) {
        const at = recordIndex(table, i)
        const nextEpoch = view.getInt32(at + FIELD.zxid)
        const nextCounter = view.getUint32(at + FIELD.zxid + INT_BYTES)
        // A zxid may be logged twice, so the same counter also continues the run.
        const continuesEpoch = nextEpoch === epoch && (nextCounter === counter + 1 || nextCounter === counter)
        const continuesRun = continuesEpoch || (nextEpoch > epoch && nextCounter === 1)
        if (openRun === undefined || !continuesRun) {
          setLastRecord(part, i, (BigInt(epoch) << 32n) | BigInt(counter))
          startRun({ offset: at + base, payloadBytes: payloadLength(table, i) }, zxidAt(part, i))
        }
        openRun!.records++
        openRun!.to = at + base + payloadLength(table, i) + RECORD_OVERHEAD
        epoch = nextEpoch
        counter = nextCounter
      }
      setLastRecord(part, count, zxidAt(part, count - 1))
      // A repaired record comes alone. The run ends after the bytes that the file actually stores for it.
      if (part.kind === 'mended') {
        const { offset, storedBytes, head, payloadBytes, wrong } = part
        openRun!.to = offset + storedBytes
        openRun!.repairs.push({ offset, storedBytes, head, payloadBytes, wrong, zxid: openRun!.lastZxid })
      }
    },
    cut() {
      openRun = undefined
    },
    end: () => runs,
  }
}

/** Converts a run to ranges of the file, with corrected framing around repaired records. */
export function piecesOf(file: string, run: Run): Piece[] {
  const pieces: Piece[] = []
  let at = run.from
  for (const { offset, storedBytes, head, payloadBytes } of run.repairs) {
    if (offset > at) pieces.push({ kind: 'range', file, from: at, to: offset })
    pieces.push({ kind: 'bytes', bytes: head })
    pieces.push({
      kind: 'range',
      file,
      from: offset + RECORD_HEAD_BYTES,
      to: offset + RECORD_HEAD_BYTES + payloadBytes,
    })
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

/** The records of a run, even after damage, which normal readers cannot reach. Throws `input.*`. */
export async function* readRun(
  file: string,
  run: Run,
  { juteMaxbuffer, signal }: Pick<ReadLogsOptions, 'juteMaxbuffer' | 'signal'>,
): AsyncGenerator<RecordBatch> {
  // The scan starts at the run and never reads the file's header, so it is given a standard one.
  const header = readLogHeader(writeLogHeader())
  const source = await openSource(file, signal)
  try {
    let at = 0
    // A compressed source cannot seek, so the bytes before the run are read and discarded.
    const read = async (into: Uint8Array): Promise<number> => {
      while (at < run.from) {
        const skipped = await source.read(into.subarray(0, Math.min(into.length, run.from - at)))
        if (skipped === 0) return 0
        at += skipped
      }
      const count = await source.read(into.subarray(0, Math.min(into.length, run.to - at)))
      at += count
      return count
    }
    const from = { header, offset: run.from, lastZxid: run.firstZxid - 1n }
    yield* scanLog(createKernel(), read, { limit: payloadLimit(juteMaxbuffer), from })
  } finally {
    await source.close()
  }
}
