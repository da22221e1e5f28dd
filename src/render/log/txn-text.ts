/*
 * Transactions as text, one per line. The operations of a multi are indented below it:
 *
 *     # log.100  2026-11-23 (UTC)
 *     13:36:34.429 0x1        0x100004bec300000 createSession   timeout 30000 ms
 *     13:36:34.479 0x2        0x100004bec300000 create          /app  "root of the application" 28 B
 *     13:36:35.019 0x7        0x100004bec300000 multi           3 operations
 *                                               setData         /app/a  version 2  "x" 1 B
 *
 * The date is printed in a comment line whenever it or the file changes, so that lines fit a narrow screen. Control
 * characters in paths and data are escaped.
 */

import { txnAt } from '../../formats/txnlog/decode.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { errorName, FIELD, OP, opName } from '../../formats/txnlog/ops.ts'
import type { AclList, SubTxn, Text, TxnBody } from '../../formats/txnlog/types.ts'
import { hex64 } from '../../support/bigint.ts'
import { printable, type Style } from '../common/style.ts'
import type { LineForm } from './fast-lines.ts'
import { type BodyOptions, permsText, type TxnJsonOptions, timeText } from './txn-json.ts'
import { dataText, kernelStyle, lengthText } from './value-text.ts'

export interface TxnTextOptions extends TxnJsonOptions {
  readonly style: Style
  /** The maximum number of data characters to print. */
  readonly dataWidth: number
}

export type LineOptions = TxnTextOptions & BodyOptions

/** The largest width that the kernel accepts. It exceeds the size of any data. */
export const MAX_WIDTH = 2 ** 31 - 1

/** The length of the longest type names, createContainer and deleteContainer. */
const TYPE_WIDTH = 15
export const ZXID_WIDTH = 11
const SESSION_WIDTH = 18
const CLOCK_WIDTH = 'hh:mm:ss.sss'.length
const OPEN_ACL_TEXT = 'world:anyone:cdrwa'

/** The formatter is stateful: it remembers the last file and date that it printed. */
export function txnTextForm(textOptions: TxnTextOptions): LineForm {
  const { color } = textOptions.style
  let lastHead = ''
  const changedHeader = (head: string): string => {
    if (head === lastHead) return ''
    lastHead = head
    return color.bold(head)
  }
  return {
    format: 'text',
    data: textOptions.data ? Math.min(textOptions.dataWidth, MAX_WIDTH) : 0,
    // The time of day up to the milliseconds, such as "13:36:34.".
    second: (seconds) =>
      new Date(seconds * 1000).toISOString().slice('YYYY-MM-DDT'.length, 'YYYY-MM-DDThh:mm:ss.'.length),
    head: ({ log, view, table }, row) => {
      // The table has two words per record: its position, and the length of its payload.
      const recordAt = table[2 * row]!
      return changedHeader(dayAndClock(log.file, view.getBigInt64(recordAt + FIELD.timeMs)).head)
    },
    textStyle: ({ decode }) => kernelStyle(textOptions, decode),
    line: (batch, row) => {
      const options: LineOptions = { ...textOptions, decode: batch.decode }
      const { header, body } = txnAt(batch, row)
      const { head, clock } = dayAndClock(batch.log.file, header.timeMs)
      const prefix = `${clock} ${hex64(header.zxid).padEnd(ZXID_WIDTH)} ${hex64(header.session).padEnd(SESSION_WIDTH)} `
      const name = typeName(header.type, body)
      const line = `${color.dim(prefix)}${paint(name.padEnd(TYPE_WIDTH), name, options)} ${changeText(body, options)}`
      const ops = body.kind === 'multi' ? (body.ops ?? []).map((op) => opLine(op, prefix.length, options)).join('') : ''
      return `${changedHeader(head)}${line.trimEnd()}\n${ops}`
    },
  }
}

/** Consecutive transactions usually share their heading, and the same string is quick to compare. */
let lastDay = { file: '', date: '', head: '' }

/** Returns the comment line for the file and date, and the time of day. */
export function dayAndClock(file: string, timeMs: bigint): { readonly head: string; readonly clock: string } {
  const time = timeText(timeMs)
  if (time === null) return { head: `# ${printable(file)}  (no time)\n`, clock: '-'.padEnd(CLOCK_WIDTH) }

  const dateLength = time.indexOf('T')
  const date = time.slice(0, dateLength)
  if (file !== lastDay.file || date !== lastDay.date) {
    lastDay = { file, date, head: `# ${printable(file)}  ${date} (UTC)\n` }
  }
  return { head: lastDay.head, clock: time.slice(dateLength + 1, -1) }
}

function opLine(op: SubTxn, indent: number, options: LineOptions): string {
  const name = op.type === OP.error ? 'error' : typeName(op.type, op.body)
  // In a failed multi, an operation can have the type of an error without an error code as its body.
  const isUnapplied = op.type === OP.error && op.body.kind !== 'error'
  const text = isUnapplied ? `(not applied, ${lengthText(op.data)})` : changeText(op.body, options)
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
      return joinDetails(nameText(body.path), body.ephemeral && 'ephemeral', dataText(body, options), aclText(body.acl))
    case 'createContainer':
      return joinDetails(nameText(body.path), dataText(body, options), aclText(body.acl))
    case 'createTTL':
      return joinDetails(nameText(body.path), `ttl ${body.ttlMs} ms`, dataText(body, options), aclText(body.acl))
    case 'delete':
      return nameText(body.path)
    case 'setData':
      return joinDetails(nameText(body.path), `version ${body.version}`, dataText(body, options))
    case 'setACL':
      // The open ACL is usually left out, but here it is the change itself.
      return joinDetails(nameText(body.path), `aversion ${body.version}`, aclText(body.acl) || OPEN_ACL_TEXT)
    case 'check':
      return joinDetails(nameText(body.path), `version ${body.version}`)
    case 'multi':
      return multiText(body.ops ?? [])
    case 'error':
      return `${errorName(body.code) ?? 'unknown code'} (${body.code})`
    case 'createSession':
      return `timeout ${body.timeoutMs} ms`
    case 'closeSession':
      return body.paths === null || body.paths.length === 0 ? '' : `removes ${body.paths.map(nameText).join(' ')}`
    case 'unknown':
      return lengthText(body.bytes)
  }
}

function multiText(ops: readonly SubTxn[]): string {
  const hasFailed = ops.some(({ type }) => type === OP.error)
  return `${ops.length} operations${hasFailed ? ', failed: nothing applied' : ''}`
}

function joinDetails(...parts: readonly (string | false)[]): string {
  return parts.filter((part) => part !== '' && part !== false).join('  ')
}

function nameText(text: Text): string {
  return text === null ? '(null)' : printable(textOf(text))
}

/** Returns an empty string for the default ACL, world:anyone with all permissions. */
export function aclText(acls: AclList): string {
  if (acls === null) return 'acl (null)'
  const list = aclEntries(acls).join(',')
  return list === OPEN_ACL_TEXT ? '' : `acl ${list}`
}

/** `scheme:id:perms` for each entry. */
export function aclEntries(acls: NonNullable<AclList>): string[] {
  return acls.map(({ perms, scheme, id }) => `${nameText(scheme)}:${nameText(id)}:${permsText(perms)}`)
}
