import { errorName } from '../txnlog/ops.ts'
import { findBytes } from './find-bytes.ts'
import { FIRST_FREE, type Kernel, OUTPUT_AT, OUTPUT_BYTES, TABLE_AT, TABLE_ROWS } from './kernel.ts'
import { LINE_FORMAT, type LineStop, type LineWriter } from './lines.ts'
import type { StopKind } from './stop.ts'
import { instantiateStyled, PLAIN_TEXT, type StyledExports, type TextStyle } from './text-style.ts'
import { WASM_BASE64 } from './wasm.ts'
import { growingMemory } from './webassembly.ts'

export interface LogExports extends StyledExports {
  readonly stopKind: { readonly value: number }
  readonly stopAt: { readonly value: number }
  reserve(bytes: number): number
  frame(from: number, to: number, limit: number, table: number, capacity: number): number
  adler32(at: number, length: number, start: number): number
  search(from: number, to: number, limit: number): number
  endOfNonZero(from: number, to: number): number
  oddStep(table: number, row: number, count: number): number
  needleAt(): number
  find(from: number, to: number, length: number): number
  readonly lineStop: { readonly value: number }
  linesAt(): number
  secondTextAt(): number
  setSecond(second: number, length: number): void
  prefixAt(): number
  setPrefix(length: number): number
  errorNamesAt(): number
  writeLines(
    format: number,
    table: number,
    row: number,
    count: number,
    base: number,
    data: number,
    from: number,
    to: number,
  ): number
}

/** Must match assembly/find.ts. */
const NEEDLE_BYTES = 1024
/** Must match assembly/jsonl.ts. */
const ERROR_CODES = 128
const ERROR_NAME_BYTES = 32
/** In UTF-16 units, each of which takes at most three bytes. */
const MAX_PREFIX_LENGTH = 4096

/** Throws `environment.webassembly`. */
export function createKernel(): Kernel {
  const { kernel, setStyle } = instantiateStyled<LogExports>(WASM_BASE64)
  // The table has two words per row. WebAssembly returns signed integers, which `>>> 0` converts to unsigned.
  const memory = growingMemory(kernel, { first: FIRST_FREE, tableAt: TABLE_AT, words: TABLE_ROWS * 2 })
  return {
    ...memory,
    frame: (from, to, limit, capacity) => kernel.frame(from, to, limit, TABLE_AT, Math.min(capacity, TABLE_ROWS)),
    stopKind: () => kernel.stopKind.value as StopKind,
    stopAt: () => kernel.stopAt.value >>> 0,
    adler32: (at, length, start) => kernel.adler32(at, length, start) >>> 0,
    search: (from, to, limit) => kernel.search(from, to, limit) >>> 0,
    endOfNonZero: (from, to) => kernel.endOfNonZero(from, to) >>> 0,
    firstIrregularStep: (row, count) => kernel.oddStep(TABLE_AT, row, count),
    find(from, to, needle) {
      if (needle.length > NEEDLE_BYTES) return findBytes(memory.bytes(), from, to, needle)
      memory.bytes().set(needle, kernel.needleAt())
      return kernel.find(from, to, needle.length) >>> 0
    },
    lines: lineWriter(kernel, memory.bytes, setStyle),
    memory: kernel.memory,
  }
}

function lineWriter(kernel: LogExports, bytes: () => Uint8Array, setStyle: (style: TextStyle) => void): LineWriter {
  let at = OUTPUT_AT
  let hasErrorNames = false
  /** Copies text into the kernel's memory and returns its size in bytes. */
  const putText = (text: string, to: number): number => {
    const utf8 = Buffer.from(text)
    bytes().set(utf8, to)
    return utf8.length
  }
  const writeErrorNames = () => {
    hasErrorNames = true
    for (let code = 0; code < ERROR_CODES; code++) {
      const slot = kernel.errorNamesAt() + code * ERROR_NAME_BYTES
      // A slot has one byte of length, followed by the name. Error codes are negative.
      bytes()[slot] = putText(JSON.stringify(errorName(-code)), slot + 1)
    }
  }
  return {
    write(format, row, count, base, data, style = PLAIN_TEXT) {
      setStyle(style)
      if (!hasErrorNames) writeErrorNames()
      const to = OUTPUT_AT + OUTPUT_BYTES
      const next = kernel.writeLines(LINE_FORMAT[format], TABLE_AT, row, count, base, data, at, to)
      at = kernel.linesAt()
      return next
    },
    stop: () => kernel.lineStop.value as LineStop,
    take() {
      const text = bytes().subarray(OUTPUT_AT, at)
      at = OUTPUT_AT
      return text
    },
    setSecond: (second, text) => kernel.setSecond(second, putText(text, kernel.secondTextAt())),
    setPrefix(text) {
      return text.length < MAX_PREFIX_LENGTH && kernel.setPrefix(putText(text, kernel.prefixAt())) !== 0
    },
  }
}
