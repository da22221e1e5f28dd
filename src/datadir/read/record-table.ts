/* Accessors for the `table` of a RecordBatch. They run for every record, and are small enough for V8 to inline. */

/** A row has the index of its record, and then the length of its payload. */
export const WORDS_PER_RECORD = 2

/** The index in the batch's `bytes` at which the record begins. */
export function recordIndex(table: Uint32Array, row: number): number {
  return table[WORDS_PER_RECORD * row]!
}

export function payloadLength(table: Uint32Array, row: number): number {
  return table[WORDS_PER_RECORD * row + 1]!
}

export function copyRow(table: Uint32Array, fromRow: number, toRow: number): void {
  table[WORDS_PER_RECORD * toRow] = recordIndex(table, fromRow)
  table[WORDS_PER_RECORD * toRow + 1] = payloadLength(table, fromRow)
}
