/*
 * The footer of a Parquet file. The library keeps the metadata of all row groups as objects until the end, which takes
 * about 30 times their serialized size. Here each row group is serialized at once, and the results are joined.
 *
 *   footer => version schema num_rows list_header row_group* rest length:int32 "PAR1"         Thrift compact protocol
 */
import { ByteWriter, type SchemaElement, type Writer } from 'hyparquet-writer'
import { writeMetadata } from 'hyparquet-writer/src/metadata.js'
import type { GroupMetadata } from './types.ts'

export interface Footer {
  add(group: GroupMetadata): void
  write(output: Writer): void
}

const LENGTH_BYTES = 4
/** The header of a list of structs whose size follows as a varint. */
const STRUCT_LIST = 0xfc
/** The magic number at the start and the end of a file. */
export const MAGIC = Buffer.from('PAR1')

export function parquetFooter(schema: SchemaElement[], createdBy: string): Footer {
  const serialize = (groups: GroupMetadata[], rows: bigint): Uint8Array => {
    const output = new ByteWriter()
    const metadata = { version: 2, schema, num_rows: rows, row_groups: groups, created_by: createdBy }
    writeMetadata(output, { ...metadata, metadata_length: 0 })
    return output.getBytes().subarray(0, -LENGTH_BYTES)
  }
  const empty = serialize([], 0n)
  // The list header is the first byte that depends on the number of row groups.
  const single = serialize([{ columns: [], total_byte_size: 0n, num_rows: 0n }], 0n)
  const headerAt = empty.findIndex((byte, i) => byte !== single[i])
  const rest = empty.subarray(headerAt + 1)
  const groups: Uint8Array[] = []
  let rows = 0n
  return {
    add(group) {
      groups.push(serialize([group], 0n).slice(headerAt + 1, -rest.length))
      rows += group.num_rows
    },
    write(output) {
      const start = output.offset
      output.appendBytes(serialize([], rows).subarray(0, -rest.length - 1))
      output.appendUint8(STRUCT_LIST)
      output.appendVarInt(groups.length)
      for (const group of groups) output.appendBytes(group)
      output.appendBytes(rest)
      output.appendUint32(output.offset - start)
      output.appendBytes(MAGIC)
    },
  }
}
