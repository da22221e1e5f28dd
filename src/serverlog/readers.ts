import type { Read } from '../io/pieces.ts'

export function readerOf(bytes: Uint8Array): Read {
  let at = 0
  return async (into: Uint8Array): Promise<number> => {
    const part = bytes.subarray(at, at + into.length)
    into.set(part)
    at += part.length
    return part.length
  }
}
