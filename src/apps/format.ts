/* Building blocks for the parsers of an application's values. */

import { textOf } from '../formats/txnlog/filter.ts'
import { attempt } from '../support/errors.ts'
import { isRecord } from '../support/is-record.ts'

export type JsonObject = Readonly<Record<string, unknown>>

/** Null unless the bytes are a JSON object. */
export function jsonObject(bytes: Uint8Array): JsonObject | null {
  const value: unknown = attempt(() => JSON.parse(textOf(bytes)))
  return isRecord(value) ? value : null
}

export function integerOrNull(value: unknown): number | null {
  return Number.isSafeInteger(value) ? (value as number) : null
}

export function stringOrNull(value: unknown): string | null {
  return typeof value === 'string' ? value : null
}

/** A payload format. `parse` returns null for other bytes. */
export interface Format<T> {
  /** The name of the format, used in the message "expected NAME". */
  readonly name: string
  parse(bytes: Uint8Array): T | null
}

export function textFormat<T>(name: string, parse: (text: string) => T | null): Format<T> {
  return { name, parse: (bytes) => parse(textOf(bytes)) }
}

export function jsonFormat<T>(name: string, read: (json: JsonObject) => T | null): Format<T> {
  return {
    name,
    parse(bytes) {
      const json = jsonObject(bytes)
      return json === null ? null : read(json)
    },
  }
}
