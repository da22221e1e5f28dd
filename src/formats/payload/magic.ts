/** Whether `bytes` has `magic` at this position. It runs several times for every decoded value. */
export function hasMagic(bytes: Uint8Array, magic: Uint8Array, at = 0): boolean {
  for (let i = 0; i < magic.length; i++) if (bytes[at + i] !== magic[i]) return false
  return true
}
