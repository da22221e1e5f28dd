/* The tally in WebAssembly (../../kernel/assembly/tally.ts). It uses the kernel's memory after the read buffer. */
import { ZkopsError } from '../../../support/errors.ts'
import { FIRST_FREE, type Kernel, TABLE_AT, VECTOR_GAP } from '../../kernel/kernel.ts'
import { WASM_BASE64 } from '../../kernel/wasm-tally.ts'
import { instantiate, noKernelMemory } from '../../kernel/webassembly.ts'
import { maxBufferBytes } from '../scan.ts'
import { COUNTER_ENTRY, COUNTERS, type KeyCounts, type Tally, type TallyOptions, type TypeCount } from './tally.ts'

interface Exports {
  open(at: number, depth: number): number
  openCounter(counter: number, maxKeys: number, arenaBytes: number): number
  tally(table: number, count: number): number
  typesAt(): number
  dataByteCount(): number
  nextEntry(counter: number, slot: number, minCount: number): number
  readonly usedSlot: { readonly value: number }
  keyCount(counter: number): number
  missedAtMost(counter: number): number
}

/** These must match assembly/tally.ts and assembly/counter.ts. */
const FIRST_TYPE = -11
const UNKNOWN_TYPE_INDEX = 33
const TYPE_ENTRY = { count: 0, bytes: 8, ops: 16 } as const
const TYPE_ENTRY_BYTES = 24
const UNBOUNDED = [0, 0] as const
/** A larger buffer does not fit into the kernel's memory. */
const MAX_BUFFER_BYTES = 2 ** 31

/** Creates a tally for the records that `kernel` frames. `limit` is the maximum payload size in bytes. */
export function createTally(kernel: Kernel, limit: number, { bounds, depth }: TallyOptions): Tally {
  const memory = kernel.memory!
  const at = FIRST_FREE + Math.min(maxBufferBytes(limit), MAX_BUFFER_BYTES) + VECTOR_GAP
  const module = instantiate<Exports>(WASM_BASE64, { env: { memory } })
  const opened =
    module.open(at, depth) !== 0 &&
    COUNTERS.every((name, counter) => module.openCounter(counter, ...(bounds?.[name] ?? UNBOUNDED)) !== 0)
  // Opening may have grown the memory. Reserving nothing refreshes the kernel's views of it.
  kernel.reserve(0)
  if (!opened) throw noKernelMemory()
  return {
    add({ count }) {
      const isOutOfMemory = module.tally(TABLE_AT, count) === 0
      // The tally may have grown the memory, so the views must be refreshed.
      kernel.reserve(0)
      if (isOutOfMemory) {
        throw new ZkopsError('input.too-large', 'too many distinct paths to fit in memory', {
          hint: 'Omit --exact to limit memory use.',
        })
      }
    },
    result() {
      const view = new DataView(memory.buffer)
      const counts = (name: (typeof COUNTERS)[number]) => keyCounts(module, view, COUNTERS.indexOf(name))
      return {
        types: typeCounts(view, module.typesAt() >>> 0),
        dataBytes: module.dataByteCount(),
        paths: counts('paths'),
        prefixes: counts('prefixes'),
        sessions: counts('sessions'),
        errors: counts('errors'),
        failedOps: counts('failedOps'),
      }
    },
  }
}

function typeCounts(view: DataView, at: number): TypeCount[] {
  return Array.from({ length: UNKNOWN_TYPE_INDEX + 1 }, (_, i) => ({
    type: i === UNKNOWN_TYPE_INDEX ? null : i + FIRST_TYPE,
    count: readCount(view, at + i * TYPE_ENTRY_BYTES + TYPE_ENTRY.count),
    bytes: readCount(view, at + i * TYPE_ENTRY_BYTES + TYPE_ENTRY.bytes),
    ops: readCount(view, at + i * TYPE_ENTRY_BYTES + TYPE_ENTRY.ops),
  })).filter(({ count, ops }) => count > 0 || ops > 0)
}

function keyCounts(module: Exports, view: DataView, counter: number): KeyCounts {
  return {
    keys: module.keyCount(counter),
    missed: module.missedAtMost(counter),
    each(visit) {
      let minCount = 0
      let entry = module.nextEntry(counter, 0, minCount) >>> 0
      while (entry !== 0) {
        minCount = visit(
          readCount(view, entry + COUNTER_ENTRY.count),
          readCount(view, entry + COUNTER_ENTRY.bytes),
          entry,
        )
        entry = module.nextEntry(counter, module.usedSlot.value + 1, minCount) >>> 0
      }
    },
    keyAt: (entry) =>
      new Uint8Array(view.buffer, entry + COUNTER_ENTRY.key, view.getUint32(entry + COUNTER_ENTRY.keyLength, true)),
    missedAt: (entry) => readCount(view, entry + COUNTER_ENTRY.missed),
  }
}

/** Little-endian, as in WebAssembly; counts stay below 2^53. */
function readCount(view: DataView, at: number): number {
  return view.getUint32(at, true) + view.getUint32(at + 4, true) * 2 ** 32
}
