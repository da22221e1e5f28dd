import { attempt } from './errors.ts'
import { readStart, statOf } from './file-status.ts'

export type ArchiveFormat = 'tar' | 'tar.gz' | 'zip'

const HEAD_BYTES = 4096
const GZIP_MAGIC = '1f8b'
/** A zip file starts with its first entry or, if it is empty, with the end of its directory. */
const ZIP_MAGICS = ['504b0304', '504b0506']
const TAR_CHECKSUM_OFFSET = 148
const TAR_MAGIC_OFFSET = 257

/** Detects an archive by its content. */
export function archiveFormat(file: string): ArchiveFormat | undefined {
  const head = readHead(file)
  if (head === undefined) return undefined
  if (ZIP_MAGICS.includes(head.toString('hex', 0, 4))) return 'zip'
  if (head.toString('hex', 0, 2) !== GZIP_MAGIC) return isTar(head) ? 'tar' : undefined
  // Loading zlib is slow, and most commands never get here.
  const { gunzipSync, constants } = process.getBuiltinModule('node:zlib')
  return attempt(() => isTar(gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH }))) ? 'tar.gz' : undefined
}

/** Reads the first bytes of a file. Undefined for an unreadable file, and for a pipe, which can be read only once. */
export function readHead(file: string): Buffer | undefined {
  return statOf(file)?.isFile() ? attempt(() => readStart(file, HEAD_BYTES)) : undefined
}

function isTar(head: Buffer): boolean {
  const field = (offset: number): string => head.toString('latin1', offset, offset + 5)
  return field(TAR_MAGIC_OFFSET) === 'ustar' && /^[ 0-7]+$/.test(field(TAR_CHECKSUM_OFFSET))
}
