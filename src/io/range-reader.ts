import { ZkopsError } from '../support/errors.ts'
import { type ByteSource, openSource } from './byte-source.ts'
import { disposable } from './disposable.ts'
import { CHUNK_BYTES } from './pieces.ts'

/** Reads ascending ranges of a file. Offsets refer to the decompressed data. */
export interface RangeReader {
  /** Throws if the file ends before `to`, or if `from` is before the current position. */
  copy(from: number, to: number, write: (bytes: Uint8Array) => Promise<void>): Promise<void>
  close(): Promise<void>
}

/** Throws `input.missing`, `input.unreadable`. */
export async function openRanges(file: string, signal: AbortSignal): Promise<RangeReader & AsyncDisposable> {
  return disposable(rangesOf(file, await openSource(file, signal)))
}

/** Reads ranges from an open source that is positioned at byte `start`. */
export function rangesOf(file: string, source: Pick<ByteSource, 'read' | 'close'>, start = 0): RangeReader {
  const buffer = new Uint8Array(CHUNK_BYTES)
  let position = start
  let bufferedBytes = buffer.subarray(0, 0)
  /** Returns at most `count` bytes, refilling the buffer if it is empty. */
  const takeUpTo = async (count: number): Promise<Uint8Array> => {
    if (bufferedBytes.length === 0) bufferedBytes = buffer.subarray(0, await source.read(buffer))
    const piece = bufferedBytes.subarray(0, count)
    bufferedBytes = bufferedBytes.subarray(piece.length)
    position += piece.length
    return piece
  }
  return {
    async copy(from, to, write) {
      if (from < position) throw new Error(`cannot read ${file} at byte ${from}: already at byte ${position}`)
      while (position < to) {
        const isBeforeRange = position < from
        const piece = await takeUpTo(isBeforeRange ? from - position : to - position)
        if (piece.length === 0) {
          const details = { file, offset: position, hint: 'Run the command again, or run it on a copy of the file.' }
          throw new ZkopsError('input.changed', `${file} ends at byte ${position}, before byte ${to}`, details)
        }
        if (!isBeforeRange) await write(piece)
      }
    },
    close: () => source.close(),
  }
}
