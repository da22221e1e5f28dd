/*
 * The kernel frames znodes: it finds where each one starts and ends. This file reads what the kernel leaves out, which
 * is the entries of the ACL table and the invalid znode at which it has stopped.
 */

import { FormatError } from '../errors.ts'
import { juteReader } from '../jute/reader.ts'
import { INT_BYTES } from '../jute/sizes.ts'
import { copyAcls, readAcls } from '../txnlog/txn/acl.ts'
import type { AclList } from '../txnlog/types.ts'
import type { SnapshotInput } from './input.ts'
import { NODE_STOP } from './kernel/kernel.ts'
import { AFTER_DATA_BYTES } from './node.ts'
import type { ReadProblem } from './scan.ts'

/** The length fields of a znode's path and data. */
const LENGTH_FIELDS_BYTES = 2 * INT_BYTES

/**
 * Reads one entry of the ACL table. Returns the problem if that fails. The size of an entry is not stored, so parsing
 * is retried with more input until the entry is complete or exceeds `maxLength`.
 */
export async function readAclEntry(
  input: SnapshotInput,
  maxLength: number,
): Promise<{ ref: bigint; list: AclList } | Pick<ReadProblem, 'kind' | 'value'>> {
  for (;;) {
    try {
      return bufferedAclEntry(input)
    } catch (error) {
      if (!(error instanceof FormatError)) throw error
      if (error.problem !== 'short') return { kind: 'length', value: input.intAt(error.offset) }
      const bufferedBytes = input.fill - input.at
      if (bufferedBytes > maxLength) return { kind: 'length', value: bufferedBytes }
    }
    if (!(await input.more())) return { kind: 'truncated' }
  }
}

/** Throws FormatError, and consumes nothing, if the entry is invalid or not fully buffered. */
function bufferedAclEntry(input: SnapshotInput): { ref: bigint; list: AclList } {
  const reader = juteReader(input.kernel.bytes(), input.at, input.fill)
  const ref = reader.long()
  const list = readAcls(reader)
  input.at = reader.at
  return { ref, list: list === null ? null : copyAcls(list) }
}

/**
 * Classifies a znode with a null path. A server fails on a null path only after it has read the rest of the znode. A
 * truncation or an invalid data length is therefore reported first.
 */
export async function nullPathProblem(input: SnapshotInput, limit: number): Promise<ReadProblem> {
  const problem = { section: 'nodes', offset: input.offset } as const
  if (!(await input.need(LENGTH_FIELDS_BYTES))) return { kind: 'truncated', ...problem }
  const length = input.intAt(input.at + INT_BYTES)
  // The length -1 is valid, and stands for null data.
  if (length < -1 || length > limit) return { kind: 'length', value: length, ...problem }
  const isComplete = await input.need(LENGTH_FIELDS_BYTES + Math.max(0, length) + AFTER_DATA_BYTES)
  return { kind: isComplete ? 'null-path' : 'truncated', ...problem }
}

/** The invalid length of the path or the data at which framing stopped. */
export function invalidLength(input: SnapshotInput, stop: number): number {
  const pathLength = input.intAt(input.at)
  return stop === NODE_STOP.badPathLength ? pathLength : input.intAt(input.at + INT_BYTES + pathLength)
}
