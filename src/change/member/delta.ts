/* Describes a new file as the beginning and the end of an old one, so that only the bytes between them are sent. */
import { closeSync, openSync, statSync } from 'node:fs'
import { CHUNK_BYTES, readFullyAt } from '../../io/pieces.ts'

/** The new file is `head` bytes of the old one, `sent` bytes of its own, `tail` old bytes from `tailFrom`, and zeros. */
export interface Delta {
  readonly head: number
  readonly sent: number
  readonly tail: number
  readonly tailFrom: number
}

type Position = readonly [file: string, offset: number]

/** The length of a file without the zeros at its end, which a server preallocates in a log. */
export function dataLength(file: string): number {
  const { size } = statSync(file)
  return size - commonLength([file, size], ['/dev/zero', size], size, 'backward')
}

export function deltaOf(file: string, oldFile: string = '/dev/null'): Delta {
  const length = dataLength(file)
  const oldLength = dataLength(oldFile)
  const head = commonLength([file, 0], [oldFile, 0], Math.min(length, oldLength), 'forward')
  const tail = commonLength([file, length], [oldFile, oldLength], Math.min(length - head, oldLength), 'backward')
  return { head, sent: length - head - tail, tail, tailFrom: oldLength - tail }
}

/** Counts the equal bytes after two positions, or before them, up to `limit`. */
function commonLength(a: Position, b: Position, limit: number, direction: 'forward' | 'backward'): number {
  const sides = [a, b].map(([file, offset]) => ({ fd: openSync(file, 'r'), offset, buffer: Buffer.alloc(CHUNK_BYTES) }))
  try {
    for (let comparedBytes = 0; comparedBytes < limit; comparedBytes += CHUNK_BYTES) {
      const count = Math.min(CHUNK_BYTES, limit - comparedBytes)
      const distance = direction === 'forward' ? comparedBytes : -(comparedBytes + count)
      const [left, right] = sides.map(({ fd, offset, buffer }) => {
        // A signal shortens even a read of /dev/zero.
        const bytesRead = readFullyAt(fd, buffer.subarray(0, count), offset + distance)
        return buffer.subarray(0, bytesRead)
      })
      if (left!.equals(right!)) continue
      const differs = (byte: number, i: number): boolean => byte !== right![i]
      if (direction === 'forward') return comparedBytes + left!.findIndex(differs)
      const equalBytesAtEnd = count - 1 - left!.findLastIndex(differs)
      return comparedBytes + equalBytesAtEnd
    }
    return limit
  } finally {
    for (const { fd } of sides) closeSync(fd)
  }
}
