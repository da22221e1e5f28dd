/* Groups the valid records of a log into runs while the log is read. */

import { payloadLength, recordIndex } from '../../../datadir/read/record-table.ts'
import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { FIELD, RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import { type RecordBatch, zxidAt } from '../../../formats/txnlog/scan.ts'
import type { RepairedRecord } from '../../../formats/txnlog/survey.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { FramingRepair, RecordLocation, Run } from './run-types.ts'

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
export function createRunBuilder(file: string) {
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
