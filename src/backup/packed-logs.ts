/*
 * Packs log entries into 104 bytes each. Three archivers publish 50,000 entries a day, and a parsed JSON entry takes
 * 600 bytes. This file has the layout of such a row, the classes that read it, and the parser that fills it. Rows are
 * stored in large buffers, the pages. The fields are getters, so a packed entry must not be copied with the spread
 * syntax.
 */

import type { LogEntry, Mark } from './format.ts'
import { type JsonCursor, type Literal, literalOf } from './json-cursor.ts'

/** The offsets in a row. The last zxid and the other times are stored as differences from the first transaction. */
const FIRST_ZXID = 0
const FIRST_MS = 8
const LAST_ZXID_DELTA = 16
const LAST_MS_DELTA = 20
const MIN_MS_DELTA = 24
const MAX_MS_DELTA = 28
const TIMELINE = 32
const FLAGS = 34
const SIZE = 36
const RAW_BYTES = 40
const LARGEST = 44
const FIRST_TREE = 48
const LAST_TREE = 52
const FIRST_HASH = 56
const LAST_HASH = 60
export const ID = 64
const SHA256 = 72
export const ROW_BYTES = 104
/** A tag is a short hash: the `tree` or `hash` of a mark. */
const TAG_BYTES = 4
const ID_BYTES = 8
const SHA256_BYTES = 32
/** The bits of the byte at `FLAGS`. */
const COMMITTED = 1
const COMPARED = 2
const ENCRYPTED = 4
const HAS_FIRST_TREE = 8
const HAS_LAST_TREE = 16
const HAS_FIRST_HASH = 32
const HAS_LAST_HASH = 64
const ZSTD = 128

export interface Page {
  readonly bytes: Buffer
  readonly view: DataView
}

/** Implementing the keys makes a new field of `Mark` a type error here, even an optional one. */
class PackedMark implements Record<keyof Mark, unknown> {
  readonly zxid: bigint
  readonly timeMs: number
  readonly #page: Page
  readonly #row: number
  readonly #isLast: boolean

  constructor(zxid: bigint, timeMs: number, page: Page, row: number, end: 'first' | 'last') {
    this.zxid = zxid
    this.timeMs = timeMs
    this.#page = page
    this.#row = row
    this.#isLast = end === 'last'
  }

  get tree(): string | undefined {
    return this.#isLast ? this.#tag(HAS_LAST_TREE, LAST_TREE) : this.#tag(HAS_FIRST_TREE, FIRST_TREE)
  }

  get hash(): string | undefined {
    return this.#isLast ? this.#tag(HAS_LAST_HASH, LAST_HASH) : this.#tag(HAS_FIRST_HASH, FIRST_HASH)
  }

  #tag(flag: number, field: number): string | undefined {
    const at = this.#row + field
    return hasFlag(this.#page, this.#row, flag) ? this.#page.bytes.toString('hex', at, at + TAG_BYTES) : undefined
  }
}

/** A view of the row at a byte offset in a page, which reads like a `LogEntry`. */
export class PackedLog implements Record<keyof LogEntry, unknown> {
  readonly #page: Page
  readonly #at: number

  constructor(page: Page, at: number) {
    this.#page = page
    this.#at = at
  }

  static equal(a: PackedLog, b: PackedLog): boolean {
    // Rows are compared four bytes at a time from the end, where the SHA-256 shows a difference at once.
    for (let i = ROW_BYTES - 4; i >= 0; i -= 4) {
      if (a.#page.view.getInt32(a.#at + i) !== b.#page.view.getInt32(b.#at + i)) return false
    }
    return true
  }

  get timeline(): number {
    return this.#page.view.getUint16(this.#at + TIMELINE)
  }

  get key(): string {
    const id = this.#page.bytes.toString('hex', this.#at + ID, this.#at + ID + ID_BYTES)
    const codec = hasFlag(this.#page, this.#at, ZSTD) ? '.zst' : '.gz'
    const suffix = hasFlag(this.#page, this.#at, ENCRYPTED) ? '.age' : ''
    // Unlike a template, `join` returns a flat string, which needs less memory.
    return ['timelines/', this.timeline, '/logs/log.', this.first.zxid.toString(16), '.', id, codec, suffix].join('')
  }

  get size(): number {
    return this.#page.view.getUint32(this.#at + SIZE)
  }

  get sha256(): string {
    return this.#page.bytes.toString('hex', this.#at + SHA256, this.#at + SHA256 + SHA256_BYTES)
  }

  get rawBytes(): number {
    return this.#page.view.getUint32(this.#at + RAW_BYTES)
  }

  get largest(): number {
    return this.#page.view.getUint32(this.#at + LARGEST)
  }

  get compared(): true | undefined {
    return hasFlag(this.#page, this.#at, COMPARED) || undefined
  }

  get committed(): boolean {
    return hasFlag(this.#page, this.#at, COMMITTED)
  }

  get first(): PackedMark {
    const { view } = this.#page
    const at = this.#at
    return new PackedMark(view.getBigUint64(at + FIRST_ZXID), view.getFloat64(at + FIRST_MS), this.#page, at, 'first')
  }

  get last(): PackedMark {
    const { view } = this.#page
    const at = this.#at
    const zxid = BigInt.asUintN(64, view.getBigUint64(at + FIRST_ZXID) + BigInt(view.getUint32(at + LAST_ZXID_DELTA)))
    return new PackedMark(zxid, timeAt(view, at, LAST_MS_DELTA), this.#page, at, 'last')
  }

  get minMs(): number {
    return timeAt(this.#page.view, this.#at, MIN_MS_DELTA)
  }

  get maxMs(): number {
    return timeAt(this.#page.view, this.#at, MAX_MS_DELTA)
  }

  toJSON(): object {
    const { timeline, key, size, sha256, rawBytes, compared, largest, minMs, maxMs, committed } = this
    const [first, last] = [this.first, this.last].map(({ zxid, timeMs, tree, hash }) => ({ zxid, timeMs, tree, hash }))
    return { timeline, key, size, sha256, rawBytes, compared, largest, first, last, minMs, maxMs, committed }
  }
}

/** A packed entry has a valid key, because its row stores only the variable parts. */
export const isPacked = (entry: object): boolean => entry instanceof PackedLog

const hasFlag = ({ view }: Page, at: number, flag: number): boolean => (view.getUint8(at + FLAGS) & flag) !== 0
const timeAt = (view: DataView, at: number, field: number): number =>
  view.getFloat64(at + FIRST_MS) + view.getInt32(at + field)

/** The text between the values of a stored entry. */
const TEXT = {
  quote: literalOf('"'),
  dot: literalOf('.'),
  timeline: literalOf('{"timeline":'),
  key: literalOf(',"key":"timelines/'),
  name: literalOf('/logs/log.'),
  gz: literalOf('.gz'),
  zst: literalOf('.zst'),
  age: literalOf('.age'),
  size: literalOf('","size":'),
  sha256: literalOf(',"sha256":"'),
  rawBytes: literalOf('","rawBytes":'),
  compared: literalOf(',"compared":true'),
  largest: literalOf(',"largest":'),
  first: literalOf(',"first":{"zxid":"0x'),
  last: literalOf('},"last":{"zxid":"0x'),
  timeMs: literalOf('","timeMs":'),
  tree: literalOf(',"tree":"'),
  hash: literalOf(',"hash":"'),
  minMs: literalOf('},"minMs":'),
  maxMs: literalOf(',"maxMs":'),
  committed: literalOf(',"committed":true}'),
  uncommitted: literalOf(',"committed":false}'),
}
const MAX_UINT16 = 0xffff
const MAX_UINT32 = 0xffff_ffff
/** The epoch and the counter of the zxid that was read last. */
const zxidHalves = new Uint32Array(2)

/** Reads one JSON entry into the row at `at`. The row is valid only if `cursor.matches` still holds afterwards. */
export function parseEntryIntoRow(cursor: JsonCursor, { bytes, view }: Page, at: number): void {
  let flags = 0
  const timeline = cursor.expect(TEXT.timeline).integer(MAX_UINT16)
  view.setUint16(at + TIMELINE, timeline)
  // The key repeats the timeline and the first zxid. A row stores each only once, so both copies must agree.
  cursor.require(cursor.expect(TEXT.key).integer() === timeline)
  cursor.expect(TEXT.name).hexNumber(zxidHalves)
  const epoch = zxidHalves[0]!
  const counter = zxidHalves[1]!
  cursor.expect(TEXT.dot).hexBytes(bytes, at + ID, ID_BYTES)
  if (cursor.skip(TEXT.zst)) flags |= ZSTD
  else cursor.expect(TEXT.gz)
  if (cursor.skip(TEXT.age)) flags |= ENCRYPTED
  view.setUint32(at + SIZE, cursor.expect(TEXT.size).integer(MAX_UINT32))
  cursor.expect(TEXT.sha256).hexBytes(bytes, at + SHA256, SHA256_BYTES)
  view.setUint32(at + RAW_BYTES, cursor.expect(TEXT.rawBytes).integer(MAX_UINT32))
  if (cursor.skip(TEXT.compared)) flags |= COMPARED
  view.setUint32(at + LARGEST, cursor.expect(TEXT.largest).integer(MAX_UINT32))

  cursor.expect(TEXT.first).hexNumber(zxidHalves)
  cursor.require(zxidHalves[0] === epoch && zxidHalves[1] === counter)
  view.setUint32(at + FIRST_ZXID, epoch)
  view.setUint32(at + FIRST_ZXID + 4, counter)
  const firstMs = cursor.expect(TEXT.timeMs).integer()
  view.setFloat64(at + FIRST_MS, firstMs)
  if (readTag(cursor, TEXT.tree, bytes, at + FIRST_TREE)) flags |= HAS_FIRST_TREE
  if (readTag(cursor, TEXT.hash, bytes, at + FIRST_HASH)) flags |= HAS_FIRST_HASH

  cursor.expect(TEXT.last).hexNumber(zxidHalves)
  cursor.require(zxidHalves[0] === epoch && zxidHalves[1]! >= counter)
  view.setUint32(at + LAST_ZXID_DELTA, zxidHalves[1]! - counter)
  view.setInt32(at + LAST_MS_DELTA, readTimeDelta(cursor.expect(TEXT.timeMs), firstMs))
  if (readTag(cursor, TEXT.tree, bytes, at + LAST_TREE)) flags |= HAS_LAST_TREE
  if (readTag(cursor, TEXT.hash, bytes, at + LAST_HASH)) flags |= HAS_LAST_HASH

  view.setInt32(at + MIN_MS_DELTA, readTimeDelta(cursor.expect(TEXT.minMs), firstMs))
  view.setInt32(at + MAX_MS_DELTA, readTimeDelta(cursor.expect(TEXT.maxMs), firstMs))
  if (!cursor.skip(TEXT.uncommitted)) {
    cursor.expect(TEXT.committed)
    flags |= COMMITTED
  }
  view.setUint8(at + FLAGS, flags)
}

/** Reads an optional short hash. An absent one is stored as zeros, so that equal entries have equal rows. */
function readTag(cursor: JsonCursor, name: Literal, bytes: Buffer, at: number): boolean {
  if (!cursor.skip(name)) {
    for (let i = 0; i < TAG_BYTES; i++) bytes[at + i] = 0
    return false
  }
  cursor.hexBytes(bytes, at, TAG_BYTES)
  cursor.expect(TEXT.quote)
  return true
}

/** Reads a time and returns its difference from `firstMs`, which must fit in 32 bits. */
function readTimeDelta(cursor: JsonCursor, firstMs: number): number {
  const differenceMs = cursor.integer() - firstMs
  const int32 = differenceMs | 0
  cursor.require(int32 === differenceMs)
  return int32
}
