/*
 * payload => version:00010001 (01 length:int item:byte[length])* 02     Curator: ItemSerializer
 */
import { hasMagic } from './magic.ts'

const VERSION = Uint8Array.of(0x00, 0x01, 0x00, 0x01)
const ITEM = 1
const END = 2
/** The marker and the length. */
const ITEM_HEAD_BYTES = 5

/** The items in one znode of a Curator queue. Returns null if the value is not a complete frame. */
export function decodeQueueItems(data: Uint8Array): readonly Uint8Array[] | null {
  if (!hasMagic(data, VERSION)) return null
  const view = new DataView(data.buffer, data.byteOffset, data.byteLength)
  const items: Uint8Array[] = []
  let at = VERSION.length
  while (data[at] === ITEM && at + ITEM_HEAD_BYTES <= data.length) {
    const end = at + ITEM_HEAD_BYTES + view.getUint32(at + 1)
    items.push(data.subarray(at + ITEM_HEAD_BYTES, end))
    at = end
  }
  return data[at] === END ? items : null
}
