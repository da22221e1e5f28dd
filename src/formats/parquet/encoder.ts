/* Encodes row groups as a stream of bytes. Import this module on first use: it loads the library. */
import { ByteWriter, type SchemaElement, type Writer } from 'hyparquet-writer'
import { writeDataPageV2 } from 'hyparquet-writer/src/datapage.js'
import { writeDictionaryPage } from 'hyparquet-writer/src/dictionary.js'
import { snappyCompressor } from 'hysnappy'
import type { ChunkMetadata, GroupMetadata, Page, RowGroup } from './types.ts'

type PageOptions = Parameters<typeof writeDataPageV2>[0]

type Compress = (bytes: Uint8Array) => Uint8Array

const DICTIONARY_PAGE_STATS = { page_type: 'DICTIONARY_PAGE', encoding: 'PLAIN', count: 1 } as const

/**
 * Writes a column chunk through the library's page writer. The library's row-level interface takes each cell as a
 * JavaScript value, which is several times slower. The page writer is not part of its documented interface, so
 * package.json pins the version.
 */
function writeChunk(writer: Writer, chunk: RowGroup['chunks'][number], compress: Compress): ChunkMetadata {
  const { schemaPath, pages, statistics } = chunk
  // If no value repeats, the dictionary equals the list of values, so indexes would only waste space. The strings are
  // then written as plain values, without a dictionary page.
  const hasOnlyDistinctStrings = chunk.dictionary?.length === pages[0]!.values.length
  const plainStrings = hasOnlyDistinctStrings ? chunk.dictionary : undefined
  const dictionary = hasOnlyDistinctStrings ? undefined : chunk.dictionary

  const names = schemaPath.slice(1).map(({ name }) => name)
  const element = schemaPath.at(-1)!
  const column: PageOptions['column'] = {
    columnName: names.join('.'),
    element,
    schemaPath,
    codec: 'SNAPPY',
    compressors: { SNAPPY: compress },
    stats: false,
    pageSize: 0,
    columnIndex: false,
    offsetIndex: false,
  }
  const encoding = dictionary ? 'RLE_DICTIONARY' : 'PLAIN'
  const start = writer.offset
  let uncompressedBytes = dictionary ? writeDictionaryPage(writer, column, dictionary) : 0
  const dataStart = writer.offset
  for (const page of pages) uncompressedBytes += writePage({ writer, column, encoding }, page, plainStrings)

  const dataPageStats = { page_type: 'DATA_PAGE_V2', encoding, count: pages.length } as const
  const metadata: NonNullable<ChunkMetadata['meta_data']> = {
    type: element.type!,
    encodings: dictionary ? ['PLAIN', encoding] : [encoding],
    path_in_schema: names,
    codec: column.codec,
    num_values: BigInt(pages.reduce((sum, page) => sum + page.definitionLevels.length, 0)),
    total_compressed_size: BigInt(writer.offset - start),
    total_uncompressed_size: BigInt(uncompressedBytes),
    data_page_offset: BigInt(dataStart),
    encoding_stats: dictionary ? [DICTIONARY_PAGE_STATS, dataPageStats] : [dataPageStats],
  }
  if (dictionary) metadata.dictionary_page_offset = BigInt(start)
  if (statistics) metadata.statistics = statistics
  return { file_offset: BigInt(start), meta_data: metadata }
}

/** The repetition levels of a column that is not a list. Pages of the same length share the array. */
let zeroLevels: number[] = []

/**
 * Returns the uncompressed size of the page. If `plainStrings` is given, it is written instead of the page's values.
 */
function writePage(options: Omit<PageOptions, 'pageData'>, page: Page, plainStrings: string[] | undefined): number {
  const { column } = options
  const { values, definitionLevels } = page
  if (zeroLevels.length !== definitionLevels.length) zeroLevels = new Array<number>(definitionLevels.length).fill(0)
  // Given repetition levels, the library uses them to count rows, so the values need not include nulls. It writes the
  // levels only for lists.
  const repetitionLevels = page.repetitionLevels ?? zeroLevels
  const write = (cells: unknown[], element: SchemaElement = column.element): number =>
    writeDataPageV2({
      ...options,
      column: { ...column, element },
      pageData: {
        values: cells,
        // The library declares plain arrays, but also accepts typed ones.
        definitionLevels: definitionLevels as unknown as number[],
        repetitionLevels: repetitionLevels as unknown as number[],
        maxDefinitionLevel: column.schemaPath.length - 1,
      },
    })

  if (plainStrings !== undefined) return write(plainStrings)
  if (values.length === 0) return write([])
  if (values instanceof Int32Array || column.element.type === 'BOOLEAN') return write(toPlainArray(values))
  // The values are already encoded, so they are passed as one fixed-length value, which the library copies verbatim.
  // The false type does no harm, because a page does not record its type.
  return write([values], { ...column.element, type: 'FIXED_LEN_BYTE_ARRAY', type_length: values.length })
}

/** Copies dictionary indexes (an Int32Array) or booleans (bytes) to a plain array, which the library reads faster. */
function toPlainArray(values: Page['values']): unknown[] {
  const cells = new Array<number | boolean>(values.length)
  if (values instanceof Int32Array) for (let i = 0; i < values.length; i++) cells[i] = values[i]!
  else for (let i = 0; i < values.length; i++) cells[i] = values[i] === 1
  return cells
}

/** The callback must not use the bytes after it returns. */
export type WriteBytes = (bytes: Uint8Array) => void

/** Writes a group that starts at `offset` in the file. */
export type EncodeGroup = (group: RowGroup, offset: number) => GroupMetadata

const BUFFER_BYTES = 1 << 20
/** Data of this size is written without a copy into the buffer. */
const UNBUFFERED_BYTES = 64 << 10

/** Flushes its buffer whenever it is full, instead of growing with the file. */
export class StreamWriter extends ByteWriter {
  private readonly write: WriteBytes

  constructor(write: WriteBytes) {
    super(BUFFER_BYTES)
    this.write = write
  }

  override ensure(size: number): void {
    if (this.index + size > this.buffer.byteLength) this.finish()
    super.ensure(size)
  }

  override appendBytes(bytes: Uint8Array): void {
    if (bytes.length < UNBUFFERED_BYTES) return super.appendBytes(bytes)
    this.finish()
    this.write(bytes)
    this.offset += bytes.length
  }

  /** Flushes the buffer. The writer remains usable afterwards. */
  override finish(): void {
    this.write(this.getBytes())
    this.index = 0
  }
}

/**
 * The libraries allocate two buffers for each page. Each call frees those of the previous page, which is written by
 * then, because the garbage collector would let dozens of megabytes of them accumulate.
 */
function pageCompressor(): Compress {
  // Snappy in WebAssembly is four times as fast as the codec of hyparquet-writer.
  const compress = snappyCompressor()
  let previousPage: readonly Uint8Array[] = []
  return (bytes) => {
    for (const { buffer } of previousPage) (buffer as ArrayBuffer).transfer(0)
    const compressed = compress(bytes)
    previousPage = [bytes, compressed]
    return compressed
  }
}

export function groupEncoder(write: WriteBytes): EncodeGroup {
  const compress = pageCompressor()
  const output = new StreamWriter(write)
  return ({ rows, chunks }, offset) => {
    output.offset = offset
    const columns = chunks.map((chunk) => writeChunk(output, chunk, compress))
    output.finish()
    return {
      columns,
      num_rows: BigInt(rows),
      total_byte_size: columns.reduce((sum, { meta_data }) => sum + meta_data!.total_uncompressed_size, 0n),
      total_compressed_size: BigInt(output.offset - offset),
    }
  }
}
