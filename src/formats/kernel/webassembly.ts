import { leavingHeadroom } from '../../support/address-space.ts'
import { attemptUnless, ZkopsError } from '../../support/errors.ts'

/** The part of the API that is used. TypeScript declares WebAssembly only in its DOM library. */
interface WebAssemblyApi {
  readonly Module: new (bytes: Uint8Array) => object
  readonly Instance: new (module: object, imports: object) => { readonly exports: unknown }
}

/** A WebAssembly.Memory. */
export interface WasmMemory {
  readonly buffer: ArrayBuffer
}

const ADDRESS_SPACE_BYTES = 2 ** 32
const CANNOT_READ = 'cannot process logs and snapshots'

/** Modules are compiled once per process, because reading many small files creates an instance for each. */
const compiledModules = new Map<string, object>()

function api(): WebAssemblyApi {
  const { WebAssembly } = globalThis as { WebAssembly?: WebAssemblyApi }
  if (WebAssembly !== undefined) return WebAssembly
  throw new ZkopsError('environment.webassembly', `${CANNOT_READ}: WebAssembly is disabled in this Node.js`, {
    hint: 'Remove --jitless from the options of Node.js and from NODE_OPTIONS.',
  })
}

/** Throws `environment.webassembly` if WebAssembly or its SIMD instructions are missing. */
export function compile(base64: string): object {
  const { Module } = api()
  try {
    return compiledModules.getOrInsertComputed(base64, () => new Module(Buffer.from(base64, 'base64')))
  } catch (error) {
    throw new ZkopsError('environment.webassembly', `${CANNOT_READ}: WebAssembly SIMD is unavailable`, {
      hint: 'Use a processor with SSE4.1 or NEON. In a virtual machine, select a CPU model that has them.',
      cause: error,
    })
  }
}

/** The exports of a new instance. Throws `environment.webassembly`. */
export function instantiate<Exports>(base64: string, imports: Readonly<Record<string, object>> = {}): Exports {
  const module = compile(base64)
  const { Instance } = api()
  const instance = leavingHeadroom(() => attemptUnless(RangeError, () => new Instance(module, imports)))
  if (instance === undefined) throw noKernelMemory()
  return instance.exports as Exports
}

export function noKernelMemory(): ZkopsError {
  return new ZkopsError('environment.webassembly', `${CANNOT_READ}: WebAssembly cannot reserve its memory`, {
    hint: 'Raise the limit on memory or address space (ulimit -v).',
  })
}

/** A module's growable memory, and a table in that memory. */
export interface GrowingMemory {
  bytes(): Uint8Array
  table(): Uint32Array
  reserve(size: number): boolean
}

export function growingMemory(
  module: { readonly memory: WasmMemory; reserve(bytes: number): number },
  { first, tableAt, words }: { readonly first: number; readonly tableAt: number; readonly words: number },
): GrowingMemory {
  const { memory } = module
  module.reserve(first)
  let bytes = new Uint8Array(memory.buffer)
  let table = new Uint32Array(memory.buffer, tableAt, words)
  return {
    bytes: () => bytes,
    table: () => table,
    reserve(size) {
      const isReserved = size < ADDRESS_SPACE_BYTES && module.reserve(size) !== 0
      if (bytes.length !== memory.buffer.byteLength) {
        bytes = new Uint8Array(memory.buffer)
        table = new Uint32Array(memory.buffer, tableAt, words)
      }
      return isReserved
    },
  }
}
