import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { redactFlag, redactLine, redactLog, SUSPECT } from '../../../../src/config/redact-log.ts'
import { knownSecrets } from '../../../../src/operations/diagnose/collect/known-secrets.ts'
import { redactProperties } from '../../../../src/operations/diagnose/collect/redact-properties.ts'
import { PatternSearch } from '../../../../src/support/pattern-search.ts'
import { SECRET_WORD } from '../../../../src/support/secrets.ts'
import { diagnoseFiles, recording } from '../../../helpers/fixtures/server-logs.ts'

const HASH = 'D/InIHSb7yEEbrWz8b9l71RjZJU='

test.each([
  ['INFO - zookeeper.ssl.keyStore.password=open sesame', 'INFO - zookeeper.ssl.keyStore.password=[redacted]'],
  ['INFO - ssl.trustStore.password = sesame\r', 'INFO - ssl.trustStore.password = [redacted]\r'],
  ['INFO - keyStore.password set to sesame', 'INFO - keyStore.password set to [redacted]'],
  [
    'Picked up JAVA_TOOL_OPTIONS: -Djavax.net.ssl.keyStorePassword=sesame -Xmx1g',
    'Picked up JAVA_TOOL_OPTIONS: -Djavax.net.ssl.keyStorePassword=[redacted] -Xmx1g',
  ],
  ['INFO password: sesame (org.apache.zookeeper.Login)', 'INFO password: [redacted] (org.apache.zookeeper.Login)'],
  ['+ export ZOO_SERVER_PASSWORDS=sesame,other', '+ export ZOO_SERVER_PASSWORDS=[redacted]'],
  ['AWS_SECRET_ACCESS_KEY=sesame', 'AWS_SECRET_ACCESS_KEY=[redacted]'],
  ['required user_bob="open sesame" user_eve="x";', 'required user_bob="[redacted]" user_eve="[redacted]";'],
  ['{"log":"a.password=open sesame\\n","stream":"stdout"}', '{"log":"a.password=[redacted]\\n","stream":"stdout"}'],
  ['{"password":"sesame","level":"INFO"}', '{"password":"[redacted]","level":"INFO"}'],
  ['fetching https://bob:ses@me@example.org/a', 'fetching https://bob:[redacted]@example.org/a'],
  ['start.sh --keystore-password sesame --verbose', 'start.sh --keystore-password [redacted] --verbose'],
  ['curl -s -u backup:sesame https://example.org', 'curl -s -u backup:[redacted] https://example.org'],
  ['GET https://example.org/a?sv=1&sig=sesame&x=1', 'GET https://example.org/a?sv=1&sig=[redacted]&x=1'],
  ['sshpass -p sesame ssh zk1 failed', 'sshpass -p [redacted] ssh zk1 failed'],
  ['Authorization: digest bob:sesame', 'Authorization: digest [redacted]'],
  ['Line 4: expected [option key], found [sesame]', 'Line 4: expected [option key], found [[redacted]]'],
  [
    `, '/app,#736573616d65,v{s{31,s{'digest,'bob:${HASH}}}},F`,
    ", '/app,#[redacted],v{s{31,s{'digest,'bob:[redacted]}}},F",
  ],
  [
    'Dumping request buffer for request type create: 0x736573',
    'Dumping request buffer for request type create: 0x[redacted]',
  ],
  ['not an SSL/TLS record: 0000002d736573616d65', 'not an SSL/TLS record: 0000002d'],
])('%j is redacted', (line, expected) => {
  expect(redactLog(`first\n${line}\nlast`, [])).toBe(`first\n${expected}\nlast`)
})

test.each([
  'java.io.IOException: keystore password was incorrect',
  'ssl.keyStore.passwordPath=/etc/zookeeper/password',
  'Expiring session 0x100000000000001, timeout of 4000ms exceeded',
  '#011at org.apache.zookeeper.server.ZooKeeperServer.run(ZooKeeperServer.java:1)',
  'Server environment:user.name=zookeeper',
  '\tat java.util.StringTokenizer.nextToken(StringTokenizer.java:349)',
])('%j is kept', (line) => {
  expect(redactLog(line, [])).toBe(line)
})

test('a configured password is removed without its name, but not from class names and paths', () => {
  const known = knownSecrets('ssl.keyStore.password=zookeeper\n', ['-Da.password=s3(ret!'], new Map())
  expect(redactLog('bad value "s3(ret!" or zookeeper in org.apache.zookeeper.Foo, /var/lib/zookeeper', known)).toBe(
    'bad value "[redacted]" or [redacted] in org.apache.zookeeper.Foo, /var/lib/zookeeper',
  )
})

test('a configuration keeps its lines and loses its passwords and comments', () => {
  const config = [
    '# the old password was sesame',
    'ssl.keyStore.password sesame\\',
    '  sesame',
    `DigestAuthenticationProvider.superDigest:super:${HASH}\r`,
    'ssl.keyStore.passwordPath=/etc/password',
    'server.1=zk1:2888:3888',
  ]
  expect(redactProperties(config.join('\n')).split('\n')).toEqual([
    '#',
    'ssl.keyStore.password [redacted]',
    '',
    'DigestAuthenticationProvider.superDigest:[redacted]\r',
    ...config.slice(4),
  ])
})

test.each([
  '-Dnewrelic.config.license_key=',
  '-Dssl.keystore.storepass=',
  '-Dldap.bindPw=',
  '-Dotel.exporter.otlp.headers=',
  '-Dsentry.dsn=',
  '-Dzookeeper.ssl.vendor.pin=',
  '-Dzookeeper.DigestAuthenticationProvider.superDigest=',
  '-javaagent:/opt/agent.jar=',
  '-agentlib:profiler=',
  '-Xrunagent:',
  '-XX:OnOutOfMemoryError=',
  '-XX:OnError=',
])('%s keeps only its name, also in a log', (name) => {
  expect(redactFlag(`${name}team=open sesame`)).toBe(`${name}[redacted]`)
  const line = (value: string) => `Picked up JAVA_TOOL_OPTIONS: -Xmx1g ${name}${value} -Xms1g`
  expect(redactLog(line('https://sesame@example.org/1'), [])).toBe(line('[redacted]'))
})

test.each([
  '-Xmx1.5g',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=50',
  '-XX:OnOutOfMemoryError=kill -9 %p',
  '-XX:HeapDumpPath=/var/dumps',
  '-Xlog:gc*:file=/var/log/gc.log',
  '-Djute.maxbuffer=4194304',
  '-Dzookeeper.4lw.commands.whitelist=srvr,mntr',
  '-Dzookeeper.connection_throttle_tokens=100',
  '-Dzookeeper.log.dir=/var/log/zookeeper',
  '-Dcom.sun.management.jmxremote',
  '-javaagent:/opt/agent.jar',
])('%s is known not to be a secret', (flag) => {
  expect(redactFlag(flag)).toBe(flag)
})

test('an unknown setting or variable keeps only its name, and its value is not removed from other messages', () => {
  const config = 'vendor.pin=sesame\\\n  sesame\n\nmetricsProvider.dsn zk1.example.org\nauthProvider.1=a.Provider\n'
  expect(redactProperties(config)).toBe(
    'vendor.pin=[redacted]\n\n\nmetricsProvider.dsn [redacted]\nauthProvider.1=a.Provider\n',
  )
  const known = knownSecrets(config, [], new Map([['SENTRY_DSN', 'sesame']]))
  expect(redactLog('zookeeper.vendor.pin=sesamesesame, SENTRY_DSN=sesame on zk1.example.org', known)).toBe(
    '[redacted], [redacted] on zk1.example.org',
  )
})

test('generated passwords survive in no setting, flag or logged setting', () => {
  const alphabet = 'abcXYZ019 !"#$%&\'()*+,./:;<=>?@[]^_`{|}~'
  let seed = 38
  const next = (): number => (seed = (seed * 48_271) % 2_147_483_647)
  for (let run = 0; run < 300; run++) {
    const password = `QQ${Array.from({ length: next() % 20 }, () => alphabet[next() % alphabet.length]).join('')}QQ`
    const setting = `ssl.quorum.keyStore.password=${password}`
    const outputs = [
      redactProperties(setting),
      redactFlag(`-Dzookeeper.${setting}`),
      redactLog(`INFO - ${setting}`, []),
    ]
    expect(outputs.join('\n'), password).not.toContain('QQ')
  }
})

test('the search for suspect lines finds and redacts what a test of each line does', async () => {
  const search = new PatternSearch(SUSPECT)
  const plainSource = `${SECRET_WORD}|${SUSPECT}`
  const plainSuspect = new RegExp(plainSource, 'i')
  const everyStart = new RegExp(`(?=${SUSPECT})`, 'gi')
  // The generator supports no lookarounds.
  const word = fc.stringMatching(new RegExp(`^(?:${plainSource.replace(/\(\?<?!\[.+?\]\)/g, '')})$`))
  const piece = fc.oneof(
    word,
    word.map((text) => text.toUpperCase()),
    word.map((text) => text.slice(0, -1)),
    // The last three have a letter or "=" in their low bits.
    fc.constantFrom('\n', '\r\n', ' ', '=sesame', ': sesame', 'a', '=', '{', '\0', '\xe1', '\xbd', '\u0161'),
  )
  const expectPlainResult = (text: string): void => {
    const starts: number[] = []
    search.scan(text, (at) => {
      starts.push(at)
      return at + 1
    })
    expect(starts).toEqual([...text.matchAll(everyStart)].map(({ index }) => index))
    const plainLines = text.split('\n').map((line) => (plainSuspect.test(line) ? redactLine(line) : line))
    expect(redactLog(text, [])).toBe(plainLines.join('\n'))
  }
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 30, size: 'max' }), (pieces) => expectPlainResult(pieces.join(''))),
    { seed: 1 },
  )
  // The search reads 64 KiB at a time.
  for (let before = 0; before <= 4; before++) expectPlainResult(`${'.'.repeat(65_535 - before)}\npwd=sesame\n-Da=b`)
})

test.each(['digest-mismatch', 'plaintext-client', 'quorum-sasl', 'untrusted-peer'])(
  'the recording of %s has the same findings after redaction',
  { tags: ['slow'] },
  async (incident) => {
    const logs = Object.entries(recording('3.9.5', incident))
    const findingsOf = async (convert: (log: string) => string) => {
      const { findings } = await diagnoseFiles(
        Object.fromEntries(logs.map(([name, log]) => [`${name}.log`, convert(log)])),
      )
      return findings.map(({ code, variant, line, count }) => [code, variant, line, count])
    }
    expect(await findingsOf((log) => redactLog(log, []))).toEqual(await findingsOf((log) => log))
    expect(logs.map(([, log]) => redactLog(log, [])).join('')).not.toMatch(/,#[0-9a-f]|record: [0-9a-f]{9}/)
  },
)
