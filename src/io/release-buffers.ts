/* Frees the buffers of a compression stream without waiting for the garbage collector. */

/**
 * Returns a function that frees a chunk's buffer if the chunk is the last one in it. Compression allocates little
 * besides its output, so the garbage collector would let 32 MiB of buffers accumulate. Transferring a buffer to a
 * closed port frees it immediately.
 */
export function createBufferReleaser(): (piece: Uint8Array) => void {
  const { port1: closedPort } = new MessageChannel()
  closedPort.close()
  return ({ buffer, byteOffset, length }) => {
    // zlib keeps writing into a buffer until it is full.
    const isLast = length > 0 && byteOffset + length === buffer.byteLength
    if (!isLast || !(buffer instanceof ArrayBuffer)) return
    try {
      closedPort.postMessage(null, [buffer])
    } catch (error) {
      // Small chunks share Node's buffer pool, which cannot be transferred.
      if ((error as Error).name !== 'DataCloneError') throw error
    }
  }
}

/** Frees each chunk when the next one is requested. */
export async function* releaseAfterUse(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const release = createBufferReleaser()
  for await (const piece of pieces) {
    yield piece
    release(piece)
  }
}
