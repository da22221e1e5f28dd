/*
 * The value of a znode within a line of text: redacted, decoded, quoted or in hexadecimal, and followed by its size. A
 * long value is shortened. If it is compared with one that begins alike, an excerpt around the first difference is
 * shown.
 */

import { isUtf8 } from 'node:buffer'
import type { PayloadDecoder } from '../../datadir/read/decode-payloads.ts'
import type { TextStyle } from '../../formats/kernel/text-style.ts'
import { publicFields } from '../../formats/payload/secrets.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import type { Text } from '../../formats/txnlog/types.ts'
import { decodedText } from '../common/decoded-text.ts'
import { escapeJsonControls } from '../common/json.ts'
import { isRedacted } from '../common/redaction.ts'
import { printable, shortened } from '../common/style.ts'
import type { LineOptions, TxnTextOptions } from './txn-text.ts'

const MAX_UTF8_BYTES = 4

/** Formats a value and its size. With `comparedWith`, a long value is shown from just before its first difference. */
export function dataText(
  { path, data: value }: { readonly path: Text; readonly data: Uint8Array | null },
  { data: showsData, dataWidth, decode, showSecrets }: LineOptions,
  comparedWith?: Uint8Array | null,
): string {
  if (value === null) return 'null'
  const size = lengthText(value)
  if (!showsData || dataWidth === 0) return size

  if (isRedacted(path, value, { showSecrets })) {
    const fields = decode === undefined ? null : publicFields(value)
    return fields === null ? `(redacted) ${size}` : `${decodedText(fields, dataWidth)} (redacted) ${size}`
  }

  // A binary value that can be decoded is never cut into an excerpt.
  if (comparedWith && (decode === undefined || isUtf8(value))) {
    const from = excerptStart(value, comparedWith, dataWidth)
    if (from > 0) return `…${rawText(value.subarray(from), dataWidth)} ${size}`
  }

  const payload = decode && payloadText(decode(path, value), dataWidth)
  return `${payload ?? rawText(value, dataWidth)} ${size}`
}

/** What a kernel needs to write the same text. It is never given a value that may be a secret. */
export function kernelStyle({ style, dataWidth }: TxnTextOptions, decode: PayloadDecoder | undefined): TextStyle {
  return {
    hasColors: style.color.level > 0,
    decodedText: decode && ((path, value) => payloadText(decode(path, value), dataWidth)),
  }
}

/** The same for the formats that show a decoded value as JSON. */
export function kernelJsonStyle({ decode }: { readonly decode?: PayloadDecoder | undefined }): TextStyle {
  return {
    hasColors: false,
    decodedText: decode && ((path, value) => payloadJson(decode(path, value))),
  }
}

function payloadJson(payload: ReturnType<PayloadDecoder>): string | null {
  return payload && escapeJsonControls(JSON.stringify(payload))
}

function payloadText(payload: ReturnType<PayloadDecoder>, width: number): string | null {
  return payload ? decodedText(payload, width) : null
}

/** A shortened value shows this many bytes even in hexadecimal. */
export const minShownBytes = (width: number): number => Math.floor((width - 1) / 2)

/** Returns an offset shortly before the first difference, or 0 if the beginnings of the values show a difference. */
function excerptStart(value: Uint8Array, other: Uint8Array, width: number): number {
  if (rawText(value, width) !== rawText(other, width)) return 0
  const firstDifference = value.findIndex((byte, i) => byte !== other[i])
  const commonBytes = firstDifference < 0 ? value.length : firstDifference
  if (commonBytes < minShownBytes(width)) return 0
  // A third of the excerpt precedes the difference.
  const from = Math.max(0, commonBytes - Math.floor(width / 3))
  // A UTF-8 character must not be split.
  return isUtf8(value) ? value.subarray(0, from + 1).findLastIndex(startsUtf8Character) : from
}

/** Continuation bytes have the form 10xxxxxx. */
const startsUtf8Character = (byte: number): boolean => byte >> 6 !== 0b10

function rawText(value: Uint8Array, width: number): string {
  if (!isUtf8(value)) return `0x${shortened(value.subarray(0, width).toHex(), width)}`
  // One character more than fits is decoded, so that `shortened` adds its ellipsis.
  const start = textOf(value.subarray(0, (width + 1) * MAX_UTF8_BYTES))
  return `"${shortened(printable(start), width)}"`
}

export function lengthText(value: Uint8Array | null): string {
  return `${value?.length ?? 0} B`
}
