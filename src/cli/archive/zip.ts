import { text } from 'node:stream/consumers'
import { crc32 } from 'node:zlib'
import { type Entry, openPromise } from 'yauzl'
import type { ExtractionTarget } from './target.ts'

const FILE_TYPE_MASK = 0o170000
const SYMBOLIC_LINK = 0o120000
const MAX_LINK_BYTES = 4096

export async function extractZip(file: string, target: ExtractionTarget, signal: AbortSignal): Promise<void> {
  const zip = await openPromise(file, { autoClose: false })
  try {
    target.checkEntries(zip.entryCount)
    for await (const entry of zip.eachEntry()) {
      const { fileName } = entry
      if (entry.isEncrypted()) throw new Error(`${fileName} is encrypted`)
      if (fileName.endsWith('/')) target.addDirectory(fileName)
      else if (isLink(entry)) target.addLink(fileName, await text(await zip.openReadStreamPromise(entry)))
      else await addFile(entry, await zip.openReadStreamPromise(entry), target, signal)
    }
  } finally {
    zip.close()
  }
}

/** yauzl checks the size of an entry but not its checksum. */
async function addFile(
  entry: Entry,
  chunks: AsyncIterable<Buffer>,
  target: ExtractionTarget,
  signal: AbortSignal,
): Promise<void> {
  const writer = target.addFile(entry.fileName, entry.uncompressedSize, entry.getLastModDate())
  let checksum = 0
  try {
    for await (const chunk of chunks) {
      signal.throwIfAborted()
      checksum = crc32(chunk, checksum)
      writer.write(chunk)
    }
  } finally {
    writer.close()
  }
  if (checksum !== entry.crc32) throw new Error(`the checksum of ${entry.fileName} does not match`)
}

function isLink({ externalFileAttributes, uncompressedSize }: Entry): boolean {
  // The upper half of the attributes is the Unix file mode.
  const mode = externalFileAttributes >>> 16
  return (mode & FILE_TYPE_MASK) === SYMBOLIC_LINK && uncompressedSize <= MAX_LINK_BYTES
}
