import { attempt, attemptUnless } from '../../support/errors.ts'

/** The part of the API that is used. TypeScript declares WebAssembly only in its DOM library. */
interface WebAssemblyApi {
  readonly Module: new (bytes: Uint8Array) => object
  readonly Instance: new (module: object, imports: object) => { readonly exports: unknown }
}

/** A WebAssembly.Memory. */
export interface WasmMemory {
  readonly buffer: ArrayBuffer
}

/** Modules are compiled once per process, because reading many small files creates an instance for each. */
const compiledModules = new Map<string, object>()

const api = (): WebAssemblyApi | undefined => (globalThis as { WebAssembly?: WebAssemblyApi }).WebAssembly

/** Returns undefined if WebAssembly or its SIMD instructions are missing (`node --jitless`). */
export function compile(base64: string): object | undefined {
  const wasm = api()
  if (wasm === undefined) return undefined
  const compileModule = () => new wasm.Module(Buffer.from(base64, 'base64'))
  return attempt(() => compiledModules.getOrInsertComputed(base64, compileModule))
}

/** The exports of a new instance; undefined where the module does not compile, or its memory cannot be reserved. */
export function instantiate<Exports>(
  base64: string,
  imports: Readonly<Record<string, object>> = {},
): Exports | undefined {
  const module = compile(base64)
  if (module === undefined) return undefined
  const { Instance } = api()!
  return attemptUnless(RangeError, () => new Instance(module, imports).exports as Exports)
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
      const isReserved = module.reserve(size) !== 0
      if (bytes.length !== memory.buffer.byteLength) {
        bytes = new Uint8Array(memory.buffer)
        table = new Uint32Array(memory.buffer, tableAt, words)
      }
      return isReserved
    },
  }
}
