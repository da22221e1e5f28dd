/* The columns for a znode's value, which logs and snapshots share. */

import type { PayloadDecoder } from '../../datadir/read/decode-payloads.ts'
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { isSecretPath } from '../../formats/payload/secret-path.ts'
import { publicFields } from '../../formats/payload/secrets.ts'
import { jsonLine } from '../common/json.ts'
import { isRedacted, isRedactedBody } from '../common/redaction.ts'
import type { TxnJsonOptions } from '../log/txn-json.ts'
import { BytesColumn, type Source } from './bytes-column.ts'
import { BooleanColumn, type Column, type GroupSize, Int32Column } from './columns.ts'

export interface ValueOptions extends TxnJsonOptions {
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
      const pathEnd = at + INT_BYTES + view.getInt32(at)
      const length = view.getInt32(pathEnd)
      const isNullData = length < 0
      if (decode !== undefined || (redacts && isSecretPath(bytes, at + INT_BYTES, pathEnd))) {
        const data = isNullData ? null : bytes.subarray(pathEnd + INT_BYTES, pathEnd + INT_BYTES + length)
        return set(row, bytes.subarray(at + INT_BYTES, pathEnd), data, decode)
      }
      columns.redacted.set(row, false)
      if (isNullData) return
      columns.dataBytes.set(row, length)
      if (options.data) columns.data.copy(row, source, pathEnd + INT_BYTES, length)
    },
  }
}
