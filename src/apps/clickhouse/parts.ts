/*
 * Finds the highest block and mutation numbers in part names. The formats are those of MergeTreePartInfo:
 *
 *     PARTITION_MIN_MAX_LEVEL[_MUTATION]
 *     YYYYMMDD_YYYYMMDD_MIN_MAX_LEVEL[_MUTATION]    in tables with the old syntax, where the partition is YYYYMM
 *
 * Parts are most of a large tree, so their names are parsed as bytes.
 */
import { hasPrefix, type TreeNode } from '../node.ts'

export interface PartitionUsage {
  /** The highest block number; -1 if there is none. */
  block: number
  /** The highest mutation version, which is a block number too; -1 if there is none. */
  mutation: number
}

export interface PartSummary {
  readonly partitions: ReadonlyMap<string, PartitionUsage>
  /** The first name that is not a valid part name. */
  readonly invalid: string | null
}

const UNDERSCORE = 0x5f
const MINUS = 0x2d
const ZERO = 0x30
const DATE_DIGITS = 8
const SECOND_DATE_AT = DATE_DIGITS + '_'.length
const MONTH_DIGITS = 6
/** The positions of the numbers in MIN_MAX_LEVEL[_MUTATION]. The old syntax has a second date before them. */
const MAX_BLOCK_FIELD = 1
const MUTATION_FIELD = 3
const REQUIRED_FIELDS = 3
const MAX_FIELDS = 5
const HASH_MULTIPLIER = 31
const HASH_MASK = 0xffffff

/** `isPartition` disambiguates the rare names that are valid in both forms. */
export function summarizeParts(directories: readonly TreeNode[], isPartition: (id: string) => boolean): PartSummary {
  const partitions = new Map<string, PartitionUsage>()
  // The numbers of the current part name. The array is reused for every part.
  const fields = new Array<number>(MAX_FIELDS).fill(0)
  let invalid: string | null = null
  // A lookup by hash avoids allocating a string for each part.
  const partitionByHash = new Map<number, { readonly id: string; readonly usage: PartitionUsage }>()
  const getOrCreateUsage = (name: Uint8Array, idLength: number): PartitionUsage => {
    let hash = 0
    for (let i = 0; i < idLength; i++) hash = (hash * HASH_MULTIPLIER + name[i]!) & HASH_MASK
    const partition = partitionByHash.get(hash)
    if (partition?.id.length === idLength && hasPrefix(name, partition.id)) return partition.usage
    const id = ascii(name, idLength)
    const usage = partitions.get(id) ?? { block: -1, mutation: -1 }
    partitions.set(id, usage)
    partitionByHash.set(hash, { id, usage })
    return usage
  }

  const recordPart = (name: Uint8Array): void => {
    const end = firstFieldEnd(name)
    const fieldCount = end > 0 ? parseFieldsInto(name, end + 1, fields) : 0
    const mayHaveOldSyntax = fieldCount > REQUIRED_FIELDS && startsWithDates(name)
    // With four numbers, the name could also be a mutated part of a partition that is named like a date.
    const hasOldSyntax = mayHaveOldSyntax && (fieldCount === MAX_FIELDS || !isPartition(ascii(name, end)))
    const minBlockField = hasOldSyntax ? 1 : 0
    const hasMutation = fieldCount - minBlockField === REQUIRED_FIELDS + 1
    if (fieldCount - minBlockField !== REQUIRED_FIELDS && !hasMutation) {
      invalid ??= Buffer.from(name).toString()
      return
    }
    const usage = getOrCreateUsage(name, hasOldSyntax ? MONTH_DIGITS : end)
    usage.block = Math.max(usage.block, fields[minBlockField + MAX_BLOCK_FIELD]!)
    if (hasMutation) usage.mutation = Math.max(usage.mutation, fields[minBlockField + MUTATION_FIELD]!)
  }
  for (const directory of directories) directory.eachChildName(recordPart)
  return { partitions, invalid }
}

function firstFieldEnd(name: Uint8Array): number {
  let end = 0
  while (end < name.length && name[end] !== UNDERSCORE) end++
  return end
}

/** Returns the number of fields, or 0 unless the rest of the name consists of underscore-separated integers. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: This loop reads each byte of every part name once, without allocating.
function parseFieldsInto(name: Uint8Array, from: number, fields: number[]): number {
  for (let at = from, fieldCount = 0; fieldCount < MAX_FIELDS; at++) {
    const isNegative = name[at] === MINUS
    if (isNegative) at++
    const start = at
    let value = 0
    for (; at < name.length && name[at] !== UNDERSCORE; at++) {
      const digit = name[at]! - ZERO
      if (digit < 0 || digit > 9) return 0
      value = value * 10 + digit
    }
    if (at === start || value > Number.MAX_SAFE_INTEGER) return 0
    fields[fieldCount++] = isNegative ? -value : value
    if (at === name.length) return fieldCount
  }
  return 0
}

/** Whether the name starts with two dates in the same month. */
function startsWithDates(name: Uint8Array): boolean {
  if (name[DATE_DIGITS] !== UNDERSCORE || name[SECOND_DATE_AT + DATE_DIGITS] !== UNDERSCORE) return false
  for (let i = 0; i < MONTH_DIGITS; i++) if (name[i] !== name[SECOND_DATE_AT + i]) return false
  return true
}

/** Partition ids are short ASCII strings, for which this is much faster than a decoder. */
export function ascii(bytes: Uint8Array, length: number): string {
  let text = ''
  for (let i = 0; i < length; i++) text += String.fromCharCode(bytes[i]!)
  return text
}
