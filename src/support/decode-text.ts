import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js'

/** Decodes UTF-8, or what a byte order mark names, and drops the mark. Line endings are kept. */
export function decodeText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes)
}
