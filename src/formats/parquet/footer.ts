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
/** The header of a list with no element or one. */
const SHORT_LIST_HEADER_BYTES = 1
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
  const emptyFooter = serialize([], 0n)
  // The list header is the first byte that depends on the number of row groups.
  const oneGroupFooter = serialize([{ columns: [], total_byte_size: 0n, num_rows: 0n }], 0n)
  const headerAt = emptyFooter.findIndex((byte, i) => byte !== oneGroupFooter[i])
  const fieldsAfterList = emptyFooter.subarray(headerAt + SHORT_LIST_HEADER_BYTES)
  const serializedGroups: Uint8Array[] = []
  let totalRows = 0n
  return {
    add(group) {
      // The library serializes only whole footers, so the group is cut out of a footer that has no other.
      serializedGroups.push(serialize([group], 0n).slice(headerAt + SHORT_LIST_HEADER_BYTES, -fieldsAfterList.length))
      totalRows += group.num_rows
    },
    write(output) {
      const start = output.offset
      const fieldsBeforeList = serialize([], totalRows).subarray(0, -(SHORT_LIST_HEADER_BYTES + fieldsAfterList.length))
      output.appendBytes(fieldsBeforeList)
      output.appendUint8(STRUCT_LIST)
      output.appendVarInt(serializedGroups.length)
      for (const group of serializedGroups) output.appendBytes(group)
      output.appendBytes(fieldsAfterList)
      output.appendUint32(output.offset - start)
      output.appendBytes(MAGIC)
    },
  }
}
