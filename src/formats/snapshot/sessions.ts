/*
 * sessions => count:int (id:long timeout:int)*                      SerializeUtils.serializeSnapshot; all releases
 *
 * Only global sessions are stored, in no particular order. A negative count is treated as zero.
 */
import { LONG_BYTES } from '../jute/sizes.ts'

export const SESSION_BYTES = 12

/** A view of the stored sessions of a snapshot. */
export interface SessionTable {
  readonly count: number
  /** Signed, as stored. */
  id(i: number): bigint
  timeoutMs(i: number): number
  /** Takes the two words of a session id. */
  has(high: number, low: number): boolean
}

/** `bytes` holds SESSION_BYTES per session. */
export function sessionTable(bytes: Uint8Array): SessionTable {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const count = bytes.length / SESSION_BYTES
  let ids: IdSet | undefined
  return {
    count,
    id: (i) => view.getBigInt64(i * SESSION_BYTES),
    timeoutMs: (i) => view.getInt32(i * SESSION_BYTES + LONG_BYTES),
    has(high, low) {
      ids ??= new IdSet(view, count)
      return ids.has(high | 0, low | 0)
    },
  }
}

/** An open-addressing hash set of the session ids. Words are signed. */
class IdSet {
  private readonly view: DataView
  /** The end offset of a session in `view`, or 0 for a free slot. */
  private readonly slots: Int32Array
  private readonly shift: number

  constructor(view: DataView, count: number) {
    this.view = view
    // The table has a power of two of slots, more than twice the count. `shift` reduces a 32-bit hash to a slot.
    this.shift = Math.clz32(count) - 1
    this.slots = new Int32Array(2 ** (32 - this.shift))
    for (let at = 0; at < view.byteLength; at += SESSION_BYTES) {
      this.slots[this.slotOf(view.getInt32(at), view.getInt32(at + 4))] = at + SESSION_BYTES
    }
  }

  has(high: number, low: number): boolean {
    return this.slots[this.slotOf(high, low)] !== 0
  }

  /** Finds the id's slot, or the free slot for it. Fibonacci hashing spreads the consecutive ids of a server. */
  private slotOf(high: number, low: number): number {
    const { view, slots } = this
    // The factors are the usual odd mixing constants. The low word of a stored id is 4 bytes after the high word.
    let slot = Math.imul(Math.imul(high, 0x85ebca6b) + low, 0x9e3779b1) >>> this.shift
    for (; slots[slot] !== 0; slot = (slot + 1) & (slots.length - 1)) {
      const at = slots[slot]! - SESSION_BYTES
      if (view.getInt32(at + 4) === low && view.getInt32(at) === high) break
    }
    return slot
  }
}

export interface Session {
  readonly id: bigint
  readonly timeoutMs: number
}

export function* iterateSessions(sessions: SessionTable): Generator<Session> {
  for (let i = 0; i < sessions.count; i++) yield { id: sessions.id(i), timeoutMs: sessions.timeoutMs(i) }
}
