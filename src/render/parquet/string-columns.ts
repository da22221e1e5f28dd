/* Columns of strings that tend to repeat, alone or in lists. They are dictionary-encoded. */
import type { SchemaElement } from 'hyparquet-writer'
import type { Chunk, Page } from '../../formats/parquet/types.ts'
import { type Column, element, GROUP_ROWS, type GroupSize, STRING } from './columns.ts'

/** The approximate heap size of an index, and of a dictionary entry without its text. */
const INDEX_BYTES = 32
const ENTRY_BYTES = 128
const CHAR_BYTES = 2
const GROWTH_FACTOR = 2

class Dictionary {
  private readonly entries = new Map<string, number>()
  private indexes = new Int32Array(GROUP_ROWS)
  count = 0
  /** Consecutive rows often have the same value, which saves the lookup. */
  private last: string | undefined
  private lastIndex = 0

  /** Appends a value and returns its approximate memory cost in bytes. */
  add(value: string): number {
    let bytes = INDEX_BYTES
    if (value !== this.last) {
      let index = this.entries.get(value)
      if (index === undefined) {
        index = this.entries.size
        this.entries.set(value, index)
        bytes += ENTRY_BYTES + CHAR_BYTES * value.length
      }
      this.last = value
      this.lastIndex = index
    }
    if (this.count === this.indexes.length) {
      this.indexes = copyInto(this.indexes, new Int32Array(GROWTH_FACTOR * this.count))
    }
    this.indexes[this.count++] = this.lastIndex
    return bytes
  }

  distinct(): string[] {
    return [...this.entries.keys()]
  }

  chunk(levels: Omit<Page, 'values'>): Chunk {
    return { dictionary: this.distinct(), pages: [{ ...levels, values: this.indexes.subarray(0, this.count) }] }
  }

  clear(): void {
    this.entries.clear()
    this.count = 0
    this.last = undefined
  }
}

/** A string with few distinct values. */
export class LabelColumn implements Column {
  private readonly present = new Uint8Array(GROUP_ROWS)
  private readonly values = new Dictionary()

  set(row: number, value: string | null): void {
    if (value === null) return
    this.present[row] = 1
    this.values.add(value)
  }

  schema(name: string): SchemaElement[] {
    return [element(name, STRING)]
  }

  chunks(rows: number): Chunk[] {
    const sortedValues = this.values
      .distinct()
      .map((value) => Buffer.from(value))
      .sort(Buffer.compare)
    const range = sortedValues.length === 0 ? {} : { min_value: sortedValues[0]!, max_value: sortedValues.at(-1)! }
    const chunk = this.values.chunk({ definitionLevels: this.present.subarray(0, rows) })
    return [{ ...chunk, statistics: { null_count: BigInt(rows - this.values.count), ...range } }]
  }

  clear(): void {
    this.present.fill(0)
    this.values.clear()
  }
}

/** A flattened list, in which each item is one string or the consecutive fields of one struct. */
export type FlatList = readonly (string | null)[]

/** The definition level of an empty list. A null list has level 0. */
const EMPTY_LIST = 1
/** The definition levels of a string in a list, and in a struct in a list. That of a null string is one lower. */
const DEFINED_ITEM = 3
const DEFINED_FIELD = 4

/** A list of strings, or of structs with the given string fields. */
export class ListColumn implements Column {
  private readonly leaves: readonly { readonly values: Dictionary; definitionLevels: Uint8Array }[]
  private repetitionLevels: Uint8Array = new Uint8Array(2 * GROUP_ROWS)
  /** The level entries beyond one per row: each list item after the first adds one. */
  private extraLevels = 0
  private readonly size: GroupSize
  private readonly fields: readonly string[] | undefined

  constructor(size: GroupSize, fields?: readonly string[]) {
    this.size = size
    this.fields = fields
    this.leaves = Array.from({ length: fields?.length ?? 1 }, () => ({
      values: new Dictionary(),
      definitionLevels: new Uint8Array(this.repetitionLevels.length),
    }))
  }

  set(row: number, list: FlatList | null): void {
    if (list === null) return
    const { leaves } = this
    const firstEntry = row + this.extraLevels
    const itemCount = list.length / leaves.length
    if (itemCount > 1) this.repeat(firstEntry, itemCount)
    const definedLevel = this.fields ? DEFINED_FIELD : DEFINED_ITEM
    for (let field = 0; field < leaves.length; field++) {
      const { values, definitionLevels } = leaves[field]!
      // The first item, if there is one, overwrites this level.
      definitionLevels[firstEntry] = EMPTY_LIST
      for (let i = field, entry = firstEntry; i < list.length; i += leaves.length, entry++) {
        const value = list[i] as string | null
        definitionLevels[entry] = value === null ? definedLevel - 1 : definedLevel
        this.size.bytes += value === null ? INDEX_BYTES : values.add(value)
      }
    }
  }

  /** Makes space for the further items of a list, and marks them as belonging to the same row. */
  private repeat(firstEntry: number, itemCount: number): void {
    this.extraLevels += itemCount - 1
    const neededEntries = GROUP_ROWS + this.extraLevels
    if (neededEntries > this.repetitionLevels.length) {
      this.repetitionLevels = copyInto(this.repetitionLevels, new Uint8Array(GROWTH_FACTOR * neededEntries))
      for (const leaf of this.leaves) {
        leaf.definitionLevels = copyInto(leaf.definitionLevels, new Uint8Array(GROWTH_FACTOR * neededEntries))
      }
    }
    for (let i = 1; i < itemCount; i++) this.repetitionLevels[firstEntry + i] = 1
  }

  schema(name: string): SchemaElement[] {
    const { fields } = this
    return [
      element(name, { num_children: 1, converted_type: 'LIST', logical_type: { type: 'LIST' } }),
      { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
      ...(fields
        ? [element('element', { num_children: fields.length }), ...fields.map((field) => element(field, STRING))]
        : [element('element', STRING)]),
    ]
  }

  chunks(rows: number): Chunk[] {
    const repetitionLevels = this.repetitionLevels.subarray(0, rows + this.extraLevels)
    return this.leaves.map((leaf) => {
      const definitionLevels = leaf.definitionLevels.subarray(0, repetitionLevels.length)
      return leaf.values.chunk({ definitionLevels, repetitionLevels })
    })
  }

  clear(): void {
    this.extraLevels = 0
    this.repetitionLevels.fill(0)
    for (const { values, definitionLevels } of this.leaves) {
      values.clear()
      definitionLevels.fill(0)
    }
  }
}

function copyInto<T extends Uint8Array | Int32Array>(array: T, larger: T): T {
  larger.set(array)
  return larger
}
