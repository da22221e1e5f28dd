/*
 * Packs log entries into 104 bytes each. Three archivers publish 50,000 entries a day, and a parsed JSON entry takes
 * 600 bytes. The fields are getters, so a packed entry must not be copied with the spread syntax.
 */
import type { LogEntry, Mark } from './format.ts'

/** The offsets in a row. The last zxid and the other times are stored as differences from the first transaction. */
const FIRST_ZXID = 0
const FIRST_MS = 8
const LAST_ZXID = 16
const LAST_MS = 20
const MIN_MS = 24
const MAX_MS = 28
const TIMELINE = 32
const FLAGS = 34
const SIZE = 36
const RAW_BYTES = 40
const LARGEST = 44
const FIRST_TREE = 48
const LAST_TREE = 52
const FIRST_HASH = 56
const LAST_HASH = 60
const ID = 64
const SHA256 = 72
const ROW_BYTES = 104
const PAGE_BYTES = 2048 * ROW_BYTES
const RECENT_ROWS = 8192

const COMMITTED = 1
const COMPARED = 2
const ENCRYPTED = 4
const HAS_FIRST_TREE = 8
const HAS_LAST_TREE = 16
const HAS_HASHES = 32

const KEY = /^timelines\/(\d+)\/logs\/log\.([0-9a-f]{1,16})\.([0-9a-f]{16})\.gz(\.age)?$/
const NO_TREE = '00000000'
const DIGITS = new Int8Array(128).map((_, code) => '0123456789abcdef'.indexOf(String.fromCharCode(code)))

interface Page {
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

  constructor(zxid: bigint, timeMs: number, page: Page, row: number, isLast: boolean) {
    this.zxid = zxid
    this.timeMs = timeMs
    this.#page = page
    this.#row = row
    this.#isLast = isLast
  }

  get tree(): string | undefined {
    return this.#isLast ? this.#tag(HAS_LAST_TREE, LAST_TREE) : this.#tag(HAS_FIRST_TREE, FIRST_TREE)
  }

  get hash(): string | undefined {
    return this.#tag(HAS_HASHES, this.#isLast ? LAST_HASH : FIRST_HASH)
  }

  #tag(flag: number, field: number): string | undefined {
    const at = this.#row + field
    return hasFlag(this.#page, this.#row, flag) ? this.#page.bytes.toString('hex', at, at + 4) : undefined
  }
}

class PackedLog implements Record<keyof LogEntry, unknown> {
  readonly #page: Page
  readonly #at: number

  constructor(page: Page, at: number) {
    this.#page = page
    this.#at = at
  }

  static equal(a: PackedLog, b: PackedLog): boolean {
    for (let i = ROW_BYTES - 4; i >= 0; i -= 4) {
      if (a.#page.view.getInt32(a.#at + i) !== b.#page.view.getInt32(b.#at + i)) return false
    }
    return true
  }

  get timeline(): number {
    return this.#page.view.getUint16(this.#at + TIMELINE)
  }

  get key(): string {
    const id = this.#page.bytes.toString('hex', this.#at + ID, this.#at + SHA256)
    const suffix = hasFlag(this.#page, this.#at, ENCRYPTED) ? '.age' : ''
    // Unlike a template, `join` returns a flat string, which needs less memory.
    return ['timelines/', this.timeline, '/logs/log.', this.first.zxid.toString(16), '.', id, '.gz', suffix].join('')
  }

  get size(): number {
    return this.#page.view.getUint32(this.#at + SIZE)
  }

  get sha256(): string {
    return this.#page.bytes.toString('hex', this.#at + SHA256, this.#at + ROW_BYTES)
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
    return new PackedMark(view.getBigUint64(at + FIRST_ZXID), view.getFloat64(at + FIRST_MS), this.#page, at, false)
  }

  get last(): PackedMark {
    const { view } = this.#page
    const at = this.#at
    const zxid = BigInt.asUintN(64, view.getBigUint64(at + FIRST_ZXID) + BigInt(view.getUint32(at + LAST_ZXID)))
    return new PackedMark(zxid, timeAt(view, at, LAST_MS), this.#page, at, true)
  }

  get minMs(): number {
    return timeAt(this.#page.view, this.#at, MIN_MS)
  }

  get maxMs(): number {
    return timeAt(this.#page.view, this.#at, MAX_MS)
  }

  toJSON(): object {
    const { timeline, key, size, sha256, rawBytes, compared, largest, minMs, maxMs, committed } = this
    const [first, last] = [this.first, this.last].map(({ zxid, timeMs, tree, hash }) => ({ zxid, timeMs, tree, hash }))
    return { timeline, key, size, sha256, rawBytes, compared, largest, first, last, minMs, maxMs, committed }
  }
}

const hasFlag = ({ view }: Page, at: number, flag: number): boolean => (view.getUint8(at + FLAGS) & flag) !== 0
const timeAt = (view: DataView, at: number, field: number): number =>
  view.getFloat64(at + FIRST_MS) + view.getInt32(at + field)

export class LogPacker {
  #page: Page | undefined
  #at = PAGE_BYTES
  /** Recent rows by their random id. The indexes that several archivers write at about the same time share entries. */
  readonly #recent: (PackedLog | undefined)[] = new Array(RECENT_ROWS)

  /** Returns a packed entry with the same values. An entry that does not fit in a row is returned unchanged. */
  pack(entry: LogEntry): LogEntry {
    if (this.#page === undefined || this.#at === PAGE_BYTES) {
      const bytes = Buffer.alloc(PAGE_BYTES)
      this.#page = { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, PAGE_BYTES) }
      this.#at = 0
    }
    if (!writeRow(this.#page, this.#at, entry)) return entry
    const log = new PackedLog(this.#page, this.#at)
    const slot = this.#page.view.getUint32(this.#at + ID) % RECENT_ROWS
    const other = this.#recent[slot]
    if (other !== undefined && PackedLog.equal(other, log)) return other as LogEntry
    this.#at += ROW_BYTES
    return (this.#recent[slot] = log) as LogEntry
  }
}

const isUint32 = (value: number): boolean => value >>> 0 === value

/** Returns false unless the text is exactly `length` bytes in lower-case hexadecimal digits. */
function writeHex(bytes: Buffer, at: number, text: unknown, length: number): boolean {
  if (typeof text !== 'string' || text.length !== 2 * length) return false
  for (let i = 0; i < length; i++) {
    const byte = ((DIGITS[text.charCodeAt(2 * i)] ?? -1) << 4) | (DIGITS[text.charCodeAt(2 * i + 1)] ?? -1)
    if (byte < 0) return false
    bytes[at + i] = byte
  }
  return true
}

function writeRow({ bytes, view }: Page, at: number, entry: LogEntry): boolean {
  const { timeline, first, last, size, rawBytes, largest, minMs, maxMs, committed, compared } = entry
  const name = KEY.exec(entry.key)
  if (name === null || typeof first?.zxid !== 'bigint' || typeof last?.zxid !== 'bigint') return false
  const isNear = (timeMs: number): boolean => first.timeMs + ((timeMs - first.timeMs) | 0) === timeMs
  const fits =
    (timeline & 0xffff) === timeline &&
    name[1] === String(timeline) &&
    name[2] === first.zxid.toString(16) &&
    first.zxid >> 32n === last.zxid >> 32n &&
    first.zxid <= last.zxid &&
    isUint32(size) &&
    isUint32(rawBytes) &&
    isUint32(largest) &&
    isNear(first.timeMs) &&
    isNear(last.timeMs) &&
    isNear(minMs) &&
    isNear(maxMs) &&
    writeHex(bytes, at + FIRST_TREE, first.tree ?? NO_TREE, 4) &&
    writeHex(bytes, at + LAST_TREE, last.tree ?? NO_TREE, 4) &&
    (first.hash === undefined) === (last.hash === undefined) &&
    writeHex(bytes, at + FIRST_HASH, first.hash ?? NO_TREE, 4) &&
    writeHex(bytes, at + LAST_HASH, last.hash ?? NO_TREE, 4) &&
    writeHex(bytes, at + ID, name[3], 8) &&
    writeHex(bytes, at + SHA256, entry.sha256, 32)
  if (!fits) return false
  view.setBigUint64(at + FIRST_ZXID, first.zxid)
  view.setFloat64(at + FIRST_MS, first.timeMs)
  view.setUint32(at + LAST_ZXID, Number(last.zxid - first.zxid))
  view.setInt32(at + LAST_MS, last.timeMs - first.timeMs)
  view.setInt32(at + MIN_MS, minMs - first.timeMs)
  view.setInt32(at + MAX_MS, maxMs - first.timeMs)
  view.setUint16(at + TIMELINE, timeline)
  view.setUint32(at + SIZE, size)
  view.setUint32(at + RAW_BYTES, rawBytes)
  view.setUint32(at + LARGEST, largest)
  const trees = (first.tree === undefined ? 0 : HAS_FIRST_TREE) | (last.tree === undefined ? 0 : HAS_LAST_TREE)
  const tags = trees | (first.hash === undefined ? 0 : HAS_HASHES)
  view.setUint8(at + FLAGS, tags | (committed ? COMMITTED : 0) | (compared ? COMPARED : 0) | (name[4] ? ENCRYPTED : 0))
  return true
}
