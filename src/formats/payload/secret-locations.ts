/* The paths at which known applications keep secrets, each with a test of whether a value contains one. */

import { attempt } from '../../support/errors.ts'
import { GZIP_MAGIC } from '../compression/gzip-header.ts'
import { ddlVerdict, definitionVerdict } from './credentials/clickhouse.ts'
import { pulsarVerdict } from './credentials/pulsar.ts'
import { hasText, jsonVerdict, parseSettings, type Verdict } from './credentials/settings.ts'
import { configVerdict, securityVerdict } from './credentials/solr.ts'

type Classifier = (text: string, path: string, data: Uint8Array) => Verdict

/**
 * `part` is a substring of the path. It begins with a slash and has at least nine bytes, as secret-path.ts requires.
 * Without a classifier, the entire value is a secret.
 */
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
const STORM_PATH = /\/storm\/(credentials|secretkeys)\//
const STORM_MAGIC_BYTES = 4
const MAX_EMPTY_VALUE_BYTES = 1024

const storm: Classifier = (_text, path, data) => {
  const start = Buffer.from(data.subarray(0, STORM_MAGIC_BYTES)).toString('latin1')
  if (!STORM_PATH.test(path) && !STORM_VALUE.test(start)) return false
  return !STORM_EMPTY.equals(tryGunzip(data).subarray(0, STORM_EMPTY.length))
}

/** Returns the data unchanged if it is not gzip, or if it decompresses to more than an empty value could. */
function tryGunzip(data: Uint8Array): Uint8Array {
  if (data[0] !== GZIP_MAGIC[0]) return data
  return (
    attempt(() => process.getBuiltinModule('node:zlib').gunzipSync(data, { maxOutputLength: MAX_EMPTY_VALUE_BYTES })) ??
    data
  )
}

export const LEDGER_SECRET = 'a BookKeeper ledger password'

export const DDL_SECRET = 'a ClickHouse statement with credentials'

export const LOCATIONS: readonly SecretLocation[] = [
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
  return path.endsWith('/admin/configuration') ? pulsarVerdict(text) : false
}
