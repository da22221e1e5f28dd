/*
 * Reproduces the output of ZooKeeper 3.9's `TxnLogToolkit` byte for byte, for scripts that parse it
 * (TxnLogToolkit.dump, printTxn, getFormattedTxnStr; toString of the generated records):
 *
 *     ZooKeeper Transactional Log File with dbid 0 txnlog format version 2
 *     11/24/26, 1:22:58 PM UTC session 0x100008036690000 cxid 0x1 zxid 0x2 create /app,root,[31,s{'world,'anyone}
 *     ],false,1
 *     EOF reached after 2 txns.
 *
 * Known secrets are redacted unless they are asked for. Dates match a JVM up to 19 with an English locale, in the
 * local time zone. Like the tool, this stops at an undecodable record, and prints as much of a record as the tool does
 * before it detects a bad end-of-record marker.
 */

import { txnAt } from '../../formats/txnlog/decode.ts'
import { opName } from '../../formats/txnlog/ops.ts'
import { logEndsLikeFile } from '../../formats/txnlog/tail.ts'
import type { Acl, AclList, SubTxn, Text, TxnBody } from '../../formats/txnlog/types.ts'
import type { DumpBatch } from '../../operations/log/dump.ts'
import { javaDate } from '../common/java-date.ts'
import { javaText } from '../common/java-text.ts'
import { isRedacted, isRedactedBody, type Redaction } from '../common/redaction.ts'
import type { DumpRenderer } from './dump.ts'
import { lineWriter, type WriteBytes } from './fast-lines.ts'

const REDACTED = '(redacted)'

/** Prints batches of records, and the closing line of each log. */
export function toolkitRenderer(write: WriteBytes, redaction: Redaction): DumpRenderer {
  let currentLog: object | undefined
  let count = 0
  const beginLog = (log: object, header: { dbId: bigint; version: number }) => {
    if (currentLog === log) return
    currentLog = log
    count = 0
    write(`ZooKeeper Transactional Log File with dbid ${header.dbId} txnlog format version ${header.version}\n`)
  }
  const line = (batch: DumpBatch, row: number): string => toolkitLine(batch, row, redaction)
  const writeLines = lineWriter(
    { format: 'toolkit', data: 1, second: (seconds) => javaDate(seconds * 1000), line },
    write,
    !redaction.showSecrets,
  )
  return {
    records(batch) {
      beginLog(batch.log, batch.header)
      count += batch.count
      // A flawed record is alone in its batch. It is printed twice: with the error, and then as usual.
      if (batch.flaw?.checksum) write(`CRC ERROR - ${line(batch, 0)}`)
      writeLines(batch)
    },
    end({ log, end }) {
      if (end.kind !== 'records') return
      beginLog(log, end.header)
      if (logEndsLikeFile(end)) write(`EOF reached after ${count} txns.\n`)
    },
  }
}

/** Formats one transaction, including its newline. */
function toolkitLine(batch: DumpBatch, row: number, redaction: Redaction): string {
  const { header, body } = txnAt(batch, row)
  const hex = (value: bigint) => BigInt.asUintN(64, value).toString(16)
  const ids = `session 0x${hex(header.session)} cxid 0x${hex(BigInt(header.cxid))} zxid 0x${hex(header.zxid)}`
  const line = `${javaDate(Number(header.timeMs))} ${ids} ${typeName(header.type)} ${bodyText(body, redaction)}`
  return line.endsWith('\n') ? line : `${line}\n`
}

/** Request.op2String. */
function typeName(type: number): string {
  return opName(type) ?? `unknown ${type}`
}

function bodyText(body: TxnBody, redaction: Redaction): string {
  const valueText = ({ path, data }: { path: Text; data: Uint8Array | null }): string =>
    isRedacted(path, data, redaction) ? REDACTED : dataText(data)
  switch (body.kind) {
    case 'create':
      return `${pathText(body.path)},${valueText(body)},${aclList(body.acl)},${body.ephemeral},${body.parentCversion ?? -1}`
    case 'createContainer':
      return `${pathText(body.path)},${valueText(body)},${aclList(body.acl)},${body.parentCversion}`
    case 'createTTL':
      return `${pathText(body.path)},${valueText(body)},${aclList(body.acl)},${body.parentCversion},${body.ttlMs}`
    case 'setData':
      return `${pathText(body.path)},${valueText(body)},${body.version}`
    case 'multi':
      return (body.ops ?? []).map((op) => operationText(op, redaction)).join(';')
    case 'delete':
      return quoted(body.path)
    case 'setACL':
      return `${quoted(body.path)},v{${(body.acl ?? []).map((entry) => `s{${aclEntry(entry)}}`).join(',')}},${body.version}`
    case 'error':
      return `${body.code}`
    case 'createSession':
      return `${body.timeoutMs}`
    case 'closeSession':
      return body.hasBody ? `v{${(body.paths ?? []).map(quoted).join(',')}}` : ''
    case 'check':
    case 'unknown':
      return ''
  }
}

/** The tool prints the serialized body of each operation of a multi, so a secret hides the path too. */
function operationText({ type, data }: SubTxn, redaction: Redaction): string {
  const isSecret = data !== null && isRedactedBody(data, redaction)
  return `${typeName(type)}:${isSecret ? REDACTED : dataText(data)}`
}

function pathText(bytes: Text): string {
  return bytes === null ? 'null' : javaText(bytes)
}

function dataText(data: Uint8Array | null): string {
  return data === null ? '' : javaText(data)
}

/** java.util.List.toString; each data.ACL ends its own line. */
function aclList(acls: AclList): string {
  return acls === null ? 'null' : `[${acls.map((entry) => `${aclEntry(entry)}\n`).join(', ')}]`
}

function aclEntry({ perms, scheme, id }: Acl): string {
  return `${perms},s{${quoted(scheme)},${quoted(id)}}`
}

const ESCAPES: Readonly<Record<string, string>> = {
  '\0': '%00',
  '\n': '%0A',
  '\r': '%0D',
  ',': '%2C',
  '}': '%7D',
  '%': '%25',
}

/** ToStringOutputArchive.writeString; a null string prints as nothing. */
function quoted(bytes: Text): string {
  return bytes === null ? '' : `'${javaText(bytes).replace(/[\0\n\r,}%]/g, (char) => ESCAPES[char]!)}`
}
