/* The size limits of a tree. The sizes follow kernel/assembly/layout.ts, and docs/limits.md documents the result. */
import { ZkopsError } from '../support/errors.ts'

/** The address space of WebAssembly. */
export const MAX_TREE_BYTES = 2 ** 32

const ROW_BYTES = 108
const SLOT_BYTES = 8
const ROW_ALIGNMENT = 8
/** The hash table doubles when this share of its slots is in use. */
const MAX_LOAD_FACTOR = 0.75

/** The memory used by a znode whose name (the last path component) is `nameBytes` long. */
export function rowBytes(nameBytes: number): number {
  return Math.ceil((ROW_BYTES + nameBytes) / ROW_ALIGNMENT) * ROW_ALIGNMENT
}

/** The size of the hash table for `znodes` entries. Its number of slots is a power of two. */
export function tableBytes(znodes: number): number {
  const minSlots = Math.max(1, znodes / MAX_LOAD_FACTOR)
  return SLOT_BYTES * 2 ** Math.ceil(Math.log2(minSlots))
}

export function treeTooLarge({ cause, file }: { readonly cause?: unknown; readonly file?: string } = {}): ZkopsError {
  const subject = file === undefined ? 'the tree' : `the tree of ${file}`
  return new ZkopsError(
    'input.too-large',
    `${subject} does not fit in memory: the limit is 4 GiB, which holds 25 to 31 million znodes with names of usual length`,
    {
      cause,
      file,
      hint: 'Pass a snapshot file to the command snapshot verify, dump, du, lint, diff, convert, ls, stat or cat, which do not load the whole tree. "zkops help limits" has the details.',
    },
  )
}
