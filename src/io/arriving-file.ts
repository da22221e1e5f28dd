/*
 * A temporary file that the readers of this process can open before its content is complete.
 *
 * A restore replays its files while they arrive. Its tree is discarded unless every object is then verified.
 */
import { closeSync, openSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { arrivingSource } from './arriving-source.ts'
import { deferredFiles } from './deferred-files.ts'

export interface ArrivingFile {
  /** Writes the uncompressed content. Throws system errors, and those of `chunks`. */
  fill(chunks: AsyncIterable<Uint8Array>, onWritten: (bytes: number) => void): Promise<void>
  /** Makes the readers of an incomplete file throw the error. */
  fail(error: unknown): void
  /** Readers treat the file as an ordinary one from now on. */
  unregister(): void
}

/** Creates the empty file. Unless its final size is passed, readers wait for all of it. Throws system errors. */
export function createArrivingFile(path: string, signal: AbortSignal, sizeBytes?: number): ArrivingFile {
  closeSync(openSync(path, 'wx', 0o600))
  let writtenBytes = 0
  const { promise: complete, resolve: succeed, reject: fail } = Promise.withResolvers<void>()
  // The file may have no reader.
  complete.catch(() => {})
  deferredFiles.set(path, {
    allocatedBytes: sizeBytes ?? 0,
    isReadable: true,
    isPurged: () => false,
    withContent: (_extent, openFile) => complete.then(openFile),
    arriving() {
      if (sizeBytes === undefined) return undefined
      const opened = complete.then(() => open(path))
      return arrivingSource(sizeBytes, opened, (offset) => (offset <= writtenBytes ? path : undefined), signal)
    },
  })
  return {
    async fill(chunks, onWritten) {
      const handle = await open(path, 'r+')
      try {
        for await (const chunk of chunks) {
          for (let at = 0; at < chunk.length;) at += (await handle.write(chunk, at)).bytesWritten
          writtenBytes += chunk.length
          onWritten(chunk.length)
        }
      } finally {
        await handle.close()
      }
      succeed()
    },
    fail,
    unregister: () => void deferredFiles.delete(path),
  }
}
