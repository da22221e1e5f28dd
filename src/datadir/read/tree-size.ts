/* Refuses a snapshot whose tree is too large, before gigabytes of memory are spent on loading it. */

import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { ROW, ROW_WORDS } from '../../formats/snapshot/kernel/kernel.ts'
import { SLASH } from '../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../formats/snapshot/scan.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { noProgress } from '../../support/progress.ts'
import { MAX_TREE_BYTES, rowBytes, tableBytes, treeTooLarge } from '../../tree/capacity.ts'
import { snapshotFile } from '../data-files.ts'
import { readSnapshot } from './read-snapshot.ts'

/** Throws `input.too-large` if the znodes alone need more than `maxBytes`. Damage is left for the loader to report. */
export async function checkTreeSize(file: string, signal: AbortSignal, maxBytes = MAX_TREE_BYTES): Promise<void> {
  // The value of jute.maxbuffer is irrelevant, because the scan also reads znodes that exceed it.
  const options = { juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, signal, progress: noProgress }
  let znodes = 0
  let bytes = 0
  for await (const part of readSnapshot(snapshotFile(file), options)) {
    if (part.kind !== 'nodes') continue
    znodes += part.count
    bytes += bytesOfRows(part)
    if (bytes + tableBytes(znodes) > maxBytes) throw treeTooLarge({ file })
  }
}

function bytesOfRows({ bytes, table, count }: NodeBatch): number {
  let sum = 0
  for (let row = 0; row < count; row++) {
    const start = table[row * ROW_WORDS + ROW.at]! + INT_BYTES
    const end = table[row * ROW_WORDS + ROW.dataAt]!
    let nameStart = end
    while (nameStart > start && bytes[nameStart - 1] !== SLASH) nameStart--
    sum += rowBytes(end - nameStart)
  }
  return sum
}
