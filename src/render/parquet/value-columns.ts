/* The columns for a znode's path and value, which logs and snapshots share. */
import type { PayloadDecoder } from '../../datadir/read/decode-payloads.ts'
import { isSecretPath, publicFields } from '../../formats/payload/secrets.ts'
import { jsonLine } from '../common/json.ts'
import { isRedacted, isRedactedBody, type Redaction } from '../common/redaction.ts'
import { BytesColumn, type Source } from './bytes-column.ts'
import { BooleanColumn, type Column, type GroupSize, Int32Column } from './columns.ts'

export interface ValueOptions extends Redaction {
  /** If false, the `data` column is null. */
  readonly data: boolean
  /** Adds the column `decoded`. */
  readonly decoded: boolean
}

export interface ValueColumns {
  readonly columns: Readonly<Record<string, Column | undefined>>
  set(row: number, path: Uint8Array | null, data: Uint8Array | null, decode?: PayloadDecoder): void
  /** Like `set`, for `path:ustring data:buffer` at `at`. The path must not be null, and both must be complete. */
  copy(row: number, source: Source & { readonly decode?: PayloadDecoder }, at: number): void
  /** For a body that cannot be decoded, which contains both path and value. */
  setBody(row: number, body: Uint8Array): void
}

export function valueColumns(size: GroupSize, options: ValueOptions): ValueColumns {
  const columns = {
    data: new BytesColumn(size, 'binary'),
    decoded: options.decoded ? new BytesColumn(size, 'text') : undefined,
    dataBytes: new Int32Column(),
    redacted: new BooleanColumn(),
  }
  const redacts = options.data && !options.showSecrets
  const setData = (row: number, data: Uint8Array | null, redacted: boolean): void => {
    columns.redacted.set(row, redacted)
    if (data === null) return
    columns.dataBytes.set(row, data.length)
    if (options.data && !redacted) columns.data.set(row, data)
  }
  const set: ValueColumns['set'] = (row, path, data, decode) => {
    const redacted = redacts && isRedacted(path, data, options)
    setData(row, data, redacted)
    if (decode === undefined || !options.data) return
    const decoded = redacted ? publicFields(data) : decode(path, data)
    if (decoded !== null) columns.decoded?.set(row, Buffer.from(jsonLine(decoded).trimEnd()))
  }
  return {
    columns,
    set,
    setBody(row, body) {
      setData(row, body, redacts && isRedactedBody(body, options))
    },
    copy(row, source, at) {
      const { bytes, view, decode } = source
      const pathEnd = at + 4 + view.getInt32(at)
      const length = view.getInt32(pathEnd)
      if (decode !== undefined || (redacts && isSecretPath(bytes, at + 4, pathEnd))) {
        const data = length < 0 ? null : bytes.subarray(pathEnd + 4, pathEnd + 4 + length)
        return set(row, bytes.subarray(at + 4, pathEnd), data, decode)
      }
      columns.redacted.set(row, false)
      if (length < 0) return
      columns.dataBytes.set(row, length)
      if (options.data) columns.data.copy(row, source, pathEnd + 4, length)
    },
  }
}
