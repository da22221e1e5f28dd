import { isUtf8 } from 'node:buffer'
import { textOf } from './utf8-text.ts'

/** @closed */
export type DataValue = { encoding: 'utf8' | 'base64'; value: string }

/** The JSON form of znode data. Null and empty differ. */
export function dataValue(data: Uint8Array | null): DataValue | null {
  if (data === null) return null
  return isUtf8(data) ? { encoding: 'utf8', value: textOf(data) } : { encoding: 'base64', value: data.toBase64() }
}
