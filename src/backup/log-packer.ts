/*
 * Decodes manifests whose log entries are kept as packed rows of a fixed size (packed-logs.ts). The packer allocates
 * the pages that hold the rows, and lets equal entries share one row.
 */

import { decodeDocument, type LogEntry, type Manifest } from './format.ts'
import { JsonCursor, literalOf } from './json-cursor.ts'
import { ID, PackedLog, type Page, parseEntryIntoRow, ROW_BYTES } from './packed-logs.ts'

const PAGE_BYTES = 2048 * ROW_BYTES
const RECENT_ROWS = 8192
const COMMA = literalOf(',')
const END_OF_LIST = literalOf(']')
const LOGS_FIELD = '],"logs":['

export class LogPacker {
  #page: Page | undefined
  #at = PAGE_BYTES
  /** Recent rows by their random id. The indexes that several archivers write at about the same time share entries. */
  readonly #recentLogs: (PackedLog | undefined)[] = new Array(RECENT_ROWS)

  /**
   * Like `decodeDocument`, but packs the logs straight from their bytes, which is several times faster than parsing
   * them. If a log has another layout than zkops writes, or does not fit in a row, the manifest is parsed as usual.
   */
  decode<T extends Manifest>(bytes: Buffer, file: string): T {
    const fieldAt = bytes.indexOf(LOGS_FIELD)
    if (fieldAt === -1) return decodeDocument<T>(bytes, file)
    const start = fieldAt + LOGS_FIELD.length
    const cursor = new JsonCursor(bytes, start)
    const logs: LogEntry[] = []
    do {
      const log = this.#pack(cursor)
      if (log === undefined) return decodeDocument<T>(bytes, file)
      logs.push(log)
    } while (cursor.skip(COMMA))
    if (!cursor.skip(END_OF_LIST)) return decodeDocument<T>(bytes, file)
    // The rest of the document is parsed as usual, without the byte range of the logs.
    return { ...decodeDocument<T>(bytes, file, { start, end: cursor.at - 1 }), logs }
  }

  /** Packs the entry at the cursor. Returns undefined if it has another layout or does not fit in a row. */
  #pack(cursor: JsonCursor): LogEntry | undefined {
    if (this.#page === undefined || this.#at === PAGE_BYTES) {
      const bytes = Buffer.alloc(PAGE_BYTES)
      this.#page = { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, PAGE_BYTES) }
      this.#at = 0
    }
    parseEntryIntoRow(cursor, this.#page, this.#at)
    if (!cursor.matches) return undefined

    const log = new PackedLog(this.#page, this.#at)
    const slot = this.#page.view.getUint32(this.#at + ID) % RECENT_ROWS
    const recentLog = this.#recentLogs[slot]
    // A duplicate shares the earlier row. The offset does not advance, so the next entry overwrites the new row.
    if (recentLog !== undefined && PackedLog.equal(recentLog, log)) return recentLog as LogEntry
    this.#at += ROW_BYTES
    this.#recentLogs[slot] = log
    return log as LogEntry
  }
}
