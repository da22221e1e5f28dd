import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { inventoryEnsemble } from '../../../src/config/inventory/inventory.ts'
import { RELEASE_LINES } from '../../../src/config/release.ts'
import { installScript } from '../../../src/operations/config/generate/service.ts'
import { type JoinerOptions, planJoiner } from '../../../src/operations/config/joiner/joiner.ts'
import { swapFunctions } from '../../../src/operations/config/joiner/service.ts'
import { serviceFunctions } from '../../../src/operations/config/joiner/service-functions.ts'
import { unitOf } from '../../../src/operations/config/joiner/unit-names.ts'
import { lintConfigs } from '../../../src/operations/config/lint.ts'
import { run } from '../../helpers/cli/run.ts'
import { testWith } from '../../helpers/programs/required.ts'

let root: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'zkops-joiner-'))
})
afterEach(() => rmSync(root, { recursive: true }))

function write(name: string, text: string, mode = 0o644): string {
  const file = join(root, name)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text, { mode })
  return file
}
const read = (name: string) => readFileSync(join(root, 'out', name), 'utf8')
const plan = (over: Partial<JoinerOptions> = {}) =>
  planJoiner(
    {
      ids: [4],
      servers: ['zk4:2888:3888;2181'],
      from: join(root, 'zoo.cfg'),
      zookeeper: undefined,
      output: join(root, 'out'),
      confDir: '/etc/zookeeper',
      dataDir: undefined,
      logDir: undefined,
      adminPort: undefined,
      ...over,
    },
    new AbortController().signal,
  )
const refused = async (over: Partial<JoinerOptions> = {}) =>
  (await plan(over)).change.refused?.code.replace('refused.', '')

const STATIC = `# ours
tickTime=2000
dataDir=/data
dataLogDir=/log
# clients
clientPort=2182
initLimit = 10
syncLimit=5
reconfigEnabled=true
server.1=zk1:2888:3888
server.2=zk2:2888:3888
server.3=zk3:2888:3888
some.unknown=\\u0041 \\
  goes on
`
const THREE = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888:participant;2181\n`).join('')

describe('the files', () => {
  test("are a copy of a member's, except for per-member settings", async () => {
    write('zoo.cfg', STATIC)
    await (await plan({ servers: ['zk4'] })).change.apply()
    expect(read('zoo.cfg')).toBe(`# ours
tickTime=2000
dataDir=/data
dataLogDir=/log
# clients
initLimit = 10
syncLimit=5
reconfigEnabled=true
some.unknown=\\u0041 \\
  goes on
standaloneEnabled=false
dynamicConfigFile=/etc/zookeeper/zoo.cfg.dynamic
`)
    expect(read('zoo.cfg.dynamic')).toBe(
      'server.1=zk1:2888:3888\nserver.2=zk2:2888:3888\nserver.3=zk3:2888:3888\nserver.4=zk4:2888:3888:participant;2182\n',
    )
    expect(read('myid')).toBe('4\n')
    expect(read('java.env')).toContain('-Dzookeeper.db.autocreate=false')
  })

  test.each(['server.4=zk4:2888:3888', '4=zk4'])('the entry may start with its id: %s', async (line) => {
    write('zoo.cfg', STATIC)
    await (await plan({ servers: [line] })).change.apply()
    expect(read('zoo.cfg.dynamic')).toContain('\nserver.4=zk4:2888:3888:participant;2182\n')
  })

  test('an entry with another id is refused', async () => {
    write('zoo.cfg', STATIC)
    await expect(plan({ servers: ['server.5=zk5:2888:3888'] })).rejects.toMatchObject({ code: 'usage' })
  })

  test("use the dynamic file, the given directories and the member's java.env", async () => {
    write(
      'zoo.cfg',
      `dataDir=/data\ninitLimit=10\nsyncLimit=5\ndynamicConfigFile=${join(root, 'd')}\nadmin.serverPort=8081\n`,
    )
    write('d', THREE)
    write('java.env', 'SERVER_JVMFLAGS="-Xmx4g"')
    await (await plan({ dataDir: '/other', logDir: '/logs', adminPort: 9090, confDir: '/opt/zk/conf' })).change.apply()
    expect(read('zoo.cfg')).toContain(
      'dataDir=/other\ninitLimit=10\nsyncLimit=5\ndynamicConfigFile=/opt/zk/conf/zoo.cfg.dynamic\nadmin.serverPort=9090\nstandaloneEnabled=false\ndataLogDir=/logs\n',
    )
    expect(read('zoo.cfg.dynamic')).toBe(`${THREE}server.4=zk4:2888:3888:participant;2181\n`)
    expect(read('java.env')).toMatch(
      /^SERVER_JVMFLAGS="-Xmx4g"\n#.*\nSERVER_JVMFLAGS="\$SERVER_JVMFLAGS -D.*=false"\n$/,
    )
  })

  test('observers join together, each with its own directory', async () => {
    write('zoo.cfg', STATIC)
    const options = { ids: [4, 5], servers: ['zk4:2888:3888:observer', '[2001:db8::5]:2888:3888:observer;2181'] }
    const { change, next } = await plan(options)
    await change.apply()
    expect(read('5/zoo.cfg.dynamic')).toBe(read('4/zoo.cfg.dynamic'))
    expect(read('5/zoo.cfg.dynamic')).toContain('server.5=[2001:db8::5]:2888:3888:observer;2181\n')
    expect(read('5/zoo.cfg')).toContain('peerType=observer\n')
    expect([read('4/myid'), read('5/myid')]).toEqual(['4\n', '5\n'])
    expect(next.join()).toContain("zkops reconfig add 'server.5=[2001:db8::5]:2888:3888:observer;2181'")
  })

  test('names the files that the copied settings of zkCli.sh need', async () => {
    write('zoo.cfg', STATIC)
    const flags = '-Dzookeeper.ssl.keyStore.location=/keys/ops.p12 -Dzookeeper.ssl.keyStore.password=s3cret'
    write('java.env', `CLIENT_JVMFLAGS="${flags} -Djava.security.auth.login.config=/keys/client.jaas"\n`)
    const { findings } = (await plan()).change
    const message = expect.stringMatching(/need \/keys\/ops.p12, \/keys\/client.jaas$/)
    expect(findings).toContainEqual(expect.objectContaining({ code: 'joiner.own-files', message }))
    expect(JSON.stringify(findings)).not.toContain('s3cret')
  })

  test('private files stay private, and key stores are reported', async () => {
    write(
      'zoo.cfg',
      `${STATIC}ssl.quorum.keyStore.location=/keys/own.p12\nssl.quorum.keyStore.password=s3cret\n`,
      0o640,
    )
    const { change } = await plan()
    await change.apply()
    expect(statSync(join(root, 'out/zoo.cfg')).mode & 0o777).toBe(0o600)
    expect(change.findings).toMatchObject([{ code: 'joiner.own-files', severity: 'info' }])
    expect(JSON.stringify(change.findings) + JSON.stringify(change.plan)).not.toContain('s3cret')
  })

  test('disabled reconfig gives a warning', async () => {
    write('zoo.cfg', STATIC.replace('reconfigEnabled=true\n', ''))
    expect((await plan()).change.findings).toMatchObject([{ code: 'joiner.reconfig-disabled', severity: 'warning' }])
  })

  test.each(RELEASE_LINES.filter((line) => line !== '3.4'))('are accepted by a server of %s', async (line) => {
    write('zoo.cfg', STATIC)
    await (await plan({ zookeeper: line })).change.apply()
    const { signal } = new AbortController()
    const looks = { checkFiles: false, resolve: false, detect: false, signal }
    const { accepted } = await lintConfigs({ paths: [join(root, 'out')], zookeeper: line, ...looks })
    expect(accepted).toBe(true)
  })

  test('a second run has nothing to do', async () => {
    write('zoo.cfg', STATIC)
    await (await plan()).change.apply()
    expect((await plan()).change.plan.steps).toEqual([])
    writeFileSync(join(root, 'out/myid'), '9\n')
    expect((await plan()).diffs).toEqual([{ file: join(root, 'out/myid'), before: ['9'], after: ['4'] }])
  })
})

describe('refusals', async () => {
  beforeEach(() => write('zoo.cfg', STATIC))

  test.each<[string, Partial<JoinerOptions>]>([
    ['id-taken', { ids: [3] }],
    ['address-taken', { servers: ['ZK2:2888:3999;2181'] }],
    ['address-taken', { servers: ['zk2:3888:4000;2181'] }],
    ['two-participants', { ids: [4, 5], servers: ['zk4', 'zk5'] }],
    ['two-participants', { ids: [4, 5], servers: ['zk4', 'zk5:2888:3888:observer'] }],
    ['address-taken', { ids: [4, 5], servers: ['zk4:1:2:observer', 'zk4:1:3:observer'] }],
    ['shared-directory', { ids: [4, 5], servers: ['zk4:1:2:observer', 'zk4:3:4:observer'] }],
    ['loopback-host', { servers: ['localhost:2888:3888;2181'] }],
    ['no-reconfig', { zookeeper: '3.4' }],
  ])('%s: %j', async (code, over) => {
    const { change, next } = await plan(over)
    expect(change.refused?.code).toBe(`refused.${code}`)
    expect(change.plan.steps).toEqual([])
    expect(next).toEqual([])
  })

  test('refuses files that no server would accept', async () => {
    expect(await refused({ servers: ['zk4:2888:3888|zk4b:2888:3888;2181'] })).toBe('rejected')
  })

  test('refuses a standalone server, groups and a shared directory', async () => {
    write('alone.cfg', 'dataDir=/data\nclientPort=2181\n')
    expect(await refused({ from: join(root, 'alone.cfg') })).toBe('no-ensemble')
    write('groups.cfg', `${STATIC}group.1=1:2:3\n`)
    expect(await refused({ from: join(root, 'groups.cfg') })).toBe('groups')
    expect(await refused({ from: join(root, 'groups.cfg'), servers: ['zk4:2888:3888:observer'] })).toBeUndefined()
    write('myid', '1\n')
    expect(await refused({ servers: ['zk1:2889:3889'] })).toBe('shared-directory')
    expect(await refused({ servers: ['zk1:2889:3889'], dataDir: '/data4' })).toBeUndefined()
  })

  test.each([
    ['tickTime=2000', 'tickTime=3000'],
    ['syncLimit=5', 'syncLimit=6'],
    ['reconfigEnabled=true', 'reconfigEnabled=false'],
    ['server.3=zk3:2888:3888', 'server.3=zk9:2888:3888'],
    ['initLimit = 10', 'initLimit = 10\nsslQuorum=true'],
  ])('refuses members that disagree: %j and %j', async (before, after) => {
    for (const id of [1, 2, 3]) {
      write(`members/${id}/zoo.cfg`, id === 2 ? STATIC.replace(before, after) : STATIC)
      write(`members/${id}/myid`, `${id}\n`)
    }
    const { refused: refusal } = (await plan({ from: join(root, 'members') })).change
    expect(refusal).toMatchObject({ code: 'refused.members-differ' })
    expect(refusal!.counterexample!.differences).toHaveLength(1)
  })

  test('accepts members that differ only in per-member settings', async () => {
    for (const id of [1, 2]) {
      write(`members/${id}/zoo.cfg`, STATIC.replace('dataDir=/data', `dataDir=/data/${id}`))
      write(`members/${id}/myid`, `${id}\n`)
    }
    expect(await refused({ from: join(root, 'members') })).toBeUndefined()
  })

  test.each<[string, Partial<JoinerOptions>]>([
    ['cannot pair 2 --id with 1 --server', { ids: [4, 5] }],
    ['duplicate id in --id', { ids: [4, 4], servers: ['a', 'b'] }],
    ['expected a server entry', { servers: ['zk4:1'] }],
    ['expected a server entry', { servers: ['zk4:2888:2888;2181'] }],
    ['expected a server entry', { servers: ['zk4:1:2:voter;1'] }],
    ['expected a server entry', { servers: ['zk4:1:2;a:b:c'] }],
    ['does not exist', { from: 'none.cfg' }],
    ['invalid ZooKeeper release', { zookeeper: '4.0' }],
  ])('fails with: %s', async (words, over) => {
    await expect(plan(over)).rejects.toThrow(words)
  })
})

describe('host-specific settings', () => {
  test('bind addresses are rewritten, and other mentions are reported', async () => {
    const bound =
      'clientPortAddress=zk1\nadmin.serverAddress=zk1\nsecureClientPort=2281\nmetricsProvider.httpHost=10.9.0.1\n'
    write('zoo.cfg', `${STATIC}${bound}secureClientPortAddress=127.0.0.1\n`)
    write('java.env', 'SERVER_JVMFLAGS="-Djava.rmi.server.hostname=zk1"\n')
    const { change } = await plan({ servers: ['zk4'] })
    await change.apply()
    expect(read('zoo.cfg')).toContain(
      'admin.serverAddress=zk4\nsecureClientPort=2281\nmetricsProvider.httpHost=zk4\nsecureClientPortAddress=127.0.0.1\n',
    )
    expect(read('zoo.cfg.dynamic')).toContain('server.4=zk4:2888:3888:participant;zk4:2182\n')
    expect(change.findings.map(({ code, severity, evidence }) => [code, severity, evidence?.key])).toEqual([
      ['joiner.address-rewritten', 'info', 'admin.serverAddress'],
      ['joiner.address-rewritten', 'warning', 'metricsProvider.httpHost'],
      ['joiner.source-host', 'warning', 'java.rmi.server.hostname'],
    ])
  })

  test("a wildcard host is taken from another member's file, or refused", async () => {
    for (const id of [1, 2]) {
      write(`members/${id}/zoo.cfg`, STATIC.replace(`=zk${id}:`, '=0.0.0.0:'))
      write(`members/${id}/myid`, `${id}\n`)
    }
    expect(await refused({ from: join(root, 'members/1') })).toBe('wildcard-host')
    expect(await refused({ from: join(root, 'members'), servers: ['0.0.0.0'] })).toBe('wildcard-host')
    await (await plan({ from: join(root, 'members') })).change.apply()
    expect(read('zoo.cfg.dynamic')).toContain('server.1=zk1:2888:3888\nserver.2=zk2:2888:3888\n')
  })
})

test.each(['logback.xml', 'log4j.properties', 'zookeeper-env.sh'])('%s is copied', async (name) => {
  write('zoo.cfg', STATIC)
  write(name, '# content\n')
  await (await plan()).change.apply()
  expect(read(name)).toBe('# content\n')
})

test("db.autocreate goes into the file that Debian's launcher reads", async () => {
  write('zoo.cfg', STATIC)
  write('environment', 'JAVA_OPTS="-Xmx1g"\n')
  await (await plan()).change.apply()
  expect(read('environment')).toContain('\nJAVA_OPTS="$JAVA_OPTS -Dzookeeper.db.autocreate=false"; SERVER_JVMFLAGS=')
})

test('the joiner of a TLS-only member gets no plaintext port', async () => {
  write('zoo.cfg', STATIC.replace('clientPort', 'secureClientPort'))
  await (await plan({ servers: ['zk4'] })).change.apply()
  expect(read('zoo.cfg.dynamic')).toContain('server.4=zk4:2888:3888:participant\n')
})

test('the next steps quote paths and name the ensemble and its superuser', async () => {
  write('zoo.cfg', `${STATIC}DigestAuthenticationProvider.superDigest=admin:aGFzaA==\n`)
  const { change, next } = await plan({ dataDir: '/my data' })
  await change.apply()
  expect(read('install.sh')).toContain("\ndata='/my data'\nlogs=/log\n")
  expect(read('zookeeper.service')).toContain('\nRequiresMountsFor="/my data" /log\n')
  expect(next[1]).toContain(`: scp -r ${root}/out zk4: && ssh -t zk4 'sudo sh out/install.sh && `)
  expect(next[3]).toMatch(/ --connect zk1:2182,zk2:2182,zk3:2182 --auth-user admin$/)
})

describe('the systemd unit', () => {
  const UNIT = `[Unit]
Description=ZooKeeper server 1
RequiresMountsFor=/data /log /data-archive
[Service]
User=kafka
Environment=ZOOCFGDIR=/srv/conf JAVA_HOME=/opt/data/jdk
EnvironmentFile=-/etc/default/zookeeper
ExecStart=/srv/zk/bin/zkServer.sh start-foreground /srv/conf/zoo.cfg
`
  const codes = async (over: Partial<JoinerOptions> = {}) => {
    const { change } = await plan(over)
    await change.apply()
    return change.findings.map(({ code }) => code)
  }

  test("is a copy of the member's, with the joiner's id and paths", async () => {
    write('zoo.cfg', STATIC)
    write('zookeeper.service', UNIT)
    expect(await codes({ dataDir: '/new' })).toEqual(['joiner.own-files'])
    const expected = UNIT.replace('server 1', 'server 4')
      .replace('=/data ', '=/new ')
      .replaceAll('/srv/conf', '/etc/zookeeper')
    expect(read('zookeeper.service')).toBe(`# Generated by zkops config joiner.\n${expected}`)
    expect(read('install.sh')).toContain('\nuser=kafka\n')
  })

  test('is the default one if the member has none or one that wraps an init script', async () => {
    write('zoo.cfg', STATIC)
    expect((await plan()).next[0]).toContain('in /opt/zookeeper (or pass --zookeeper-home)')
    write('zookeeper.service', '[Unit]\nSourcePath=/etc/init.d/zk\n[Service]\nExecStart=/etc/init.d/zk start\n')
    expect(await codes()).toEqual([])
    expect(read('zookeeper.service')).toContain('\nExecStart=/opt/zookeeper/bin/zkServer.sh start-foreground\n')
    expect(await codes({ zookeeperHome: '/usr/share/zookeeper' })).toEqual([])
    expect(read('zookeeper.service')).toContain('\nExecStart=/usr/share/zookeeper/bin/zkServer.sh ')
  })

  test('gets a distinct name on the host of a member', async () => {
    write('zoo.cfg', STATIC)
    await codes({ servers: ['zk3:2889:3889;2183'], dataDir: '/data4', logDir: '/log4', adminPort: 8084 })
    expect(read('install.sh')).toContain('\nunit=zookeeper-4.service\n')
  })

  test.each([
    ['systemctl restart zookeeper', 'zookeeper.service'],
    ['sudo systemctl --no-block restart zk@{id}.service && sleep 1', 'zk@4.service'],
    ['systemctl stop confluent-zookeeper; systemctl start confluent-zookeeper', 'confluent-zookeeper.service'],
    ['systemctl restart zk-$NAME', undefined],
    ['docker restart zk{id}', undefined],
  ])('is named as in the restart command %s', (restart, name) => {
    const { servers } = inventoryEnsemble('prod', { servers: [{ id: 4, host: 'zk4' }], restart })
    expect(unitOf(servers[0]!)).toBe(name)
  })

  testWith('shellcheck')('comes with an install script that shellcheck accepts', { tags: ['slow'] }, async () => {
    write('zoo.cfg', STATIC)
    await codes()
    expect(await run('shellcheck', [join(root, 'out/install.sh')])).toMatchObject({ exitCode: 0, stdout: '' })
  })

  testWith('shellcheck')('so does a restored server', { tags: ['slow'] }, async () => {
    const copy = { isCopied: false, memberOf: [], groups: [], files: [], directories: [], confFiles: [] }
    const paths = { confDir: '/conf', dataDir: '/data', logDir: '/logs', confFiles: 'zoo.cfg java.env' }
    const values = { ...paths, id: '1', unit: 'zk.service', user: 'zk', bundle: 'b', hasOwnSettings: 'true' }
    const functions = { service: serviceFunctions(copy, 'zoo.cfg', []), swap: swapFunctions() }
    write('install.sh', installScript('config/install-restored.sh', { ...values, ...functions }))
    expect(await run('shellcheck', [join(root, 'install.sh')])).toMatchObject({ exitCode: 0, stdout: '' })
  })
})
