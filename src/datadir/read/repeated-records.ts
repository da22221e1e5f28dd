/*
 * A follower that synchronizes under load can log a run of transactions twice. That is harmless if the second run has
 * the same records and reaches the end of the first: a server replays it as it does the records of a fuzzy snapshot.
 */

import { hash } from 'node:crypto'
import { DIGEST_BYTES, txnAt } from '../../formats/txnlog/decode.ts'
import { FIELD } from '../../formats/txnlog/ops.ts'
import { recordOffset, zxidAt } from '../../formats/txnlog/scan.ts'
import { hex64, maxOf } from '../../support/bigint.ts'
import { attempt } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { LogBatch, LogDone } from './read-logs.ts'
import { payloadLength, recordIndex } from './record-table.ts'

type ReadLog = () => AsyncIterable<LogBatch | LogDone>

/** Turns each `log.out-of-order` of one log into `log.duplicate` if it begins such a run. `read` reads that log again. */
export async function withHarmlessRepeats(findings: readonly Finding[], read: ReadLog): Promise<readonly Finding[]> {
  const judged: Finding[] = []
  for (const finding of findings) {
    // A finding that stands for further ones covers records that are not compared.
    const isComparable = finding.code === 'log.out-of-order' && finding.evidence?.moreOfTheSame === undefined
    judged.push(isComparable && (await beginsRepeat(finding, read)) ? asDuplicate(finding) : finding)
  }
  return judged
}

function asDuplicate({ remedy: _, ...finding }: Finding): Finding {
  const range = `${hex64(finding.zxid!)} to ${hex64(finding.evidence!.previous as bigint)}`
  return { ...finding, code: 'log.duplicate', severity: 'info', message: `the transactions ${range} appear twice` }
}

async function beginsRepeat({ zxid: firstZxid, offset }: Finding, read: ReadLog): Promise<boolean> {
  // Each record is added to the hash of the run so far, so the length of a run takes no memory.
  let [first, second] = ['', '']
  let lastZxid = firstZxid!
  for await (const { batch, row } of recordsFrom(firstZxid!, offset!, read)) {
    const zxid = zxidAt(batch, row)
    if (recordOffset(batch, row) < offset!) {
      first = chained(zxid === firstZxid ? '' : first, batch, row)
      lastZxid = maxOf(lastZxid, zxid)
      continue
    }
    second = chained(second, batch, row)
    if (zxid >= lastZxid) return first === second
  }
  return false
}

/** The records that have at least this zxid or this offset. */
async function* recordsFrom(
  zxid: bigint,
  offset: number,
  read: ReadLog,
): AsyncGenerator<{ batch: LogBatch; row: number }> {
  for await (const batch of read()) {
    if (batch.kind !== 'records') return
    for (let row = 0; row < batch.count; row++) {
      if (zxidAt(batch, row) >= zxid || recordOffset(batch, row) >= offset) yield { batch, row }
    }
  }
}

/** The tree digest is left out, because a follower does not get it with every copy of a transaction. */
function chained(previous: string, batch: LogBatch, row: number): string {
  const start = recordIndex(batch.table, row) + FIELD.session
  const digestBytes = attempt(() => txnAt(batch, row).digest) ? DIGEST_BYTES : 0
  const payload = batch.bytes.subarray(start, start + payloadLength(batch.table, row) - digestBytes)
  return hash('sha256', previous + hash('sha256', payload))
}
