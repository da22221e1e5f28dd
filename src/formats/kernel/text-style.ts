/* Passes colours and decoded values to a kernel; see assembly/text-style.ts. */

import { INT_BYTES } from '../jute/sizes.ts'
import { instantiate, type WasmMemory } from './webassembly.ts'

export interface TextStyle {
  readonly hasColors: boolean
  /** A decoded value, as JSON unless the format is text; null if there is none. The arguments expire with the call. */
  readonly decodedText?: ((path: Uint8Array, value: Uint8Array) => string | null) | undefined
}

export const PLAIN_TEXT: TextStyle = { hasColors: false }

export interface StyledExports {
  readonly memory: WasmMemory
  setTextStyle(colors: boolean, decoded: boolean): void
}

/** Instantiates a module that writes text. Throws `environment.webassembly`. */
export function instantiateStyled<Exports extends StyledExports>(base64: string) {
  let style = PLAIN_TEXT
  let buffer = Buffer.alloc(0)
  let bytes = new Uint8Array()

  const fieldAt = (at: number): Uint8Array => bytes.subarray(at + INT_BYTES, at + INT_BYTES + buffer.readInt32BE(at))
  const storeDecoded = (path: number, value: number, to: number, room: number): number => {
    // WebAssembly passes addresses as signed integers.
    const text = style.decodedText!(fieldAt(path >>> 0), fieldAt(value >>> 0))
    if (text === null) return 0
    // A UTF-16 code unit needs at most three bytes in UTF-8.
    return text.length * 3 > room ? -1 : buffer.write(text, to >>> 0)
  }
  const kernel = instantiate<Exports>(base64, { style: { storeDecoded } })

  /** Must precede each call that writes text, because the memory may have grown. */
  const setStyle = (newStyle: TextStyle): void => {
    style = newStyle
    kernel.setTextStyle(style.hasColors, style.decodedText !== undefined)
    // The views are detached, and so empty, once the memory has grown.
    if (bytes.length > 0) return
    bytes = new Uint8Array(kernel.memory.buffer)
    buffer = Buffer.from(kernel.memory.buffer)
  }
  return { kernel, setStyle }
}
