import { statSync } from 'node:fs'
import { readFullyAt } from './pieces.ts'
import { withQuietFile } from './quiet-open.ts'

const CHUNK_BYTES = 1 << 20

/** Compares two files in constant memory. Read errors propagate. */
export function sameBytes(file: string, otherFile: string): boolean {
  if (statSync(file).size !== statSync(otherFile).size) return false
  return withQuietFile(file, (left) => withQuietFile(otherFile, (right) => sameContent(left, right)))
}

function sameContent(leftFd: number, rightFd: number): boolean {
  const left = Buffer.alloc(CHUNK_BYTES)
  const right = Buffer.alloc(CHUNK_BYTES)
  for (let at = 0; ; at += CHUNK_BYTES) {
    const count = readFullyAt(leftFd, left, at)
    if (readFullyAt(rightFd, right, at) !== count) return false
    if (left.compare(right, 0, count, 0, count) !== 0) return false
    if (count < CHUNK_BYTES) return true
  }
}
