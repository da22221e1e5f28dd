/* The first bytes of a gzip member (RFC 1952). */

export const GZIP_MAGIC = [0x1f, 0x8b] as const
/** The only compression method of gzip and zlib. */
export const DEFLATE_METHOD = 8

export function hasGzipMagic(bytes: Uint8Array): boolean {
  return bytes[0] === GZIP_MAGIC[0] && bytes[1] === GZIP_MAGIC[1]
}
