/* The text of decoded znode values, for dumps and diffs. */

import type { ProgramDecoded } from '../../datadir/read/decoder-program.ts'
import type { ConfigMember, Decoded, MessageFields } from '../../formats/payload/types.ts'
import { isRecord } from '../../support/is-record.ts'
import { plural } from '../../support/plural.ts'
import { printable, shortened } from './style.ts'

/** Formats a decoded payload as one line, with its content cut to `width`. Null if decoding adds nothing. */
export function decodedText(decoded: Decoded | ProgramDecoded, width: number): string | null {
  const bounded = (text: string) => boundedText(text, width)
  switch (decoded.kind) {
    case 'json':
      return bounded(JSON.stringify(decoded.value))
    case 'text':
      return `"${bounded(decoded.value)}"`
    case 'gzip':
    case 'zlib':
    case 'snappy':
      return compressedText(decoded, width)
    case 'java-serialized':
      return `java ${bounded(decoded.class ?? 'object stream')}`
    case 'protobuf':
    case 'message':
      return messageText(decoded, width)
    case 'curator-queue': {
      // No more items than characters can be shown, so the rest are not formatted.
      const items = decoded.items.slice(0, width + 1).map((item) => decodedText(item, width) ?? item.kind)
      if (decoded.items.length === 1) return `Curator queue item ${items[0]}`
      return `${plural(decoded.items.length, 'Curator queue item')} ${bounded(items.join(', '))}`.trimEnd()
    }
    case 'int32':
      return `int32 ${decoded.value} (guess)`
    case 'int64':
      return `int64 ${decoded.value} (guess${decoded.time === undefined ? '' : `; as time ${decoded.time}`})`
    case 'zookeeper-config':
      return `config ${decoded.version ?? 'without version'}: ${bounded(decoded.members.map(memberText).join(', '))}`
    case 'quota': {
      const values = Object.entries('limits' in decoded ? decoded.limits : decoded.usage)
      return `quota ${bounded(values.map(([key, value]) => `${key} ${value}`).join(', '))}`
    }
    case 'program': {
      if ('error' in decoded) return `program failed: ${bounded(decoded.error)}`
      return typeof decoded.value === 'string' ? `"${bounded(decoded.value)}"` : bounded(JSON.stringify(decoded.value))
    }
    case 'binary':
      return null
  }
}

/**
 * Escapes the text and cuts it to `width`. Only the visible part is escaped, plus one character so that `shortened`
 * still adds its ellipsis.
 */
function boundedText(text: string, width: number): string {
  return shortened(printable(text.slice(0, width + 1)), width)
}

/** The trailing comma separates the uncompressed size from the stored size, which the caller appends. */
function compressedText(decoded: Extract<Decoded, { kind: 'gzip' | 'zlib' | 'snappy' }>, width: number): string {
  if ('error' in decoded) return `${decoded.kind}, damaged: ${boundedText(decoded.error, width)}`
  const size = `${decoded.truncated ? 'first ' : ''}${decoded.bytes} B`
  return `${decoded.kind} of ${decodedText(decoded.value, width) ?? decoded.value.kind} ${size},`
}

function messageText(decoded: Extract<Decoded, { kind: 'protobuf' | 'message' }>, width: number): string {
  const fields = decoded.value === undefined ? '' : ` ${boundedText(namedFieldTexts(decoded.value).join(', '), width)}`
  const writer = typeof decoded.writer === 'string' ? ` by ${boundedText(decoded.writer, width)}` : ''
  return `${decoded.message ?? 'protobuf'}${fields}${writer}`
}

/** Long enough to reach the difference between two values. The caller shortens the lines. */
const COMPARED_WIDTH = 1 << 18

/** Formats a decoded payload for a diff, with one line per message field. Null if decoding adds nothing. */
export function decodedLines(decoded: Decoded | ProgramDecoded): readonly string[] | null {
  if (decoded.kind === 'protobuf' || decoded.kind === 'message') {
    const writer = typeof decoded.writer === 'string' ? [`by ${decoded.writer}`] : []
    return [decoded.message ?? 'protobuf', ...namedFieldTexts(decoded.value ?? {}), ...writer]
  }
  const text = decodedText(decoded, COMPARED_WIDTH)
  // The text of a compressed value ends with a comma, for the size that follows it in a dump.
  return text === null ? null : [text.replace(/,$/, '')]
}

function namedFieldTexts(fields: MessageFields): readonly string[] {
  return Object.entries(fields).flatMap(([name, value]) => (value === null ? [] : `${name} ${fieldValueText(value)}`))
}

/** Formats a field's value. An object with a `startCode` is an HBase server name, and is written as HBase writes it. */
function fieldValueText(value: unknown): string {
  if (isRecord(value) && 'startCode' in value) return `${value.host},${value.port},${value.startCode}`
  return typeof value === 'string' ? value : JSON.stringify(value)
}

function memberText({ id, host, quorumPort, electionPort, role, clientPort }: ConfigMember): string {
  const name = host.includes(':') ? `[${host}]` : host
  return `${id}=${name}:${quorumPort}:${electionPort}:${role}${clientPort === null ? '' : `;${clientPort}`}`
}
