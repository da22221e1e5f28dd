import type { LogExports } from '../../kernel/create.ts'
import { instantiateStyled, PLAIN_TEXT, type TextStyle } from '../../kernel/text-style.ts'
import { growingMemory } from '../../kernel/webassembly.ts'
import {
  FIRST_FREE,
  type NodeStop,
  OUTPUT_AT,
  OUTPUT_BYTES,
  ROW_WORDS,
  ROWS,
  type SnapshotKernel,
  TABLE_AT,
} from './kernel.ts'
import { NODE_LINE_FORMAT, type NodeLineStop, type NodeLines } from './lines.ts'
import { USAGE_NUMBERS, type UsageCounter } from './usage.ts'
import { WASM_BASE64 } from './wasm.ts'

interface Exports
  extends Pick<
    LogExports,
    'memory' | 'stopKind' | 'stopAt' | 'lineStop' | 'reserve' | 'adler32' | 'linesAt' | 'setTextStyle'
  > {
  readonly maxZxid: { readonly value: bigint }
  readonly maxTimeMs: { readonly value: bigint }
  readonly digestSum: { readonly value: bigint }
  readonly asciiDigestSum: { readonly value: bigint }
  begin(): void
  frame(
    from: number,
    to: number,
    before: number,
    limit: number,
    maxLength: number,
    digest: number,
    table: number,
    capacity: number,
  ): number
  resetLines(): void
  aclSlotAt(table: number, row: number): number
  setAcl(table: number, row: number, length: number): void
  writeNodes(
    format: number,
    table: number,
    row: number,
    count: number,
    data: number,
    width: number,
    from: number,
    to: number,
  ): number
  usageAt(): number
  countQuiet(
    table: number,
    row: number,
    count: number,
    base: number,
    depth: number,
    maxChildren: number,
    maxBytes: number,
  ): number
}

const MIN_INT64 = -(1n << 63n)

/** Throws `environment.webassembly`. */
export function createSnapshotKernel(): SnapshotKernel {
  const { kernel, setStyle } = instantiateStyled<Exports>(WASM_BASE64)
  const memory = growingMemory(kernel, { first: FIRST_FREE, tableAt: TABLE_AT, words: ROWS * ROW_WORDS })
  return {
    ...memory,
    begin: () => kernel.begin(),
    frame: (from, to, before, { limit, maxLength, digest }) =>
      kernel.frame(from, to, before, limit, maxLength, digest ? 1 : 0, TABLE_AT, ROWS),
    stopKind: () => kernel.stopKind.value as NodeStop,
    stopAt: () => kernel.stopAt.value >>> 0,
    adler32: (at, length, start) => kernel.adler32(at, length, start) >>> 0,
    summary: () => ({
      maxZxid: kernel.maxZxid.value === MIN_INT64 ? null : kernel.maxZxid.value,
      maxTimeMs: kernel.maxTimeMs.value === MIN_INT64 ? null : kernel.maxTimeMs.value,
      digest: BigInt.asUintN(64, kernel.digestSum.value),
      asciiDigest: BigInt.asUintN(64, kernel.asciiDigestSum.value),
    }),
    lines: nodeLines(kernel, memory.bytes, setStyle),
    usage: usageCounter(kernel),
  }
}

function usageCounter(kernel: Exports): UsageCounter {
  return {
    numbers: () => new Float64Array(kernel.memory.buffer, kernel.usageAt(), USAGE_NUMBERS),
    count: (row, count, { base, depth, maxChildren, maxBytes }) =>
      kernel.countQuiet(TABLE_AT, row, count, base, depth, maxChildren, maxBytes),
  }
}

/** The text capacity of a slot in assembly/lines.ts. */
const MAX_ACL_BYTES = 1000

function nodeLines(kernel: Exports, bytes: () => Uint8Array, setStyle: (style: TextStyle) => void): NodeLines {
  let at = OUTPUT_AT
  return {
    reset() {
      at = OUTPUT_AT
      kernel.resetLines()
    },
    write(format, row, count, data, width, style = PLAIN_TEXT) {
      setStyle(style)
      const to = OUTPUT_AT + OUTPUT_BYTES
      const next = kernel.writeNodes(NODE_LINE_FORMAT[format], TABLE_AT, row, count, data ? 1 : 0, width, at, to)
      at = kernel.linesAt()
      return next
    },
    stop: () => kernel.lineStop.value as NodeLineStop,
    take() {
      const text = bytes().subarray(OUTPUT_AT, at)
      at = OUTPUT_AT
      return text
    },
    setAcl(row, text) {
      const utf8 = Buffer.from(text)
      if (utf8.length > MAX_ACL_BYTES) return false
      bytes().set(utf8, kernel.aclSlotAt(TABLE_AT, row))
      kernel.setAcl(TABLE_AT, row, utf8.length)
      return true
    },
  }
}
