import { statSync } from 'node:fs'
import { readFullyAt } from './pieces.ts'
import { withQuietFile } from './quiet-open.ts'

const CHUNK_BYTES = 1 << 20

/** Compares two files in constant memory. Read errors propagate. */
export function sameBytes(one: string, other: string): boolean {
  if (statSync(one).size !== statSync(other).size) return false
  const pieces = [Buffer.alloc(CHUNK_BYTES), Buffer.alloc(CHUNK_BYTES)] as const
  return withQuietFile(one, (left) =>
    withQuietFile(other, (right) => {
      for (let at = 0; ; at += CHUNK_BYTES) {
        const counts = [readFullyAt(left, pieces[0], at), readFullyAt(right, pieces[1], at)] as const
        if (counts[0] !== counts[1]) return false
        if (pieces[0].compare(pieces[1], 0, counts[1], 0, counts[0]) !== 0) return false
        if (counts[0] < CHUNK_BYTES) return true
      }
    }),
  )
}
