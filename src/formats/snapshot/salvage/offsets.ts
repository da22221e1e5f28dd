/* Access to the start of a snapshot by file offset. None of these functions advances the input. */

import { INT_BYTES } from '../../jute/sizes.ts'
import type { PeekedBytes, SnapshotInput } from '../input.ts'

/** The maximum size of the sections before the znodes. */
export const MAX_FRONT_BYTES = 64 << 20

export async function intAt(input: SnapshotInput, offset: number): Promise<number | undefined> {
  const field = await peekAt(input, offset, INT_BYTES)
  return field?.view.getInt32(field.at)
}

export function peekAt(input: SnapshotInput, offset: number, count: number): Promise<PeekedBytes | undefined> {
  return input.peek(offset - input.offset, count)
}

export function bufferUpTo(input: SnapshotInput, offset: number): Promise<boolean> {
  const bytes = offset - input.offset
  return bytes > MAX_FRONT_BYTES ? Promise.resolve(false) : input.need(bytes)
}

export function memoryIndex(input: SnapshotInput, offset: number): number {
  return offset - input.offset + input.at
}
