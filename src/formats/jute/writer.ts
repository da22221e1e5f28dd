/* Writes Jute like BinaryOutputArchive. reader.ts describes the layouts. */
import { BOOLEAN_BYTES, INT_BYTES, LONG_BYTES } from './sizes.ts'

/** Appends to a buffer that grows. */
export interface JuteWriter {
  boolean(value: boolean): void
  int(value: number): void
  long(value: bigint): void
  buffer(value: Uint8Array | null): void
  /** In UTF-8. */
  text(value: string): void
  /** Starts a vector; null for a null one. */
  count(value: number | null): void
  bytes(value: Uint8Array): void
  /** A view of the bytes written so far. It does not reflect later writes. */
  result(): Uint8Array
}

export function juteWriter(): JuteWriter {
  let output = new Uint8Array(256)
  let view = new DataView(output.buffer)
  let at = 0
  const reserve = (length: number): number => {
    if (at + length > output.length) {
      const larger = new Uint8Array(Math.max(output.length * 2, at + length))
      larger.set(output)
      output = larger
      view = new DataView(output.buffer)
    }
    const start = at
    at += length
    return start
  }
  const bytes = (value: Uint8Array): void => {
    const start = reserve(value.length)
    output.set(value, start)
  }
  const int = (value: number): void => {
    const start = reserve(INT_BYTES)
    view.setInt32(start, value)
  }
  return {
    int,
    bytes,
    boolean(value) {
      const start = reserve(BOOLEAN_BYTES)
      output[start] = value ? 1 : 0
    },
    long(value) {
      const start = reserve(LONG_BYTES)
      view.setBigInt64(start, value)
    },
    buffer(value) {
      int(value === null ? -1 : value.length)
      if (value !== null) bytes(value)
    },
    text(value) {
      // Most text is ASCII, which is copied without an intermediate buffer.
      const start = reserve(INT_BYTES + value.length)
      view.setInt32(start, value.length)
      const textAt = start + INT_BYTES
      let i = 0
      for (; i < value.length && value.charCodeAt(i) < 0x80; i++) output[textAt + i] = value.charCodeAt(i)
      if (i === value.length) return
      at = start
      const encoded = Buffer.from(value)
      int(encoded.length)
      bytes(encoded)
    },
    count: (value) => int(value ?? -1),
    result: () => output.subarray(0, at),
  }
}
