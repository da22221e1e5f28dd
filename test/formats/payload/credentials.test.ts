/* The value decides whether a znode at a known place is a secret. The values are synthetic. */
import { gzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { secretIn } from '../../../src/formats/payload/secrets.ts'
import { ledgerMetadata } from '../../helpers/builders/ledger.ts'

const secret = (path: string, data: string | Buffer): string | undefined =>
  secretIn(Buffer.from(`/chroot${path}`), Buffer.from(data))

function decides(path: string, secrets: readonly (string | Buffer)[], harmless: readonly (string | Buffer)[]): void {
  test.each(secrets)('%s is a secret', (data) => expect(secret(path, data)).toMatch(/^(?!an unparsable)/))
  test.each(harmless)('%s is not a secret', (data) => expect(secret(path, data)).toBeUndefined())
}

const json = (...values: readonly unknown[]): readonly string[] => values.map((value) => JSON.stringify(value))

describe('a Pulsar cluster', () => {
  const parameters = (...texts: readonly string[]): readonly string[] =>
    json(...texts.map((authenticationParameters) => ({ serviceUrl: 'http://b:8080', authenticationParameters })))
  decides(
    '/admin/clusters/b',
    [
      ...parameters('token:abc', 'eyJhbGci.e30.abc', '{"token":"abc"}', 'userId:u,password:abc', 'user:abc'),
      ...parameters('{"privateKey":"data:application/json;base64,e30=","issuerUrl":"https://i"}'),
      ...parameters('keyStoreType:JKS,keyStorePath:/k.jks,keyStorePassword:abc', 'file:///a,token:abc'),
      ...json({ brokerClientTlsTrustStorePassword: 'abc' }, { brokerClientTlsKeyStorePassword: 'abc' }),
    ],
    [
      ...parameters('', 'token:', 'file:///etc/token', 'tlsCertFile:/c.pem,tlsKeyFile:/k.pem', '{}'),
      ...parameters('{"privateKey":"file:///key.json","issuerUrl":"https://i","audience":"a"}'),
      ...json({ authenticationPlugin: 'a.b.AuthenticationToken', brokerClientTlsKeyStorePassword: '' }),
      ...json({ authenticationParameters: null, brokerClientKeyFilePath: '/k.pem' }),
    ],
  )
})

describe('Pulsar policies', () => {
  const offload = (...policies: readonly unknown[]): readonly string[] =>
    json(...policies.map((one) => ({ offload_policies: one })))
  decides(
    '/admin/policies/t/n',
    offload(
      { managedLedgerOffloadCredentialSecret: 'abc' },
      { managedLedgerExtraConfigurations: { 'fs.s3a.secret.key': 'abc' } },
    ),
    [
      ...offload({ s3ManagedLedgerOffloadCredentialId: 'id', s3ManagedLedgerOffloadCredentialSecret: '' }),
      ...offload({ gcsManagedLedgerOffloadServiceAccountKeyFile: '/key.json' }),
      ...json({ auth_policies: { namespace_auth: { 'top-secret': ['produce'] } }, encryption_required: true }),
    ],
  )
  decides('/admin/configuration', json({ brokerClientAuthenticationParameters: 'token:abc' }), json({ a: '1' }))
  decides('/admin/topic-policies/local/t/n/persistent/x', offload({ s3ManagedLedgerOffloadCredentialSecret: 'a' }), [])
})

describe('a ClickHouse statement', () => {
  const entries = (...queries: readonly string[]): readonly string[] =>
    queries.map((query) => `version: 5\nquery: ${query.replace(/['\\]/g, '\\$&')}\nhosts: ['a:9000']\ninitiator: a\n`)
  const tables = (...engines: readonly string[]): readonly string[] =>
    entries(...engines.map((engine) => `CREATE TABLE d.t ON CLUSTER c (\`password\` String) ENGINE = ${engine}`))
  decides(
    '/clickhouse/task_queue/ddl/query-0000000003',
    [
      ...tables("MySQL('h:3306', 'd', 't', 'u', 'abc')", "PostgreSQL('h', d, t, 'u', 'a\\'b', 'public')"),
      ...tables("MySQL(named, password = 'abc')", "S3('https://b/k', 'AKIA1', 'abc', 'CSV')", "Redis('h', 0, 'abc')"),
      ...tables("Kafka SETTINGS kafka_sasl_password = 'abc'", "URL('https://u:abc@h/x', CSV)"),
      ...tables("ODBC('DSN=x;PWD=abc', 'd', 't')", "AzureBlobStorage('AccountName=a;AccountKey=abc', 'c', 'b')"),
      ...entries("CREATE DATABASE d ON CLUSTER c ENGINE = MySQL('h', 'd', 'u', 'abc')"),
      ...entries("CREATE USER u ON CLUSTER c IDENTIFIED WITH sha256_hash BY 'abc' SALT 'x'"),
      ...entries("CREATE DICTIONARY x (a UInt8) SOURCE(CLICKHOUSE(USER 'u' PASSWORD 'abc'))"),
      ...entries("CREATE NAMED COLLECTION n AS secret_access_key = 'abc'"),
      ...entries("ALTER NAMED COLLECTION n SET key = 'abc'"),
      ...tables("NATS SETTINGS nats_token = 'abc'"),
      ...entries("CREATE TABLE t AS remote('h', d.t, 'u', 'abc')"),
    ],
    [
      ...tables("MySQL('h:3306', 'd', 't', 'u', '')", 'MySQL(named)', "MySQL(named, table = 't')"),
      ...tables("ReplicatedMergeTree('/t/{shard}', '{replica}') PARTITION BY 'x' ORDER BY password"),
      ...tables("S3('https://b/k', 'CSV', 'gzip')", "S3('https://b/k', NOSIGN, 'CSV')", "Distributed('c', 'd', 't')"),
      ...entries("CREATE DATABASE d ENGINE = PostgreSQL('h', 'd', 'u', '', 'public')", 'DROP TABLE d.passwords'),
      ...entries('CREATE USER u IDENTIFIED WITH no_password', "CREATE DICTIONARY x SOURCE(MYSQL(PASSWORD ''))"),
    ],
  )
  test('the status of a host and the znodes of other applications are not secrets', () => {
    expect(secret('/task_queue/ddl/query-0000000003/finished/a:9000', '0\n')).toBeUndefined()
    expect(secret('/jobs/query-0000000003', '\0\0')).toBeUndefined()
  })
})

describe('a ClickHouse definition', () => {
  decides(
    '/any/n1.sql',
    ["CREATE NAMED COLLECTION n1 AS password = 'abc', user = 'u'"],
    ["CREATE NAMED COLLECTION n2 AS url = 'x'", 'CREATE FUNCTION f AS x -> (x + 1)\n', "-- it's a script"],
  )
  decides(
    '/clickhouse/access/uuid/5f2a9c3e-7b1d-4e68-9a40-c3d2e1f0a7b6',
    ["ATTACH USER u IDENTIFIED WITH sha256_hash BY 'abc' SALT 'x';\nATTACH GRANT SELECT ON *.* TO u;\n"],
    ['ATTACH ROLE r;\n', 'ATTACH USER u IDENTIFIED WITH no_password;\n'],
  )
  decides(
    '/db/shop/metadata/t',
    [
      "ATTACH TABLE _ UUID '1'\n(\n    `a` Int8\n)\nENGINE = MySQL('h:3306', 'd', 't', 'u', 'abc')\n",
      "CREATE DICTIONARY _ UUID '1' (a UInt8) SOURCE(CLICKHOUSE(USER 'u' PASSWORD 'abc'))",
    ],
    ["ATTACH TABLE _ UUID '1'\n(\n    `password` String\n)\nENGINE = Memory\n", '{"owner":"it\'s mine"}'],
  )
})

describe('a Solr config set', () => {
  decides(
    '/configs/books/conf/data-config.xml',
    [
      "<dataSource user='u' password = 'abc'/>",
      '<lst><str name="password">abc</str></lst>',
      '<str name="httpBasicAuthPassword"><![CDATA[abc]]></str>',
      '<c><password>abc</password></c>',
      '<c><!-- <dataSource password="abc"/> --></c>',
      '<dataSource url="jdbc:mysql://h/d?user=u&amp;password=abc"/>',
      '<dataSource url="jdbc:oracle:thin:scott/abc@h:1521:x"/>',
      `<dataSource password="\${db.password:abc}"/>`,
      Buffer.from('\ufeff<dataSource password="abc"/>', 'utf16le'),
    ],
    [
      '<dataSource user="u" password=""/>',
      `<dataSource password="\${dataimporter.request.password}" url="jdbc:mysql://h:3306/d"/>`,
      '<schema><field name="password" type="string"/> text <filter fillerToken="_"/></schema>',
      '<lst><str name="password"></str><str name="passwordsFile">p.txt</str><str name="fl">password</str></lst>',
      '\ufeff<?xml version="1.0"?>\n<config/>\n',
    ],
  )
  decides('/configs/books/configoverlay.json', json({ userProps: { 'db.password': 'abc' } }), ['["a"]'])
  decides('/configs/books/solrcore.properties', ['a=1\ndb.password=abc\n'], ['db.password=\na=1'])
  decides('/configs/books/stopwords.txt', [], ['password=x'])
})

describe("Solr's security.json", () => {
  const authentication = (...values: readonly unknown[]): readonly string[] =>
    json(...values.map((one) => ({ authentication: one, authorization: { 'user-role': { secret: 'admin' } } })))
  decides(
    '/security.json',
    authentication({ schemes: [{ credentials: { u: 'hash' } }] }, { jwk: { kty: 'oct', k: 'abc' } }),
    authentication(
      { class: 'solr.KerberosPlugin' },
      { class: 'solr.BasicAuthPlugin', credentials: {}, forwardCredentials: true },
      { jwk: { kty: 'RSA', n: 'abc', e: 'AQAB' } },
    ),
  )
})

describe('Kafka, YARN, Storm and BookKeeper', () => {
  const config = (one: unknown): readonly string[] => json({ version: 1, config: one })
  decides('/config/brokers/1', config({ 'ssl.keystore.key': 'abc' }), config({ 'ssl.key.password': '' }))
  decides('/config/users/u', config({ 'SCRAM-SHA-256': 'salt=abc' }), config({ 'SCRAM-SHA-256': '' }))
  decides('/RMDTSecretManagerRoot/RMDTSequentialNumber', [], ['\0\0\0\u0007'])
  const thrift = (hex: string): Buffer => gzipSync(Buffer.from(`0d00010b0b${hex}00`, 'hex'))
  test('a topology is a secret only if it has credentials', () => {
    expect(secret('/storm/credentials/t', thrift('0000000100000001610000000162'))).toContain('Storm')
    expect(secret('/storm/credentials/t', thrift('00000000'))).toBeUndefined()
  })
  test('a ledger is a secret only if it has a password', () => {
    expect(secret('/000/0000/0000/0000/L0001', ledgerMetadata({ password: 'abc' }))).toContain('ledger password')
    expect(secret('/000/0000/0000/0000/L0001', ledgerMetadata())).toBeUndefined()
  })
})

const PLACES: readonly (readonly [path: string, unparsable: string])[] = [
  ['/config/users/u', '{"config":{"SCR'],
  ['/config/brokers/1', '{"config":{"ssl.'],
  ['/security.json', '{"authentication":'],
  ['/configs/a/solrconfig.xml', '<dataSource pass'],
  ['/task_queue/ddl/query-0000000001', '\u001f\u008b'],
  ['/task_queue/ddl/query-0000000001', "version: 1\nquery: CREATE TABLE t ENGINE = Other(\\'ab"],
  ['/admin/clusters/b', '{"authenticationPara'],
  ['/admin/policies/t/n', 'abc'],
  ['/ledgers/00/0000/L0001', 'BookieMetadataFormatVersion\t4\n'],
  ['/ledgers/00/0000/L0001', 'abc'],
]

test.each(PLACES)('%s with %j cannot be parsed and is withheld', (path, data) => {
  expect(secret(path, data)).toMatch(/^an unparsable value that may hold /)
})

test('an empty object is not a secret at any path', () => {
  const others = '/delegation_token/tokens/x /RMAppRoot/a /ZKDTSMTokensRoot/DT_1 /tokenauth/keys/1 /storm/secretkeys/a'
  for (const path of [...PLACES.map(([path]) => path), ...others.split(' ')]) {
    for (const data of ['{}', '{ }\n', '\n']) expect(secret(path, data), path).toBeUndefined()
  }
})

test.each([
  ['/admin/clusters/b', Buffer.from('{"a":1,"authenticationParameters":"token:hunter2","b":[]}')],
  ['/configs/a/b.xml', Buffer.from('<a><b user="u" password="hunter2"/><c/></a>')],
  [
    '/ddl/query-0000000001',
    Buffer.from("version: 1\nquery: CREATE TABLE t ENGINE = MySQL(h, d, t, u, \\'hunter2\\')\n"),
  ],
  ['/L0000000001', ledgerMetadata({ password: 'hunter2', managedLedger: 't/n/persistent/a' })],
])('a truncated value of %s does not reveal its secret', (path, data) => {
  for (let end = data.indexOf('hunter2') + 1; end <= data.length; end++) {
    expect(secret(path, data.subarray(0, end)), String(end)).toBeDefined()
  }
})
