/*
 * The metadata of a ledger.    BookKeeper: LedgerMetadataSerDe, DataFormats.proto
 *
 *   ledger => 'BookieMetadataFormatVersion' TAB version LF body
 *   body 3 => length:varint LedgerMetadataFormat
 *   body 2 => LedgerMetadataFormat in the text format
 *   body 1 => writeQuorum LF ensembleSize LF length LF (firstEntryId (TAB bookie)* LF)* (lastEntryId TAB 'CLOSED')?
 */

import { exactInteger } from './integer.ts'
import { hasMagic } from './magic.ts'
import { messageDecoder } from './protobuf.ts'
import { bytesField, messageField, parseTextMessage, stringField } from './protobuf-text.ts'
import { type CustomMetadataEntry, topicOfLedger } from './pulsar-topic.ts'
import { printableText } from './text.ts'
import type { Decoded, ExactInteger } from './types.ts'

const SCHEMA = `
  message Ledger {
    enum State { OPEN = 1; IN_RECOVERY = 2; CLOSED = 3; }
    enum DigestType { CRC32 = 1; HMAC = 2; CRC32C = 3; DUMMY = 4; }
    message Segment { repeated string ensembleMember = 1; required int64 firstEntryId = 2; }
    message Entry { optional string key = 1; optional bytes value = 2; }
    required int32 quorumSize = 1;
    required int32 ensembleSize = 2;
    required int64 length = 3;
    optional int64 lastEntryId = 4;
    required State state = 5;
    repeated Segment segment = 6;
    optional DigestType digestType = 7;
    optional bytes password = 8;
    optional int32 ackQuorumSize = 9;
    optional int64 ctime = 10;
    repeated Entry customMetadata = 11;
  }`

export interface LedgerMetadata {
  readonly quorumSize: number
  readonly ensembleSize: number
  readonly length: string
  readonly lastEntryId?: string | undefined
  readonly state: string
  readonly segment?: readonly { readonly ensembleMember?: readonly string[]; readonly firstEntryId: string }[]
  readonly digestType?: string | undefined
  readonly password?: Uint8Array | undefined
  readonly ackQuorumSize?: number | undefined
  readonly ctime?: string | undefined
  readonly customMetadata?: readonly CustomMetadataEntry[]
}

const decode = messageDecoder<{ Ledger: LedgerMetadata }>(SCHEMA)
const MAGIC = Buffer.from('BookieMetadataFormatVersion\t')
const LINE_FEED = 0x0a
/** The version between the magic and the line feed has one digit. */
const LINE_FEED_AT = MAGIC.length + 1
const DIGIT_ZERO = 0x30
const MAX_VARINT_BYTES = 4
const STATES: readonly unknown[] = ['OPEN', 'IN_RECOVERY', 'CLOSED']
const INTEGER = /^-?\d{1,19}$/

const DECODERS_BY_VERSION: Readonly<Record<number, (body: Uint8Array) => LedgerMetadata | null>> = {
  1: decodeVersion1,
  2: decodeVersion2,
  3: decodeVersion3,
}

export function hasLedgerMagic(data: Uint8Array): boolean {
  return hasMagic(data, MAGIC)
}

/** Returns null for malformed metadata and for an unknown version. */
export function decodeLedger(data: Uint8Array): LedgerMetadata | null {
  if (!hasLedgerMagic(data) || data[LINE_FEED_AT] !== LINE_FEED) return null
  const decodeBody = DECODERS_BY_VERSION[formatVersion(data)]
  if (decodeBody === undefined) return null
  const ledger = decodeBody(data.subarray(LINE_FEED_AT + 1))
  return ledger !== null && STATES.includes(ledger.state) ? ledger : null
}

function formatVersion(data: Uint8Array): number {
  return data[MAGIC.length]! - DIGIT_ZERO
}

function decodeVersion3(body: Uint8Array): LedgerMetadata | null {
  // The length is a varint: 7 bits per byte, lowest first, with the top bit set in all but the last byte.
  let length = 0
  for (let at = 0; at < MAX_VARINT_BYTES && at < body.length; at++) {
    length |= (body[at]! & 0x7f) << (7 * at)
    if (body[at]! >= 0x80) continue
    const message = body.subarray(at + 1)
    return message.length === length ? decode('Ledger', message) : null
  }
  return null
}

function decodeVersion2(body: Uint8Array): LedgerMetadata | null {
  const message = parseTextMessage(body)
  if (message === null) return null
  // As in protobuf, the last occurrence of a field counts. A missing required number becomes '', which is rejected.
  const field = (name: string): string | undefined => stringField(message, name).at(-1)
  const quorumSize = field('quorumSize') ?? ''
  const ensembleSize = field('ensembleSize') ?? ''
  const length = field('length') ?? ''
  const ackQuorumSize = field('ackQuorumSize') ?? quorumSize
  const lastEntryId = field('lastEntryId')
  const ctime = field('ctime')
  const segment = messageField(message, 'segment').map((fields) => ({
    ensembleMember: stringField(fields, 'ensembleMember'),
    firstEntryId: stringField(fields, 'firstEntryId')[0] ?? '',
  }))
  const firstEntryIds = segment.map(({ firstEntryId }) => firstEntryId)
  const optionalIntegers = [lastEntryId, ctime].filter((text) => text !== undefined)
  const integers = [quorumSize, ensembleSize, length, ackQuorumSize, ...optionalIntegers, ...firstEntryIds]
  if (!integers.every((text) => INTEGER.test(text))) return null
  return {
    quorumSize: Number(quorumSize),
    ensembleSize: Number(ensembleSize),
    ackQuorumSize: Number(ackQuorumSize),
    length,
    lastEntryId,
    ctime,
    segment,
    state: field('state') ?? '',
    digestType: field('digestType'),
    password: Buffer.concat(bytesField(message, 'password')),
    customMetadata: messageField(message, 'customMetadata').map((entry) => ({
      key: stringField(entry, 'key')[0],
      value: bytesField(entry, 'value')[0],
    })),
  }
}

/** Version 1 has no state field. It marks a ledger in recovery with this value as its last entry id. */
const V1_IN_RECOVERY = '-102'

function version1State(lastEntryId: string | undefined): string {
  if (lastEntryId === undefined) return 'OPEN'
  return lastEntryId === V1_IN_RECOVERY ? 'IN_RECOVERY' : 'CLOSED'
}

function decodeVersion1(body: Uint8Array): LedgerMetadata | null {
  const [quorumSize = '', ensembleSize = '', length = '', ...lines] = Buffer.from(body).toString().trimEnd().split('\n')
  const rows = lines.map((line) => line.split('\t'))
  const integers = [quorumSize, ensembleSize, length, ...rows.map(([entryId]) => entryId!)]
  if (!integers.every((text) => INTEGER.test(text))) return null

  const [finalRowId, finalRowMarker] = rows.at(-1) ?? []
  const hasClosingRow = finalRowMarker === 'CLOSED'
  const lastEntryId = hasClosingRow ? finalRowId : undefined
  const segmentRows = hasClosingRow ? rows.slice(0, -1) : rows
  return {
    quorumSize: Number(quorumSize),
    ensembleSize: Number(ensembleSize),
    length,
    lastEntryId,
    state: version1State(lastEntryId),
    segment: segmentRows.map(([firstEntryId, ...ensembleMember]) => ({ firstEntryId: firstEntryId!, ensembleMember })),
  }
}

/** The most useful fields come first, because dump lines are truncated. */
export function readLedger(data: Uint8Array, visibility: 'shown' | 'redacted' = 'shown'): Decoded | null {
  const ledger = decodeLedger(data)
  if (ledger === null) return null
  const { state, segment = [], customMetadata = [] } = ledger
  const integer = (text: string | undefined): ExactInteger | null => (text ? exactInteger(BigInt(text)) : null)
  const creationDate = new Date(Number(ledger.ctime))
  const value = {
    state,
    topic: topicOfLedger(ledger),
    bookies: [...new Set(segment.flatMap(({ ensembleMember = [] }) => ensembleMember))],
    ensembleSize: ledger.ensembleSize,
    writeQuorum: ledger.quorumSize,
    ackQuorum: ledger.ackQuorumSize ?? ledger.quorumSize,
    length: state === 'CLOSED' ? integer(ledger.length) : null,
    lastEntryId: state === 'CLOSED' ? integer(ledger.lastEntryId) : null,
    segments: segment.map(({ firstEntryId, ensembleMember }) => ({
      firstEntryId: integer(firstEntryId),
      bookies: ensembleMember ?? [],
    })),
    created: creationDate.getTime() > 0 ? creationDate.toISOString() : null,
    digestType: ledger.digestType ?? null,
    password: passwordText(ledger.password, visibility),
    customMetadata: Object.fromEntries(customMetadata.map(({ key = '', value }) => [key, textOrHex(value)])),
    formatVersion: formatVersion(data),
  }
  return { kind: 'message', message: 'LedgerMetadata', value }
}

function textOrHex(bytes: Uint8Array = new Uint8Array()): string {
  return printableText(bytes) ?? `0x${Buffer.from(bytes).toString('hex')}`
}

function passwordText(password: Uint8Array | undefined, visibility: 'shown' | 'redacted'): string | null {
  if (!password?.length) return null
  return visibility === 'shown' ? textOrHex(password) : '(redacted)'
}
