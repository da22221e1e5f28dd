/* Keeps the end of a process's output in bounded memory. */

import type { ChildProcess } from 'node:child_process'

const KEEP_BYTES = 64 << 10

/** Starts to keep the end of a process's output, and returns a function that reads it. */
export function recordOutput(child: ChildProcess): () => { stdout: Buffer; stderr: string; output: string } {
  const stdoutTail = tail(KEEP_BYTES)
  const stderrTail = tail(KEEP_BYTES)
  const interleavedTail = tail(KEEP_BYTES)
  child.stdout!.on('data', stdoutTail.add)
  child.stderr!.on('data', stderrTail.add)
  for (const stream of [child.stdout!, child.stderr!]) stream.on('data', interleavedTail.add)
  return () => ({
    stdout: stdoutTail.bytes(),
    stderr: stderrTail.bytes().toString(),
    output: interleavedTail.bytes().toString(),
  })
}

/** The last bytes of a stream. */
export function tail(maxBytes: number) {
  const chunks: Buffer[] = []
  let size = 0
  return {
    add(piece: Buffer): void {
      chunks.push(piece)
      size += piece.length
      while (size - chunks[0]!.length >= maxBytes) size -= chunks.shift()!.length
    },
    chunks,
    bytes: () => Buffer.concat(chunks).subarray(-maxBytes),
  }
}
