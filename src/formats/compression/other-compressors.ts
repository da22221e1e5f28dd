/** Unsupported compression programs, identified by the first four bytes of a file. */
const COMPRESSORS: readonly (readonly [program: string, signature: number, mask: number])[] = [
  ['xz', 0xfd377a58, 0xffffffff],
  ['zstd', 0x28b52ffd, 0xffffffff],
  ['bzip2', 0x425a6800, 0xffffff00],
  ['lz4', 0x04224d18, 0xffffffff],
  ['zip', 0x504b0304, 0xffffffff],
]

/** Returns a remedy if `magic` belongs to one of these programs. */
export function decompressHint(magic: number): string | undefined {
  for (const [program, signature, mask] of COMPRESSORS) {
    const unsignedMagic = (magic & mask) >>> 0
    if (unsignedMagic === signature) return `The file is compressed with ${program}: decompress it first.`
  }
  return undefined
}
