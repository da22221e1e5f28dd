/* Reads runs of intact znodes from a damaged snapshot, in chunks that end at a znode boundary. */

import type { SnapshotFile } from '../../../datadir/data-files.ts'
import { openSalvage } from '../../../datadir/salvage-source.ts'
import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { AFTER_DATA_BYTES } from '../../../formats/snapshot/node.ts'
import { rangesOf } from '../../../io/range-reader.ts'

export interface Range {
  readonly from: number
  readonly to: number
}

const STEP_BYTES = 1 << 20

export interface RunReader extends AsyncDisposable {
  /** Yields views of the znodes in a range. Ranges must be requested in ascending order. */
  nodes(range: Range): AsyncGenerator<Uint8Array>
}

/** Throws `input.*` for file errors. */
export async function openRuns({ file, namedForm }: SnapshotFile, signal: AbortSignal): Promise<RunReader> {
  const source = await openSalvage(file, namedForm, signal)
  const reader = rangesOf(file, source)
  let position = 0
  let previousTail: Uint8Array = new Uint8Array()
  // The buffer holds one step and the incomplete znode before it.
  // It is reused, because the garbage collector is slow to free allocations of this size.
  let buffer = new Uint8Array(2 * STEP_BYTES)
  let usedBytes = 0
  const append = async (bytes: Uint8Array): Promise<void> => {
    if (usedBytes + bytes.length > buffer.length) {
      const largerBuffer = new Uint8Array(2 * (usedBytes + bytes.length))
      largerBuffer.set(buffer.subarray(0, usedBytes))
      buffer = largerBuffer
    }
    buffer.set(bytes, usedBytes)
    usedBytes += bytes.length
  }
  return {
    async *nodes({ from, to }) {
      // Two znodes may overlap where bytes were removed from the file.
      const overlapBytes = Math.max(0, position - from)
      usedBytes = 0
      await append(previousTail.subarray(previousTail.length - overlapBytes))
      for (let at = from + overlapBytes; at < to;) {
        const until = Math.min(to, at + STEP_BYTES)
        await reader.copy(at, until, append)
        at = until
        position = at
        previousTail = buffer.slice(Math.max(0, usedBytes - AFTER_DATA_BYTES), usedBytes)
        const completeBytes = completeNodeBytes(buffer.subarray(0, usedBytes))
        if (completeBytes > 0) yield buffer.subarray(0, completeBytes)
        buffer.copyWithin(0, completeBytes, usedBytes)
        usedBytes -= completeBytes
      }
      if (usedBytes > 0) throw new Error(`${file} changed while it was being read`)
    },
    [Symbol.asyncDispose]: () => source.close(),
  }
}

/** The size in bytes of the leading complete znodes. */
function completeNodeBytes(bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  let at = 0
  for (let end = endOfNode(view, at); end !== undefined; end = endOfNode(view, at)) at = end
  return at
}

/** Returns undefined if the znode is incomplete. */
export function endOfNode(view: DataView, at: number): number | undefined {
  if (at + INT_BYTES > view.byteLength) return undefined
  const dataAt = at + INT_BYTES + view.getUint32(at)
  if (dataAt + INT_BYTES > view.byteLength) return undefined
  const end = dataAt + INT_BYTES + Math.max(0, view.getInt32(dataAt)) + AFTER_DATA_BYTES
  return end > view.byteLength ? undefined : end
}
