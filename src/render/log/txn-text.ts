/*
 * Transactions as text, one per line. The operations of a multi are indented below it:
 *
 *     # log.100  2026-11-23 (UTC)
 *     13:36:34.429 0x1        0x100004bec300000 createSession   30 s
 *     13:36:34.479 0x2        0x100004bec300000 create          /app  "root of the application" 28 B
 *     13:36:35.019 0x7        0x100004bec300000 multi           3 operations
 *                                               setData         /app/a  version 2  "x" 1 B
 *
 * The date is printed in a comment line whenever it or the file changes, so that lines fit a narrow screen. Control
 * characters in paths and data are escaped.
 */

import { isUtf8 } from 'node:buffer'
import { publicFields } from '../../formats/payload/secrets.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { errorName, FIELD, OP, opName } from '../../formats/txnlog/ops.ts'
import type { AclList, SubTxn, Text, TxnBody } from '../../formats/txnlog/types.ts'
import { hex64 } from '../../support/bigint.ts'
import { decodedText } from '../common/decoded-text.ts'
import { isRedacted } from '../common/redaction.ts'
import { printable, type Style, shortened } from '../common/style.ts'
import type { LineForm } from './fast-lines.ts'
import { type BodyOptions, permsText, type TxnJsonOptions, timeText } from './txn-json.ts'

export interface TxnTextOptions extends TxnJsonOptions {
  readonly style: Style
  /** The maximum number of data characters to print. */
  readonly dataWidth: number
}

type LineOptions = TxnTextOptions & BodyOptions

/** The largest width that the kernel accepts. It exceeds the size of any data. */
export const MAX_WIDTH = 2 ** 31 - 1

/** The length of the longest type names, createContainer and deleteContainer. */
const TYPE_WIDTH = 15

/** The formatter is stateful: it remembers the last file and date that it printed. */
export function txnTextForm(textOptions: TxnTextOptions): LineForm {
  const { color } = textOptions.style
  let last = ''
  const changedHeader = (head: string): string => {
    if (head === last) return ''
    last = head
    return color.bold(head)
  }
  return {
    format: 'text',
    data: textOptions.data ? Math.min(textOptions.dataWidth, MAX_WIDTH) : 0,
    second: (seconds) => new Date(seconds * 1000).toISOString().slice(11, 20),
    head: ({ log, view, table }, row) =>
      changedHeader(dayAndClock(log.file, view.getBigInt64(table[2 * row]! + FIELD.timeMs)).head),
    line: (batch, row) => {
      const options: LineOptions = { ...textOptions, decode: batch.decode }
      const { header, body } = txnAt(batch, row)
      const { head, clock } = dayAndClock(batch.log.file, header.timeMs)
      const left = `${clock} ${hex64(header.zxid).padEnd(11)} ${hex64(header.session).padEnd(18)} `
      const name = typeName(header.type, body)
      const line = `${color.dim(left)}${paint(name.padEnd(TYPE_WIDTH), name, options)} ${changeText(body, options)}`
      const ops = body.kind === 'multi' ? (body.ops ?? []).map((op) => opLine(op, left.length, options)).join('') : ''
      return `${changedHeader(head)}${line.trimEnd()}\n${ops}`
    },
  }
}

/** Returns the comment line for the file and date, and the time of day. */
export function dayAndClock(file: string, timeMs: bigint): { readonly head: string; readonly clock: string } {
  const time = timeText(timeMs)
  const date = time === null ? '(no time)' : `${time.slice(0, time.indexOf('T'))} (UTC)`
  const clock = time === null ? '-'.padEnd(12) : time.slice(time.indexOf('T') + 1, -1)
  return { head: `# ${printable(file)}  ${date}\n`, clock }
}

function opLine(op: SubTxn, indent: number, options: LineOptions): string {
  const name = op.type === OP.error ? 'error' : typeName(op.type, op.body)
  const text =
    op.type === OP.error && op.body.kind !== 'error' ? `(not applied, ${bytes(op.data)})` : changeText(op.body, options)
  return `${' '.repeat(indent)}${paint(name.padEnd(TYPE_WIDTH), name, options)} ${text}`.trimEnd().concat('\n')
}

function typeName(type: number, body: TxnBody): string {
  return body.kind === 'unknown' ? `type ${type}` : (opName(type) ?? `type ${type}`)
}

function paint(text: string, name: string, { style: { color } }: TxnTextOptions): string {
  if (name === 'error') return color.red(text)
  if (name.startsWith('create')) return color.green(text)
  if (name.startsWith('delete') || name === 'closeSession') return color.magenta(text)
  return color.cyan(text)
}

/** Formats the path, followed by the details of the change. */
function changeText(body: TxnBody, options: LineOptions): string {
  switch (body.kind) {
    case 'create':
      return join(path(body.path), body.ephemeral && 'ephemeral', dataText(body, options), aclText(body.acl))
    case 'createContainer':
      return join(path(body.path), dataText(body, options), aclText(body.acl))
    case 'createTTL':
      return join(path(body.path), `ttl ${body.ttlMs} ms`, dataText(body, options), aclText(body.acl))
    case 'delete':
      return path(body.path)
    case 'setData':
      return join(path(body.path), `version ${body.version}`, dataText(body, options))
    case 'setACL':
      return join(path(body.path), `aversion ${body.version}`, aclText(body.acl) || 'world:anyone:cdrwa')
    case 'check':
      return join(path(body.path), `version ${body.version}`)
    case 'multi':
      return `${body.ops?.length ?? 0} operations${body.ops?.some(({ type }) => type === OP.error) ? ', failed: nothing applied' : ''}`
    case 'error':
      return `${errorName(body.code) ?? 'unknown code'} (${body.code})`
    case 'createSession':
      return `timeout ${body.timeoutMs} ms`
    case 'closeSession':
      return body.paths === null || body.paths.length === 0 ? '' : `removes ${body.paths.map(path).join(' ')}`
    case 'unknown':
      return bytes(body.bytes)
  }
}

function join(...parts: readonly (string | false)[]): string {
  return parts.filter((part) => part !== '' && part !== false).join('  ')
}

function path(text: Text): string {
  return text === null ? '(null)' : printable(textOf(text))
}

/** Returns an empty string for the default ACL, world:anyone with all permissions. */
export function aclText(acls: AclList): string {
  if (acls === null) return 'acl (null)'
  const list = aclEntries(acls).join(',')
  return list === 'world:anyone:cdrwa' ? '' : `acl ${list}`
}

/** `scheme:id:perms` for each entry. */
export function aclEntries(acls: NonNullable<AclList>): string[] {
  return acls.map(({ perms, scheme, id }) => `${path(scheme)}:${path(id)}:${permsText(perms)}`)
}

export function dataText(
  { path, data: value }: { readonly path: Text; readonly data: Uint8Array | null },
  { data: shown, dataWidth, decode, showSecrets }: LineOptions,
  comparedWith?: Uint8Array | null,
): string {
  if (value === null) return 'null'
  if (!shown || dataWidth === 0) return bytes(value)
  if (isRedacted(path, value, { showSecrets })) {
    const fields = decode && publicFields(value)
    return `${fields ? `${decodedText(fields, dataWidth)} ` : ''}(redacted) ${bytes(value)}`
  }
  const from = comparedWith && (!decode || isUtf8(value)) ? excerptStart(value, comparedWith, dataWidth) : 0
  if (from > 0) return `…${rawText(value.subarray(from), dataWidth)} ${bytes(value)}`
  const decoded = decode?.(path, value) ?? null
  return `${(decoded && decodedText(decoded, dataWidth)) ?? rawText(value, dataWidth)} ${bytes(value)}`
}

/** A shortened value shows this many bytes even in hexadecimal. */
export const minShownBytes = (width: number): number => Math.floor((width - 1) / 2)

/** Returns an offset shortly before the first difference, or 0 if the beginnings of the values show a difference. */
function excerptStart(value: Uint8Array, other: Uint8Array, width: number): number {
  if (rawText(value, width) !== rawText(other, width)) return 0
  const differs = value.findIndex((byte, i) => byte !== other[i])
  const common = differs < 0 ? value.length : differs
  if (common < minShownBytes(width)) return 0
  const from = Math.max(0, common - Math.floor(width / 3))
  // A UTF-8 character must not be split.
  return isUtf8(value) ? value.subarray(0, from + 1).findLastIndex((byte) => byte >> 6 !== 0b10) : from
}

function rawText(value: Uint8Array, width: number): string {
  return isUtf8(value)
    ? `"${shortened(printable(textOf(value.subarray(0, width * 4 + 4))), width)}"`
    : `0x${shortened(Buffer.from(value.subarray(0, width)).toString('hex'), width)}`
}

function bytes(value: Uint8Array | null): string {
  return `${value?.length ?? 0} B`
}
