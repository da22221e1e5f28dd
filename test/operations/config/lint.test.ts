import { appendFileSync, cpSync, mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { reachesLevel } from '../../../src/cli/flags/lint.ts'
import { type LintOptions, type LintResult, lintConfigs } from '../../../src/operations/config/lint.ts'
import { sarifText } from '../../../src/render/config/sarif.ts'
import { SOUND, TYPICAL_CONFIGS } from '../../config/typical-configs.ts'
import { ROOT, zkops } from '../../helpers/cli/run.ts'

let root: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'zkops-lint-'))
})
afterEach(() => rmSync(root, { recursive: true }))

const SERVERS = [1, 2, 3].map((id) => `server.${id}=zk${id}.example:2888:3888;2181\n`).join('')
const config = (rest = SERVERS): string => `tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=${root}/data\n${rest}`

function write(name: string, text: string): string {
  const file = join(root, name)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
  return file
}

function writeMembers(text: (id: number) => string): void {
  for (const id of [1, 2, 3]) {
    write(`${id}/zoo.cfg`, text(id))
    write(`${id}/myid`, `${id}\n`)
  }
}

function lint(options: Partial<LintOptions> = {}): Promise<LintResult> {
  const { signal } = new AbortController()
  return lintConfigs({ paths: [root], checkFiles: false, resolve: false, detect: false, signal, ...options })
}

const codes = ({ findings }: LintResult): readonly string[] => [...new Set(findings.map(({ code }) => code.slice(7)))]

describe('on a machine that is not the server', () => {
  test.each(['zoo.cfg', 'config/zookeeper.properties', 'conf/zookeeper.conf'])(
    '%s is accepted without myid',
    async (name) => {
      write(name, config(`clientPort=2181\n${SERVERS.replaceAll(';2181', '')}`))
      const result = await lint()
      expect(result.verdicts.map(({ serverError }) => serverError)).toEqual(Array(7).fill(null))
      expect(result.findings.filter(({ key }) => key === 'myid')).toMatchObject([
        { code: 'config.not-checked', severity: 'info' },
      ])
      expect(codes(result).filter((code) => /autocreate|jvm/.test(code))).toEqual(['jvm-flags-not-checked'])
    },
  )

  test('a myid without a number is named instead of zoo.cfg', async () => {
    write('zoo.cfg', config('clientPort=2181\n'))
    const myid = write('data/myid', 'replace this text\n')
    const rejection = (await lint()).findings.find(({ code }) => code === 'config.rejected')
    expect(rejection).toMatchObject({ key: 'myid', remedy: expect.stringContaining(myid) })
    expect(rejection?.message).toContain(`rejects ${myid}: serverid replace this text is not a number`)
  })

  test('myid is required with --check-files, and where dataDir exists', async () => {
    write('zoo.cfg', config())
    expect((await lint({ checkFiles: true })).serverError).toBe('myid file is missing')
    mkdirSync(join(root, 'data'))
    expect((await lint()).serverError).toBe('myid file is missing')
  })

  test('a client port is rejected only if it is wrong for every id', async () => {
    write('zoo.cfg', config(`clientPort=2182\n${SERVERS}`))
    expect((await lint()).serverError).toContain('is different from client address')
    write('zoo.cfg', config(`clientPort=2181\n${SERVERS.replace(';2181', ';2182')}`))
    expect((await lint()).accepted).toBe(true)
  })

  test('a dynamic file is missing only if its directory exists', async () => {
    write('zoo.cfg', config(`admin.enableServer=false\ndynamicConfigFile=${root}/conf/zoo.cfg.dynamic\n`))
    const { serverError, findings } = await lint()
    expect([serverError, findings.filter(({ severity }) => severity === 'error')]).toEqual([null, []])
    expect(findings).toContainEqual(expect.objectContaining({ code: 'config.not-checked', key: 'dynamicConfigFile' }))
    mkdirSync(join(root, 'conf'))
    expect((await lint()).accepted).toBe(false)
  })

  test('members keep their own ids when this machine has the same dataDir', async () => {
    writeMembers(() => config())
    write('data/myid', '9\n')
    expect(codes(await lint())).not.toContain('myid')
  })
})

test('a wildcard as the own address adds only wildcard-host, and hides no real difference', async () => {
  writeMembers(() => config())
  const before = codes(await lint())
  writeMembers((id) => config().replace(`zk${id}.example`, '0.0.0.0'))
  expect(codes(await lint()).filter((code) => !before.includes(code))).toEqual(['wildcard-host'])
  write('3/zoo.cfg', config().replace('zk1.example', 'other.example'))
  expect(codes(await lint())).toContain('server-lists-differ')
})

test('a dynamic file is checked as a membership', async () => {
  expect(codes(await lint({ paths: [write('zoo.cfg.dynamic', SERVERS)] }))).toEqual(['dynamic-file'])
  expect((await lint({ paths: [write('zoo.cfg.dynamic', 'server.1=zk1:x:y\n')] })).accepted).toBe(false)
})

test('an empty directory is reported as such and cannot be ignored', async () => {
  expect((await lint({ ignore: ['rejected'] })).findings).toMatchObject([
    { message: expect.stringMatching(/^no configuration in /) },
  ])
})

test('an oversized file is refused with the limit', async () => {
  truncateSync(write('zoo.cfg', ''), 2 ** 30)
  await expect(lint()).rejects.toMatchObject({ code: 'input.too-long', message: expect.stringMatching(/16 ?MiB/) })
})

test.each([SERVERS, SERVERS.replaceAll(';2181', '')])('the remedy names trailing whitespace (%#)', async (servers) => {
  const file = write('zoo.cfg', config(servers.replace('\n', ' \n')))
  expect((await lint()).findings.find(({ code }) => code === 'config.rejected')?.remedy).toBe(
    `server.1 on line 5 has trailing whitespace. Remove it with: zkops config fmt ${file}`,
  )
})

test.each(['java.env', 'zookeeper-env.sh', 'environment'])('the remedies for %s work as printed', async (name) => {
  write('zoo.cfg', config())
  write(name, 'ZOOCFGDIR=/etc/zookeeper/conf\n')
  const before = await lint()
  for (const { remedy } of before.findings) {
    const match = /Append this line to (\S+): (.*)$/.exec(remedy ?? '')
    if (match !== null) appendFileSync(join(root, match[1]!), `${match[2]}\n`)
  }
  const fixed = ['db-autocreate', 'datadir-autocreate', 'no-heap-size']
  expect([...codes(await lint()), ...fixed].sort()).toEqual([...codes(before)].sort())
})

test("the launcher's default heap overrides MaxRAMPercentage", async () => {
  write('zoo.cfg', config())
  write('java.env', 'SERVER_JVMFLAGS=-XX:MaxRAMPercentage=75\n')
  expect((await lint()).findings.find(({ code }) => code === 'config.no-heap-size')?.message).toContain(
    '1000 MB and overrides -XX:MaxRAMPercentage=75',
  )
})

test('--check-files compares the heap with the data', { tags: ['slow'] }, async () => {
  cpSync(join(ROOT, 'test/fixtures/examples'), join(root, 'data/version-2'), { recursive: true })
  write('zoo.cfg', config('clientPort=2181\n'))
  write('java.env', 'JVMFLAGS=-Xmx64k\n')
  expect((await lint({ checkFiles: true })).findings).toContainEqual(
    expect.objectContaining({ code: 'config.heap-too-small', level: 'ERROR' }),
  )
  write('java.env', 'JVMFLAGS=-Xmx1g\n')
  expect(codes(await lint({ checkFiles: true }))).not.toContain('heap-too-small')
})

test('a suppression comment applies to its own member only', async () => {
  writeMembers(
    (id) => `${id === 1 ? '# zkops-ignore: log-device, config.no-autopurge -- One disk.\r\n' : ''}${config()}`,
  )
  const { findings, ignored } = await lint()
  expect(ignored.map(({ code, member }) => `${member} ${code}`).sort()).toEqual([
    '1 config.log-device',
    '1 config.no-autopurge',
  ])
  expect(findings.filter(({ code }) => code === 'config.log-device').map(({ member }) => member)).toEqual(['2', '3'])
})

test('a misspelled code is reported', async () => {
  write('zoo.cfg', `# zkops-ignore: log-devise\n${config()}`)
  expect(codes(await lint())).toEqual(expect.arrayContaining(['invalid-suppression', 'log-device']))
  await expect(lint({ ignore: ['log-devise'] })).rejects.toMatchObject({
    code: 'usage',
    hint: 'Did you mean config.log-device?',
  })
})

test.each([
  ['ERROR', 'error', 'error high medium warning low info'],
  ['HIGH', 'warning', 'high medium warning low info'],
  ['MEDIUM', 'warning', 'medium warning low info'],
  ['LOW', 'info', 'low info'],
  ['INFO', 'info', 'info'],
] as const)('level %s (%s) fails on: %s', (level, severity, expected) => {
  const thresholds = ['never', 'error', 'high', 'medium', 'warning', 'low', 'info'] as const
  expect(thresholds.filter((one) => reachesLevel([{ code: '', message: '', level, severity }], one)).join(' ')).toBe(
    expected,
  )
})

test('a finding of all members is reported once', async () => {
  writeMembers((id) => config() + (id === 2 ? 'forceSync=no\n' : ''))
  const result = await lint({ ignore: ['not-secured'] })
  const { stdout } = await zkops(['config', 'lint', '.', '--verbose', '--ignore', 'not-secured'], { cwd: root })
  expect(stdout.match(/\[config\.[\w-]+\]/g)).toHaveLength(codes(result).length)
  expect(stdout).toMatch(/^all 3 members .*\n2\/zoo\.cfg\n.*force-sync/s)
  const { results } = JSON.parse(sarifText(result, [], '1')).runs[0]
  expect(results).toHaveLength(codes(result).length)
  expect(results[0].locations).toHaveLength(3)
})

describe('the text output', () => {
  const run = (...flags: readonly string[]) => zkops(['config', 'lint', '.', ...flags], { cwd: root })
  const printed = (stdout: string): readonly string[] => stdout.match(/(?<=\[config\.)[\w-]+(?=\])/g) ?? []

  test.each(TYPICAL_CONFIGS)('fits 24 lines and shows only the risks: $name', async ({ lines, javaEnv, expected }) => {
    write('zoo.cfg', lines.join('\n'))
    if (javaEnv !== undefined) write('java.env', javaEnv)
    const { exitCode, stdout } = await run()
    expect([printed(stdout), exitCode]).toEqual([expected, expected.length === 0 ? 0 : 1])
    expect(stdout.trimEnd().split('\n').length).toBeLessThanOrEqual(24)
  })

  test('is ordered by level across files, and groups what some members share', async () => {
    const extra = ['', 'snapcount=5', 'snapcount=5', 'snapshot.trust.empty=true']
    writeMembers((id) => [...SOUND, extra[id], 'digest.enabled=false'].join('\n'))
    const { stdout } = await run()
    expect(printed(stdout)).toEqual(['trust-empty', 'unknown-key', 'digest-off'])
    expect(stdout).toMatch(/\n3\/zoo\.cfg\n.*trust-empty.*\n1\/zoo\.cfg, 2\/zoo\.cfg\n.*unknown-key.*\nall 3 members /s)
  })

  test('names what was not checked, and shows notes that are requested or fail the run', async () => {
    write('zoo.cfg', SOUND.join('\n'))
    expect((await run()).stdout).toMatch(
      /\nnot checked: myid, JVM flags\naccepted by 3\.9: .* 0 warnings, \d+ notes \(--verbose/,
    )
    expect(printed((await run('--verbose')).stdout)).toEqual(expect.arrayContaining(['log-device', 'not-checked']))
    const failing = printed((await run('--fail-on', 'low')).stdout)
    expect([failing.includes('log-device'), failing.includes('not-checked')]).toEqual([true, false])
  })
})

describe('one cause gives one finding', () => {
  const warnings = async (ignore: readonly string[] = []): Promise<readonly string[]> =>
    (await lint({ ignore })).findings.flatMap(({ severity, level, code }) =>
      severity === 'info' ? [] : `${level} ${code.slice(7)}`,
    )

  test.each([
    ['admin.enableServer', ['admin.enableServer=true'], 'ERROR admin-exposed', 'ERROR admin-restore'],
    ['autopurge.purgeInterval', ['autopurge.purgeinterval=1'], 'HIGH unknown-key', 'HIGH no-autopurge'],
    ['autopurge.purgeInterval', ['zookeeper.autopurge.purgeInterval=1'], 'HIGH ineffective-key', 'HIGH no-autopurge'],
    ['admin.enableServer', ['admin.serveraddress=127.0.0.1'], 'ERROR unknown-key', 'ERROR admin-exposed'],
    ['skipACL', ['skipACL=yes', 'reconfigEnabled=true'], 'ERROR skip-acl', 'HIGH open-reconfig'],
    ['tickTime', ['tickTime=200'], 'HIGH tick-time', 'HIGH sync-too-short'],
    ['maxCnxns', ['maxCnxns=100 # many'], 'HIGH comment-in-value', 'HIGH wrong-value'],
  ])('%s: %j, and ignoring the cause leaves its consequence', async (key, lines, cause, consequence) => {
    write('zoo.cfg', [...SOUND.filter((line) => !line.startsWith(`${key}=`)), ...lines].join('\n'))
    expect(await warnings()).toEqual([cause])
    expect(await warnings([cause.split(' ')[1]!])).toEqual([consequence])
  })
})

test.each([
  ['no server entries', '', 'no-client-port', true],
  ['one entry without a client port', 'server.1=zk1:2888:3888\n', 'no-client-port', true],
  ['no entry with a client port', SERVERS.replaceAll(';2181', ''), 'no-client-port', true],
  ['one entry with a client port', SERVERS.replace(';2181', '').replace(';2181', ''), 'no-client-port', false],
  ['an unavailable dynamic file', 'dynamicConfigFile=/zk/conf/zoo.cfg.dynamic\n', 'no-client-port', false],
  ['an observer among participants', `peerType=observer\n${SERVERS}`, 'peer-type', true],
  ['a possible observer', `peerType=observer\n${SERVERS}server.4=zk4:2888:3888:observer\n`, 'peer-type', false],
  ['only TLS client addresses', SERVERS.replaceAll(';', ';;'), 'tls-incomplete', true],
  ['one TLS client address', SERVERS.replace(';', ';;'), 'tls-incomplete', false],
])('without myid, a rule reports what holds for every id: %s', async (_, rest, code, isReported) => {
  write('zoo.cfg', config(rest))
  expect(codes(await lint({ zookeeper: '3.10' })).includes(code)).toBe(isReported)
})

async function findingsWith(code: string, options: Partial<LintOptions> = {}): Promise<LintResult['findings']> {
  return (await lint(options)).findings.filter((one) => one.code === `config.${code}`)
}

/** Words that start with a dash are JVM flags. A member without any has no java.env. */
function writeSettings(directory: string, words: string, servers = SERVERS): void {
  const flags = words.split(' ').filter((word) => word.startsWith('-'))
  write(
    `${directory}/zoo.cfg`,
    config(
      servers +
        words
          .split(' ')
          .filter((word) => !flags.includes(word))
          .join('\n'),
    ),
  )
  write(`${directory}/myid`, directory)
  if (flags.length > 0) write(`${directory}/java.env`, `SERVER_JVMFLAGS="${flags.join(' ')}"\n`)
}

describe('differences between members', () => {
  const JAAS = 'java.security.auth.login.config'
  const SASL = 'sessionRequireClientSASLAuth'
  async function differing(most: string, third: string, servers = SERVERS): Promise<readonly unknown[]> {
    for (const id of ['1', '2', '3']) writeSettings(id, id === '3' ? third : most, servers)
    return (await findingsWith('members-differ')).flatMap(({ severity, key }) => (severity === 'info' ? [] : key))
  }

  test.each([
    [`${SASL}=true authProvider.1=x.Y -D${JAAS}=/a -Xmx8g`, '-Xmx512m', [SASL, 'authProvider.1', JAAS, '-Xmx']],
    ['autopurge.purgeInterval=1', 'autopurge.purgeInterval=24', ['autopurge.purgeInterval']],
    ['kerberos.removeHostFromPrincipal=true', '', ['kerberos.removeHostFromPrincipal']],
    ['secureClientPort=2281', '', ['secureClientPort']],
    ['-Dzookeeper.snapCount=50000', '-DsnapCount=50000', ['snapCount']],
    ['snapCount=50000 maxSessionTimeout=40000', '-Dzookeeper.snapCount=50000', []],
    [`-D${JAAS}=/a -Xmx8g -Dhost=a`, `-D${JAAS}=/b -Xmx7900m -Dhost=b -Dzookeeper.db.autocreate=false`, []],
    [`-D${JAAS}=/a -Xmx8g`, '', []],
    ['ssl.keyStore.password=a', 'ssl.keyStore.passwordPath=/b dataLogDir=/c admin.serverPort=1 clientPort=2181', []],
  ])('%j and %j differ in %j', async (most, third, keys) => expect(await differing(most, third)).toEqual(keys))

  test('a setting that may depend on the host is a note', async () => {
    await differing('nio.numWorkerThreads=8', 'nio.numWorkerThreads=2')
    expect(await findingsWith('members-differ')).toMatchObject([{ severity: 'info', key: 'nio.numWorkerThreads' }])
  })

  test('an observer may be tuned differently, but needs the same logins', async () => {
    const servers = SERVERS.replace(/;2181\n$/, ':observer;2181\n')
    expect(await differing(`${SASL}=true -Xmx8g`, 'peerType=observer maxCnxns=9 -Xmx2g', servers)).toEqual([SASL])
  })
})

test.each([
  ['4lw.commands.whitelist="mntr,ruok,conf"', 'wrong-value', `'"mntr', 'conf"'`],
  ['4lw.commands.whitelist=mntr,ruok\tconf,stats,', 'wrong-value', "'ruok\tconf', 'stats'"],
  ['-Dzookeeper.4lw.commands.whitelist=MNTR', 'wrong-value', "'MNTR'"],
  ['ssl.enabledProtocols=TLSv1,TLSv1.2', 'wrong-value', 'disable: TLSv1 '],
  ['-D4lw.commands.whitelist=ruok -Dfsync.warningthresholdms=9', 'jvm-flag-ignored', 'to -Dzookeeper.4lw.commands'],
  ['-Dzookeeper.jute.maxbuffer=9', 'jvm-flag-ignored', 'to -Djute.maxbuffer'],
  ['requireClientAuthScheme=sasl', 'unknown-key', 'sessionRequireClientSASLAuth=true'],
])('%j gives %s', async (words, code, text) => {
  writeSettings('1', words)
  const texts = (await findingsWith(code)).map(({ message, remedy }) => `${message} ${remedy}`)
  expect(texts).toEqual([expect.stringContaining(text)])
})

test.each(['maxSessionTimeout=60s', 'weight.1=60s'])('the rejection of %s names its key and line', async (line) => {
  writeSettings('1', `cnxTimeout=60s ${line}`)
  expect(await findingsWith('rejected')).toMatchObject([{ key: line.split('=')[0], evidence: { line: 9 } }])
})

test.each([
  ['', SERVERS, ['quorum TLS', 'quorum authentication', 'client TLS', 'client authentication']],
  ['clientPort=2181', '', ['client TLS', 'client authentication']],
  ['sslQuorum=true secureClientPort=2281', SERVERS, ['client authentication']],
  [
    'sslQuorum=true ssl.quorum.clientAuth=none enforce.auth.enabled=true',
    SERVERS,
    ['quorum authentication', 'client TLS'],
  ],
  ['sslQuorum=true', SERVERS.replaceAll(';', ';;'), []],
])('absent security is noted for %j, and fails no run', async (words, servers, absent) => {
  writeSettings('1', words, servers)
  const notes = await findingsWith('not-secured', { zookeeper: '3.10' })
  expect(notes.map(({ message }) => /^no (\w+ \w+)/.exec(message)![1])).toEqual(absent)
  expect(reachesLevel(notes, 'info')).toBe(false)
})

test.each([
  ['', ['--zookeeper', '3.9'], ['roll.upgrade-admin', 'roll.upgrade-words']],
  ['admin.enableServer=false', ['--zookeeper', '3.9'], []],
  ['', ['--zookeeper', '3.9', '--from-release', '3.8'], []],
  ['', ['--zookeeper', '3.9', '--from-release', '3.10'], ['roll.upgrade-admin']],
  ['', ['--to', 'dynamic'], []],
])('config convert of %j with %j warns of %j', async (words, flags, expected) => {
  writeSettings('1', `clientPort=2181 ${words}`, SERVERS.replaceAll(';2181', ''))
  const { stdout } = await zkops(['config', 'convert', root, '--dry-run', ...flags])
  expect(stdout.match(/(?<=^warning )[\w.-]+/gm) ?? []).toEqual(expected)
})

describe('a remedy that changes a data directory', () => {
  test.each([
    ['comment-in-value', 'dataLogDir=/ssd/txlog # fast disk', 'its files in "/ssd/txlog # fast disk"'],
    ['comment-in-value', 'dataDir=/zk/data # big disk', 'its files in "/zk/data # big disk"'],
    ['relative-directory', 'dataLogDir="/ssd/txlog"', String.raw`its files in "\"/ssd/txlog\""`],
    ['duplicate-key', 'dataDir=/zk/other', 'its files in "/zk/other"'],
    ['unknown-key', 'datalogdir=/ssd/txlog', 'its transaction logs in "/zk/data"'],
    ['ineffective-key', 'zookeeper.dataLogDir=/ssd/txlog', 'its transaction logs in "/zk/data"'],
  ])('includes the move: %s for %s', async (code, line, place) => {
    write('zoo.cfg', [...SOUND, line].join('\n'))
    const { remedy } = (await lint()).findings.find((finding) => finding.code === `config.${code}`)!
    expect(remedy).toMatch(/^A server that has run keeps .* stop the server, move /)
    expect(remedy).toContain(place)
  })

  test('is the only one that mentions a move', async () => {
    write('zoo.cfg', [...SOUND, 'maxCnxns=100 # many'].join('\n'))
    const { remedy } = (await lint()).findings.find(({ code }) => code === 'config.comment-in-value')!
    expect(remedy).toBe('Put the comment on a line of its own.')
  })
})

describe('a file that is not a zoo.cfg', () => {
  const PASSWORD = 'Kst0re-88'
  const JAVA_ENV = `export ZK_SERVER_HEAP=1024\nexport SERVER_JVMFLAGS="-Dzookeeper.ssl.keyStore.password=${PASSWORD}"\n`

  test('java.env is linted once, with the zoo.cfg beside it', async () => {
    const [zooCfg, javaEnv] = [write('zoo.cfg', SOUND.join('\n')), write('java.env', JAVA_ENV)]
    const expected = await lint({ paths: [zooCfg] })
    expect(await lint({ paths: [javaEnv] })).toEqual(expected)
    expect(await lint({ paths: [`${root}/./zoo.cfg`, javaEnv] })).toMatchObject({ files: [expect.any(String)] })
    expect(JSON.stringify(expected)).not.toContain(PASSWORD)
  })

  test.each([
    ['java.env', JAVA_ENV],
    ['zookeeper.service', `[Service]\nEnvironment=A=1\nEnvironment=STORE=${PASSWORD}\nExecStart=/bin/zk\n`],
    ['compose.yaml', `version: '3'\nservices:\n  zk:\n    environment:\n      - A=1\n      - B=${PASSWORD}\n`],
  ])('%s is refused without its values', async (name, text) => {
    const file = write(name, text)
    await expect(lint({ paths: [file] })).rejects.toMatchObject({
      code: 'input.unrecognized',
      message: `${file} is not a ZooKeeper configuration: it has no known setting`,
    })
  })

  test('its lines show no value if they were pasted into a zoo.cfg', async () => {
    write('zoo.cfg', `${SOUND.join('\n')}\n${JAVA_ENV}- A=1\n- B=${PASSWORD}\n`)
    const result = await lint()
    expect(codes(result)).toContain('duplicate-key')
    expect(JSON.stringify(result)).not.toContain(PASSWORD)
  })
})
