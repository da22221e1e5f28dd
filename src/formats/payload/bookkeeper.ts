/*
 * The metadata of a ledger.    BookKeeper: LedgerMetadataSerDe, DataFormats.proto
 *
 *   ledger => 'BookieMetadataFormatVersion' TAB version LF body
 *   body 3 => length:varint LedgerMetadataFormat
 *   body 2 => LedgerMetadataFormat in the text format
 *   body 1 => writeQuorum LF ensembleSize LF length LF (firstEntryId (TAB bookie)* LF)* (lastEntryId TAB 'CLOSED')?
 */
import { attempt } from '../../support/errors.ts'
import { exactInteger } from './integer.ts'
import { messageDecoder } from './protobuf.ts'
import { bytesField, messageField, parseTextMessage, stringField } from './protobuf-text.ts'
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
  readonly customMetadata?: readonly { readonly key?: string | undefined; readonly value?: Uint8Array | undefined }[]
}

const decode = messageDecoder<{ Ledger: LedgerMetadata }>(SCHEMA)
const MAGIC = Buffer.from('BookieMetadataFormatVersion\t')
const LINE_FEED = 0x0a
const DIGIT_ZERO = 0x30
const MAX_VARINT_BYTES = 4
const STATES: readonly unknown[] = ['OPEN', 'IN_RECOVERY', 'CLOSED']
const INTEGER = /^-?\d{1,19}$/

export function hasLedgerMagic(data: Uint8Array): boolean {
  return MAGIC.every((byte, i) => data[i] === byte)
}

/** Returns null for malformed metadata and for an unknown version. */
export function decodeLedger(data: Uint8Array): LedgerMetadata | null {
  if (!hasLedgerMagic(data) || data[MAGIC.length + 1] !== LINE_FEED) return null
  const read = [version1, version2, version3][formatVersion(data) - 1]
  const ledger = read?.(data.subarray(MAGIC.length + 2)) ?? null
  return ledger !== null && STATES.includes(ledger.state) ? ledger : null
}

function formatVersion(data: Uint8Array): number {
  return data[MAGIC.length]! - DIGIT_ZERO
}

function version3(body: Uint8Array): LedgerMetadata | null {
  for (let at = 0, length = 0; at < MAX_VARINT_BYTES && at < body.length; at++) {
    length |= (body[at]! & 0x7f) << (7 * at)
    if (body[at]! < 0x80) return at + 1 + length === body.length ? decode('Ledger', body.subarray(at + 1)) : null
  }
  return null
}

function version2(body: Uint8Array): LedgerMetadata | null {
  const message = parseTextMessage(body)
  if (message === null) return null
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
  const integers = [quorumSize, ensembleSize, length, ackQuorumSize, lastEntryId ?? '0', ctime ?? '0', ...firstEntryIds]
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

const V1_IN_RECOVERY = '-102'

function version1State(lastEntryId: string | undefined): string {
  if (lastEntryId === undefined) return 'OPEN'
  return lastEntryId === V1_IN_RECOVERY ? 'IN_RECOVERY' : 'CLOSED'
}

function version1(body: Uint8Array): LedgerMetadata | null {
  const [quorumSize = '', ensembleSize = '', length = '', ...lines] = Buffer.from(body).toString().trimEnd().split('\n')
  const rows = lines.map((line) => line.split('\t'))
  if (![quorumSize, ensembleSize, length, ...rows.map((row) => row[0]!)].every((text) => INTEGER.test(text))) {
    return null
  }
  const lastEntryId = rows.at(-1)?.[1] === 'CLOSED' ? rows.pop()![0] : undefined
  return {
    quorumSize: Number(quorumSize),
    ensembleSize: Number(ensembleSize),
    length,
    lastEntryId,
    state: version1State(lastEntryId),
    segment: rows.map(([firstEntryId, ...ensembleMember]) => ({ firstEntryId: firstEntryId!, ensembleMember })),
  }
}

/** The keys under which Pulsar names the topic of a ledger. */
const TOPIC_KEYS: readonly unknown[] = ['pulsar/managed-ledger', 'pulsar/compactedTopic', 'pulsar/delayedIndexTopic']

/** The Pulsar topic whose entries, cursor or compacted entries the ledger stores. */
export function topicOfLedger({ customMetadata = [] }: LedgerMetadata): string | null {
  const value = customMetadata.find(({ key }) => TOPIC_KEYS.includes(key))?.value
  return value === undefined ? null : topicName(Buffer.from(value).toString())
}

/** Parses `TENANT/NAMESPACE/persistent/ENCODED_NAME`. Before Pulsar 2.0, a cluster name follows the tenant. */
export function topicName(managedLedger: string): string {
  const [, namespace, name] = /^((?:[^/]+\/){2,3})persistent\/([^/]+)$/.exec(managedLedger) ?? []
  return name === undefined ? managedLedger : `persistent://${namespace}${urlDecode(name)}`
}

/** Decodes like Java's URLDecoder. Returns a malformed name unchanged. */
export function urlDecode(name: string): string {
  return attempt(() => decodeURIComponent(name.replaceAll('+', ' '))) ?? name
}

/** The most useful fields come first, because dump lines are truncated. */
export function readLedger(data: Uint8Array, password: 'shown' | 'redacted' = 'shown'): Decoded | null {
  const ledger = decodeLedger(data)
  if (ledger === null) return null
  const { state, segment = [], customMetadata = [] } = ledger
  const integer = (text: string | undefined): ExactInteger | null => (text ? exactInteger(BigInt(text)) : null)
  const created = new Date(Number(ledger.ctime))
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
    created: created.getTime() > 0 ? created.toISOString() : null,
    digestType: ledger.digestType ?? null,
    password: passwordText(ledger.password, password),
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
