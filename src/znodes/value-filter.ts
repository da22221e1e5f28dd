/*
 * Filters znodes by their values. Each call of a matcher sets up a costly time limit, so values are matched in batches.
 */

import { isUtf8 } from 'node:buffer'
import { type ReadInner, readGzip, readZlib } from '../formats/payload/deflate.ts'
import { readSnappyStream } from '../formats/payload/snappy.ts'
import { textOf } from '../formats/txnlog/filter.ts'
import type { Scan } from './source.ts'
import type { Matcher } from './value-matcher.ts'

const BATCH_VALUES = 1000
const BATCH_CHARS = 1 << 20
/** The first bytes of gzip, zlib, zstd and Snappy streams, in hexadecimal. */
const COMPRESSED = /^(1f8b08|78(01|5e|9c|da)|28b52ffd|82534e41)/

/** Returns the matching znodes in the order in which their values were read. */
export async function filterByValue(scan: Scan, nodes: readonly unknown[], matches: Matcher, onUnsearched: () => void) {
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
    const text = searchedText(bytes, onUnsearched)
    batch.push({ node: nodes[index], text })
    chars += text.length
    if (batch.length >= BATCH_VALUES || chars >= BATCH_CHARS) matchBatch()
  }
  matchBatch()
  return matchingNodes
}

/** The text that --data matches: the content of a compressed value, or else the value as it is stored. */
export function searchedText(bytes: Uint8Array, onUnsearched?: () => void): string {
  if (!isCompressed(bytes)) return textOf(bytes)
  const content = decompressed(bytes)
  if (content === undefined) onUnsearched?.()
  return textOf(content ?? bytes)
}

/** Undefined for zstd, for a damaged value, and for content above the limit. */
function decompressed(bytes: Uint8Array): Uint8Array | undefined {
  let content: Uint8Array | undefined
  const keep: ReadInner = (inner) => {
    content = inner
    return { kind: 'text', value: '' }
  }
  const payload = readGzip(bytes, keep) ?? readZlib(bytes, keep) ?? readSnappyStream(bytes, keep)
  return payload === null || 'truncated' in payload ? undefined : content
}

function isCompressed(bytes: Uint8Array): boolean {
  return !isUtf8(bytes) && COMPRESSED.test(Buffer.from(bytes.subarray(0, 4)).toString('hex'))
}
