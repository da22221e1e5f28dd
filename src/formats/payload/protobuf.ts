/* Protocol Buffers through protobufjs, which is loaded when the first message is decoded. */
import type * as Protobuf from 'protobufjs'
import { attempt } from '../../support/errors.ts'
import { requireLibrary } from '../../support/require-library.ts'
import { exactInteger } from './integer.ts'
import { printableText } from './text.ts'
import type { MessageFields } from './types.ts'

/** Decodes the named message. Returns null if the bytes are malformed or lack a required field. */
export type MessageDecoder<Messages> = <Name extends keyof Messages & string>(
  name: Name,
  bytes: Uint8Array,
) => Messages[Name] | null

let library: typeof Protobuf | undefined

function protobuf(): typeof Protobuf {
  library ??= requireLibrary<typeof Protobuf>('protobufjs')
  return library
}

/**
 * Returns a decoder for the messages of a proto2 schema, which is parsed on first use. In the results, absent fields
 * are undefined, enums are their names, and 64-bit integers are decimal strings.
 */
export function messageDecoder<Messages>(schema: string): MessageDecoder<Messages> {
  let root: Protobuf.Root | undefined
  return (name, bytes) => {
    root ??= protobuf().parse(`syntax = "proto2"; ${schema}`).root
    const type = root.lookupType(name)
    const message = attempt(() => type.toObject(type.decode(bytes), { enums: String, longs: String }))
    return (message ?? null) as Messages[typeof name] | null
  }
}

const WIRE = { varint: 0, fixed64: 1, bytes: 2, fixed32: 5 } as const
const MAX_DEPTH = 8
const MAX_FIELDS = 1000

/**
 * Decodes a message without a schema, keyed by field number. A repeated field becomes an array. The wire format does
 * not distinguish strings, bytes and nested messages, so they are told apart by their content. Returns null for
 * malformed bytes.
 */
export function numberedFields(bytes: Uint8Array, depth = 0): MessageFields | null {
  const reader = protobuf().Reader.create(bytes)
  const fields = new Map<number, unknown[]>()
  try {
    for (let count = 0; reader.pos < reader.len; count++) {
      const tag = reader.uint32()
      const fieldNumber = tag >>> 3
      const wireType = tag & 7
      const value = fieldValue(reader, wireType, depth)
      if (fieldNumber === 0 || value === undefined || count === MAX_FIELDS) return null
      fields.getOrInsertComputed(fieldNumber, () => []).push(value)
    }
  } catch {
    return null
  }
  return Object.fromEntries([...fields].map(([number, values]) => [number, values.length === 1 ? values[0] : values]))
}

function fieldValue(reader: Protobuf.Reader, wireType: number, depth: number): unknown {
  switch (wireType) {
    case WIRE.varint:
      return exactInteger(BigInt(reader.int64().toString()))
    case WIRE.fixed64:
      return exactInteger(BigInt(reader.sfixed64().toString()))
    case WIRE.fixed32:
      return reader.sfixed32()
    case WIRE.bytes: {
      const bytes = reader.bytes()
      const text = printableText(bytes)
      // A nested message usually starts with the tag of its first field, which is a tab or a line feed in text.
      if (text !== null && !/^[\0-\x1f]/.test(text)) return text
      const nested = depth < MAX_DEPTH ? numberedFields(bytes, depth + 1) : null
      return nested ?? text ?? `0x${Buffer.from(bytes).toString('hex')}`
    }
    default:
      return undefined
  }
}
