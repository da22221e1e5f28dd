/*
 * The fast path of `snapshot diff`: one node record of each snapshot, compared and formatted in WebAssembly without any
 * allocation. It has a kernel instance of its own, whose memory never grows.
 *
 *   memory => static data, output, formatted ACLs, a chunk of the right batch, the left side's cache
 */

import { INT_BYTES } from '../../jute/sizes.ts'
import { VECTOR_GAP } from '../../kernel/kernel.ts'
import { instantiateStyled, type StyledExports } from '../../kernel/text-style.ts'
import { noKernelMemory } from '../../kernel/webassembly.ts'
import { AFTER_DATA_BYTES } from '../node.ts'
import { TABLE_AT } from './kernel.ts'
import { WASM_BASE64 } from './wasm.ts'

type WriteChange = (
  to: number,
  left: number,
  right: number,
  fields: number,
  data: number,
  leftAcl: number,
  rightAcl: number,
) => number

interface Exports extends StyledExports {
  reserve(bytes: number): number
  compareNodes(left: number, right: number): number
  readonly changeText: WriteChange
  readonly changeJson: WriteChange
}

/** The fields in which two nodes differ, as bits; assembly/diff.ts has the same list. */
export const DIFFERS = { data: 1, acl: 2, owner: 4, version: 8, other: 16 } as const

/** Larger records and longer formatted ACLs take the slow path. */
export const MAX_RECORD_BYTES = 32 << 10
const MAX_TEXT_BYTES = 8 << 10
/** Escaping expands a byte to at most six bytes. */
const MAX_ESCAPED_RECORD_BYTES = 6 * MAX_RECORD_BYTES
/** The allowance for field names, numbers and punctuation. */
const LINE_MARGIN_BYTES = 4096
/** A line shows the record and the ACL of both sides. */
const MAX_LINE_BYTES = 2 * (MAX_ESCAPED_RECORD_BYTES + MAX_TEXT_BYTES) + LINE_MARGIN_BYTES

const FLUSH_BYTES = 256 << 10
const TEXTS_BYTES = 1 << 20
const RIGHT_BYTES = 128 << 10

const OUTPUT_AT = TABLE_AT
const TEXTS_AT = OUTPUT_AT + FLUSH_BYTES + MAX_LINE_BYTES
const RIGHT_AT = TEXTS_AT + TEXTS_BYTES + VECTOR_GAP
const CACHE_AT = RIGHT_AT + RIGHT_BYTES + VECTOR_GAP

/** Throws `environment.webassembly`. */
export function createNodePair(cacheBytes: number): NodePair {
  const { kernel } = instantiateStyled<Exports>(WASM_BASE64)
  if (!kernel.reserve(CACHE_AT + cacheBytes)) throw noKernelMemory()
  return new NodePair(kernel, cacheBytes)
}

export class NodePair {
  readonly bytes: Uint8Array
  readonly view: DataView
  /** The memory for the caller's cache of the left snapshot. */
  readonly cache: Buffer
  /** The addresses of the two records, or 0 if the node is missing on that side. */
  left = 0
  right = 0
  private readonly kernel: Exports
  /** The range of the right batch that has been copied. */
  private copiedFrom = 0
  private copiedTo = 0
  private outputEnd = OUTPUT_AT
  private textsEnd = TEXTS_AT

  constructor(kernel: Exports, cacheBytes: number) {
    const { buffer } = kernel.memory
    this.kernel = kernel
    this.bytes = new Uint8Array(buffer)
    this.view = new DataView(buffer)
    this.cache = Buffer.from(buffer, CACHE_AT, cacheBytes)
  }

  /** Must be called before the first `setRight` of each batch. */
  startBatch(): void {
    this.copiedTo = 0
  }

  /** Selects the record at [from, to) of a batch that ends at `end`. Returns false if it is too large. */
  setRight(batch: Uint8Array, from: number, to: number, end: number): boolean {
    if (to - from > MAX_RECORD_BYTES) return false
    if (to > this.copiedTo) {
      this.copiedFrom = from
      this.copiedTo = Math.min(from + RIGHT_BYTES, end)
      this.bytes.set(batch.subarray(from, this.copiedTo), RIGHT_AT)
    }
    this.right = RIGHT_AT + from - this.copiedFrom
    return true
  }

  /**
   * Selects the record that starts at `from` in the cache. Returns false if it is too large or does not end by `to`.
   */
  setLeft(from: number, to: number): boolean {
    const node = CACHE_AT + from
    const end = CACHE_AT + Math.min(to, from + MAX_RECORD_BYTES)
    // Each test ensures that the length field which the next one reads is in range.
    if (node + INT_BYTES > end || this.pathEnd(node) + INT_BYTES > end || this.aclAt(node) + AFTER_DATA_BYTES > end) {
      return false
    }
    this.left = node
    return true
  }

  /** The path of a record starts four bytes after its address. */
  pathEnd(node: number): number {
    return node + INT_BYTES + this.view.getUint32(node)
  }

  aclAt(node: number): number {
    const data = this.pathEnd(node)
    return data + INT_BYTES + Math.max(0, this.view.getInt32(data))
  }

  /** The bits of DIFFERS except `acl`, or -1 if the records have different paths. */
  compare(): number {
    return this.kernel.compareNodes(this.left, this.right)
  }

  /** Stores a formatted ACL for `write` and returns its address, or 0 if it is too long. */
  addText(text: string): number {
    const utf8 = Buffer.from(text)
    if (utf8.length + INT_BYTES > MAX_TEXT_BYTES) return 0
    const at = this.textsEnd
    this.view.setUint32(at, utf8.length, true)
    this.bytes.set(utf8, at + INT_BYTES)
    this.textsEnd += INT_BYTES + utf8.length
    return at
  }

  /** Reserves space for two more formatted ACLs. Returns true if all stored ones had to be discarded. */
  reserveTexts(): boolean {
    if (this.textsEnd + 2 * MAX_TEXT_BYTES <= TEXTS_AT + TEXTS_BYTES) return false
    this.textsEnd = TEXTS_AT
    return true
  }

  /** Whether `take` must be called before the next `write`. */
  get isFull(): boolean {
    return this.outputEnd >= OUTPUT_AT + FLUSH_BYTES
  }

  /**
   * Appends the line of the pair. `data` is the width of values, or 0 to omit them. Returns false for an unusual node.
   */
  write(format: 'text' | 'jsonl', fields: number, data: number, leftAcl: number, rightAcl: number): boolean {
    const { kernel, outputEnd, left, right } = this
    const end =
      format === 'text'
        ? kernel.changeText(outputEnd, left, right, fields, data, leftAcl, rightAcl)
        : kernel.changeJson(outputEnd, left, right, fields, data, leftAcl, rightAcl)
    if (end !== 0) this.outputEnd = end
    return end !== 0
  }

  /** The lines written since the last call, valid until the next `write`. */
  take(): Uint8Array {
    const lines = this.bytes.subarray(OUTPUT_AT, this.outputEnd)
    this.outputEnd = OUTPUT_AT
    return lines
  }
}
