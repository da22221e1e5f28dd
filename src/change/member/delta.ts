/* Describes a new file as the beginning and the end of an old one, so that only the bytes between them are sent. */
import { closeSync, openSync, readSync, statSync } from 'node:fs'

/** The new file is `head` bytes of the old one, `sent` bytes of its own, `tail` old bytes from `tailFrom`, and zeros. */
export interface Delta {
  readonly head: number
  readonly sent: number
  readonly tail: number
  readonly tailFrom: number
}

type Position = readonly [file: string, offset: number]

const CHUNK_BYTES = 256 << 10

/** The length of a file without the zeros at its end, which a server preallocates in a log. */
export function dataLength(file: string): number {
  const { size } = statSync(file)
  return size - commonLength([file, size], ['/dev/zero', size], size, -1)
}

export function deltaOf(file: string, old: string = '/dev/null'): Delta {
  const length = dataLength(file)
  const oldLength = dataLength(old)
  const head = commonLength([file, 0], [old, 0], Math.min(length, oldLength), 1)
  const tail = commonLength([file, length], [old, oldLength], Math.min(length - head, oldLength), -1)
  return { head, sent: length - head - tail, tail, tailFrom: oldLength - tail }
}

/** Counts the equal bytes after two positions, or before them, up to `limit`. */
function commonLength(a: Position, b: Position, limit: number, direction: 1 | -1): number {
  const sides = [a, b].map(([file, offset]) => ({ fd: openSync(file, 'r'), offset, buffer: Buffer.alloc(CHUNK_BYTES) }))
  try {
    for (let done = 0; done < limit; done += CHUNK_BYTES) {
      const count = Math.min(CHUNK_BYTES, limit - done)
      const [left, right] = sides.map(({ fd, offset, buffer }) =>
        buffer.subarray(0, readSync(fd, buffer, 0, count, direction > 0 ? offset + done : offset - done - count)),
      )
      if (left!.equals(right!)) continue
      const differs = (byte: number, i: number): boolean => byte !== right![i]
      return done + (direction > 0 ? left!.findIndex(differs) : count - 1 - left!.findLastIndex(differs))
    }
    return limit
  } finally {
    for (const { fd } of sides) closeSync(fd)
  }
}
