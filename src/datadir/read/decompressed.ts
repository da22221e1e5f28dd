import type { ReadBytes } from '../../formats/kernel/kernel.ts'
import type { ByteSource } from '../../io/byte-source.ts'
import { isCode, type ZkopsError } from '../../support/errors.ts'
import type { Progress } from '../../support/progress.ts'

export interface DecompressedSource {
  readonly read: ReadBytes
  /** The error that stopped decompression; null if there was none or the source is not compressed. */
  broken(): ZkopsError | null
  /** Updates the progress display after a seek to this offset. */
  movedTo(offset: number): void
}

/** Wraps a source so that a decompression error acts as the end of the input. */
export function decompressedBytes(source: Pick<ByteSource, 'read'>, progress: Progress): DecompressedSource {
  let bytesRead = 0
  let broken: ZkopsError | null = null
  return {
    async read(into) {
      if (broken !== null) return 0
      try {
        const count = await source.read(into)
        bytesRead += count
        progress.update(bytesRead)
        return count
      } catch (error) {
        if (!isCode(error, 'input.compression')) throw error
        broken = error
        return 0
      }
    },
    broken: () => broken,
    movedTo(offset) {
      bytesRead = offset
    },
  }
}

/** Starts the progress display for a file. The decompressed size of a compressed file is not known in advance. */
export function startReading(
  progress: Progress,
  file: string,
  { compression, sizeBytes }: Pick<ByteSource, 'compression' | 'sizeBytes'>,
): void {
  progress.start(file, compression === 'none' ? sizeBytes : undefined, 'bytes')
}
