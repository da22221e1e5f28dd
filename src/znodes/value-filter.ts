/*
 * Filters znodes by their values. Each call of a matcher sets up a costly time limit, so values are matched in batches.
 * A compressed value is matched as it is stored, and is reported so that the search can warn about it.
 */

import { isUtf8 } from 'node:buffer'
import { textOf } from '../formats/txnlog/filter.ts'
import type { Scan } from './source.ts'
import type { Matcher } from './value-matcher.ts'

const BATCH_VALUES = 1000
const BATCH_CHARS = 1 << 20
/** The first bytes of gzip, zlib, zstd and Snappy streams, in hexadecimal. */
const COMPRESSED = /^(1f8b08|78(01|5e|9c|da)|28b52ffd|82534e41)/

/** Returns the matching znodes in the order in which their values were read. */
export async function filterByValue(scan: Scan, nodes: readonly unknown[], matches: Matcher, onCompressed: () => void) {
  const matchingNodes: unknown[] = []
  let batch: { readonly node: unknown; readonly text: string }[] = []
  let chars = 0
  const matchBatch = () => {
    const texts = batch.map(({ text }) => text)
    const results = matches(texts, (i) => scan.path(batch[i]!.node))
    for (const [i, { node }] of batch.entries()) if (results[i]) matchingNodes.push(node)
    batch = []
    chars = 0
  }
  for await (const { index, bytes } of scan.values(nodes)) {
    if (bytes === null) continue
    if (isCompressed(bytes)) onCompressed()
    const text = textOf(bytes)
    batch.push({ node: nodes[index], text })
    chars += text.length
    if (batch.length >= BATCH_VALUES || chars >= BATCH_CHARS) matchBatch()
  }
  matchBatch()
  return matchingNodes
}

function isCompressed(bytes: Uint8Array): boolean {
  return !isUtf8(bytes) && COMPRESSED.test(Buffer.from(bytes.subarray(0, 4)).toString('hex'))
}
