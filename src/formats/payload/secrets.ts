/*
 * Znodes in which known applications keep secrets. Locations are matched as path substrings, so that any chroot is
 * covered. A value without a credential is not a secret, and an unparsable value is treated as one.
 */
import { attempt } from '../../support/errors.ts'
import { GZIP_MAGIC } from '../compression/gzip-header.ts'
import { decodeLedger, hasLedgerMagic, readLedger } from './bookkeeper.ts'
import { ddlVerdict, definitionVerdict } from './credentials/clickhouse.ts'
import { pulsarVerdict } from './credentials/pulsar.ts'
import { hasText, jsonVerdict, parseSettings, type Verdict } from './credentials/settings.ts'
import { configVerdict, securityVerdict } from './credentials/solr.ts'
import type { Decoded } from './types.ts'

type Classifier = (text: string, path: string, data: Uint8Array) => Verdict

/** `part` begins with a slash and has at least nine bytes. Without a classifier, the entire value is a secret. */
type SecretLocation = readonly [part: string, holds: string, classify?: Classifier]

/** Other applications keep plain settings under `/config`, so only JSON is treated as Kafka's. */
const kafkaConfig =
  (credential: RegExp): Classifier =>
  (text) =>
    /^\s*\{/.test(text) ? jsonVerdict(text) : credential.test(text)

const kafkaToken: Classifier = (text) => hasText(parseSettings(text) ?? text)

/** Storm stores Thrift: plain, or compressed with gzip or zstd. Its oldest releases used Java serialization. */
const STORM_VALUE = /^(\x1f\x8b|\x28\xb5\x2f\xfd|\x0d\0\x01|\x1b|\xac\xed)/
/** A topology without credentials has an empty map as its first field. */
const STORM_EMPTY = Buffer.from('0d00010b0b00000000', 'hex')

const storm: Classifier = (_text, path, data) => {
  const start = Buffer.from(data.subarray(0, 4)).toString('latin1')
  if (!/\/storm\/(credentials|secretkeys)\//.test(path) && !STORM_VALUE.test(start)) return false
  return !STORM_EMPTY.equals(tryGunzip(data).subarray(0, STORM_EMPTY.length))
}

/** Returns the data unchanged if it is not gzip, or if it decompresses to more than an empty value could. */
function tryGunzip(data: Uint8Array): Uint8Array {
  if (data[0] !== GZIP_MAGIC[0]) return data
  return attempt(() => process.getBuiltinModule('node:zlib').gunzipSync(data, { maxOutputLength: 1024 })) ?? data
}

const LEDGER_SECRET = 'a BookKeeper ledger password'
const LEDGER_PATH = /\/(\d{2,4}\/\d{4}\/L\d{4}|ledgers\/L\d{10})$/
const DDL_SECRET = 'a ClickHouse statement with credentials'

const LOCATIONS: readonly SecretLocation[] = [
  ['/config/users/', 'Kafka SCRAM credentials', kafkaConfig(/SCRAM-/)],
  ['/config/brokers/', 'Kafka broker passwords', kafkaConfig(/password|secret|jaas\.config|keystore\.key/i)],
  ['/delegation_token/tokens/', 'a Kafka delegation token', kafkaToken],
  ['/security.json', 'Solr credentials', securityVerdict],
  ['/solr.xml', 'a password in solr.xml', configVerdict],
  ['/configs/', 'a password in a Solr config set', configVerdict],
  ['/task_queue/', DDL_SECRET, ddlVerdict],
  ['/metadata/', DDL_SECRET, definitionVerdict],
  ['/access/uuid/', DDL_SECRET, definitionVerdict],
  ['/admin/clusters/', 'the credentials of a Pulsar cluster', pulsarVerdict],
  ['/admin/policies/', 'credentials in Pulsar policies', pulsarVerdict],
  ['/admin/topic-policies/', 'credentials in Pulsar policies', pulsarVerdict],
  ['/admin/configuration', 'credentials in the configuration of Pulsar brokers', pulsarConfiguration],
  ['/RMDTSecretManagerRoot/', 'YARN delegation tokens or master keys', (_, path) => !YARN_COUNTER.test(path)],
  ['/AMRMTokenSecretManagerRoot', 'YARN master keys'],
  ['/ProxyCARoot/', 'the YARN proxy CA'],
  ['/RMAppRoot/', 'the credentials of a YARN application'],
  ['/ZKDTSMMasterKeyRoot/', 'a Hadoop token signing key'],
  ['/ZKDTSMTokensRoot/', 'a Hadoop delegation token'],
  ['/tokenauth/keys/', 'an HBase token signing key'],
  // This matches a ledger inside an undecoded transaction, where the value does not start with the header.
  ['/ledgers/', LEDGER_SECRET, (text) => /BookieMetadataFormatVersion\t[23]/.test(text)],
  ['/credentials/', 'Storm topology credentials', storm],
  ['/secretkeys/', 'Storm secret keys', storm],
]

const YARN_COUNTER = /\/RMDTSequentialNumber$/

function pulsarConfiguration(text: string, path: string): Verdict {
  return path.endsWith('/admin/configuration') && pulsarVerdict(text)
}

/**
 * Every path of a dump is searched, so only three bytes at every seventh position are sampled. The first nine bytes of
 * a `part` always contain one such sample. SAMPLES maps a sample's hash to one bit for each offset at which it occurs
 * in a `part`.
 */
const STRIDE = 7
const SAMPLES = new Uint8Array(1 << 13)
const PARTS = LOCATIONS.map(([part]) => new Uint8Array(Buffer.from(part)))
for (const part of PARTS) {
  for (let offset = 0; offset < STRIDE; offset++) SAMPLES[sampleAt(part, offset)]! |= 1 << offset
}

/** Hashes three bytes to the 13 bits of an index in SAMPLES. */
function sampleAt(bytes: Uint8Array, at: number): number {
  return Math.imul(bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16), 0x1e3779b1) >>> 19
}

/** Whether the path in [from, to) is a known location of secrets, regardless of its value. Allocates nothing. */
export function isSecretPath(bytes: Uint8Array, from: number, to: number): boolean {
  const samples = SAMPLES
  const stride = STRIDE
  for (let at = from + stride - 1; at + 3 <= to; at += stride) {
    for (let offsets = samples[sampleAt(bytes, at)]!, start = at; offsets !== 0; offsets >>= 1, start--) {
      if (offsets & 1 && startsWithLocation(bytes, start, to)) return true
    }
  }
  return isLedger(bytes, from, to) || isDdlEntry(bytes, from, to) || endsWith(bytes, from, to, SQL)
}

const SLASH = 0x2f
const LEDGER_PREFIX = 0x4c

/** BookKeeper's root path is configurable, but a ledger is always named `L` plus 4 or 10 digits. */
function isLedger(bytes: Uint8Array, from: number, to: number): boolean {
  if (to - 6 >= from && bytes[to - 5] === LEDGER_PREFIX && bytes[to - 6] === SLASH) return true
  return to - 12 >= from && bytes[to - 11] === LEDGER_PREFIX && bytes[to - 12] === SLASH
}

const QUERY = new Uint8Array(Buffer.from('/query-'))

/** The path of ClickHouse's DDL queue is configurable, but an entry is always named `query-` plus 10 digits. */
function isDdlEntry(bytes: Uint8Array, from: number, to: number): boolean {
  return endsWith(bytes, from, to - 10, QUERY)
}

/** ClickHouse keeps its named collections at any path, with this suffix. */
const SQL = new Uint8Array(Buffer.from('.sql'))

function endsWith(bytes: Uint8Array, from: number, to: number, suffix: Uint8Array): boolean {
  const start = to - suffix.length
  if (start < from) return false
  for (let i = suffix.length - 1; i >= 0; i--) if (bytes[start + i] !== suffix[i]) return false
  return true
}

function startsWithLocation(bytes: Uint8Array, start: number, to: number): boolean {
  // Check both ends of the nine bytes first: /state starts like /storm, and /brokers/ ends like /ledgers/.
  const last = STRIDE - 1
  if ((SAMPLES[sampleAt(bytes, start)]! & (SAMPLES[sampleAt(bytes, start + last)]! >> last)) === 0) return false
  for (let i = 0; i < PARTS.length; i++) {
    const part = PARTS[i]!
    if (start + part.length > to) continue
    let same = 0
    while (same < part.length && bytes[start + same] === part[same]) same++
    if (same === part.length) return true
  }
  return false
}

/** Describes the secret that a znode contains, if it is a known one. */
export function secretIn(path: Uint8Array | null, data: Uint8Array | null | undefined): string | undefined {
  if (path === null || !data?.length || !isSecretPath(path, 0, path.length)) return undefined
  if (hasLedgerMagic(data)) {
    const ledger = decodeLedger(data)
    return describeSecret(LEDGER_SECRET, ledger === null ? 'unparsable' : Boolean(ledger.password?.length))
  }
  const name = Buffer.from(path).toString()
  const text = Buffer.from(data).toString()
  if (/^\s*(\{\s*\}\s*)?$/.test(text)) return undefined
  if (LEDGER_PATH.test(name)) return describeSecret(LEDGER_SECRET, 'unparsable')
  if (isDdlEntry(path, 0, path.length)) return describeSecret(DDL_SECRET, ddlVerdict(text, name))
  for (const [part, holds, classify] of LOCATIONS) {
    const verdict = name.includes(part) && (classify?.(text, name, data) ?? true)
    if (verdict !== false) return describeSecret(holds, verdict)
  }
  return name.endsWith('.sql') ? describeSecret(DDL_SECRET, definitionVerdict(text)) : undefined
}

function describeSecret(holds: string, verdict: Verdict): string | undefined {
  if (verdict === 'unparsable') return `an unparsable value that may hold ${holds}`
  return verdict ? holds : undefined
}

/** The non-secret fields of a value, for formats that store the credential in a separate field. */
export function publicFields(data: Uint8Array | null): Decoded | null {
  return data && readLedger(data, 'redacted')
}
