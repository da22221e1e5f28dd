/* What a joiner copies from a member, for the layouts that the tests on hosts do not have. */

import { expect, test } from 'vitest'
import { loadMember } from '../../../src/config/files/load.ts'
import { completeJoiner } from '../../../src/config/joiner/addresses.ts'
import { hostFindings } from '../../../src/config/joiner/host-findings.ts'
import { byHandFiles } from '../../../src/operations/config/joiner/by-hand.ts'
import { callerFlags, withCallerEnvironment } from '../../../src/operations/config/joiner/caller-environment.ts'
import { copyOf } from '../../../src/operations/config/joiner/copy.ts'
import { parsePeer } from '../../../src/operations/config/joiner/peer.ts'
import { installerOf } from '../../../src/operations/config/joiner/service.ts'
import { copiedTexts } from '../../../src/operations/config/joiner/service-source.ts'
import { unitLike } from '../../../src/operations/config/joiner/unit-names.ts'
import { run } from '../../helpers/cli/run.ts'

const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'
const SYSTEM = '/etc/systemd/system'

function peerWith(...sections: readonly (readonly string[])[]) {
  const all = [...sections, ['account', 'zk', 'hadoop\nsudo\nssl-cert\n'], ['conf', '750 zk hadoop /etc/zk/1']]
  const received = all.map(([kind = '', detail = '', body = '']) => ({ kind, detail, body }))
  return parsePeer(received, { id: 1, config: '/etc/zk/1/zoo.cfg', confNames: [] })!
}

const withUnit = (name: string, file = `${SYSTEM}/${name}`, ...others: readonly (readonly string[])[]) =>
  peerWith(['service', name], ['unit', `644 root root ${file}`, '[Service]\n'], ...others)

test.each([
  ['zk.service', '/etc/zk/1', 'zk.service'],
  ['zookeeper-1.service', '/etc/zk/1', 'zookeeper-4.service'],
  ['zookeeper-3.1.service', '/etc/zk/1', 'zookeeper-3.1.service'],
  ['zk@1.service', '/etc/zk/4', 'zk@4.service'],
  ['zk@1.service', '/etc/zk/1', 'zk@1.service'],
])('the unit %s with %s becomes %s', (name, confDir, expected) => {
  expect(unitLike(withUnit(name), 4n, confDir)).toBe(expected)
})

test("a joiner on a member's host gets its own files, and replaces none of the member's", () => {
  const peer = withUnit(
    'zk@1.service',
    `${SYSTEM}/zk@.service`,
    ['drop-in', `600 root root ${SYSTEM}/zk@1.service.d/a.conf`, 'EnvironmentFile=/etc/zk/1/env\n'],
    ['variable-file', '640 deploy ops /etc/zk/1/env', 'ZOOCFGDIR=/etc/zk/1\n'],
    ['variable-file', '644 root root /etc/default/zk', 'A=b\n'],
  )
  const target = { id: 4, unit: 'zk@4.service', moves: [['/etc/zk/1', '/etc/zk/4']] as const, keepsFiles: true }
  const { files, memberOf, groups, confDir } = copyOf(peer, target, new Map(), [])
  expect(files.map(({ path, mode, owner, bytes, unless }) => [path, mode, owner, `${bytes}`, unless === path])).toEqual(
    [
      [`${SYSTEM}/zk@.service`, '644', 'root', '[Service]\n', true],
      [`${SYSTEM}/zk@4.service.d/a.conf`, '600', 'root', 'EnvironmentFile=/etc/zk/4/env\n', false],
      ['/etc/zk/4/env', '640', 'root', 'ZOOCFGDIR=/etc/zk/4\n', false],
      ['/etc/default/zk', '644', 'root', 'A=b\n', true],
    ],
  )
  expect({ memberOf, groups, confDir }).toEqual({
    memberOf: ['hadoop', 'ssl-cert'],
    groups: ['ops'],
    confDir: undefined,
  })
})

test.each([
  ['-Xmx1g -javaagent:a.jar -Da=1', '-Xmx1g -javaagent:a.jar', '-Da=1'],
  ['-Xmx4g -Xmx2g', '-Xmx2g', '-Xmx4g -Xmx2g'],
  ['-Dzookeeper.log.file=zk1.log -cp a.jar --add-opens a/b=ALL', '', '--add-opens=a/b=ALL'],
])('of the flags %s, with %s from files, the caller gave %s', (running, plain, expected) => {
  const command = (flags: string) => ['java', ...flags.split(' '), MAIN, 'zoo.cfg']
  expect(callerFlags(command(running), command(plain)).join(' ')).toBe(expected)
})

test("the caller's flags and variables stay text in java.env", async () => {
  const text = '$(id)`id`"\'\\'
  const peer = peerWith(
    ['by-hand', '1024', `java ${MAIN}`],
    ['launcher', '/opt/zk/bin/zkServer.sh'],
    ['java', '/opt/jdk/bin/java'],
    ['arguments', '', `java\n-Da=${text}\n${MAIN}\n`],
    ['variables', '', `ZOO_LOG_DIR=${text}\nCLASSPATH=/opt/zk/bin/../lib/a.jar:/etc/zk/1:/site.jar\n`],
  )
  const [file] = withCallerEnvironment([], peer, null)
  const print = 'printf "%s\\n" $SERVER_JVMFLAGS "$ZOO_LOG_DIR" "$CLASSPATH" "$JAVA_HOME"'
  expect((await run('bash', ['-c', `${file!.bytes}${print}`])).stdout).toBe(
    `-Da=${text}\n${text}\n/site.jar\n/opt/jdk\n`,
  )
})

test("Kafka's launcher gets the caller's variables from its unit", () => {
  const peer = peerWith(
    ['by-hand', '1024'],
    ['launcher', '/opt/kafka/bin/zookeeper-server-start.sh'],
    ['variables', '', 'KAFKA_HEAP_OPTS=-Xms1g -Xmx1g\n'],
  )
  const target = { id: 4, confDir: '/c', configName: 'zk.properties', dataDir: '/d', logDir: '/d', unit: 'zk.service' }
  const [unit, variables] = byHandFiles(peer, peer.byHand!, target)
  expect(unit!.text).toContain(`EnvironmentFile=${variables!.path}\n`)
  expect(unit!.text).toContain('ExecStart=/opt/kafka/bin/zookeeper-server-start.sh /c/zk.properties\n')
  expect(variables!.text).toBe('KAFKA_HEAP_OPTS="-Xms1g -Xmx1g"\n')
})

const base = loadMember('zoo.cfg', Buffer.from('dataDir=/data\nserver.1=zk1:2888:3888;2181\n')).member
const own = completeJoiner(4n, 'zk4', base)!

function installerLike(peer, { companions = [], unit = 'zk.service', confDir = '/etc/zk/1' } = {}) {
  const paths = { confDir, dataDir: undefined, logDir: undefined, adminPort: undefined }
  const source = { members: [base], companions, mode: undefined, peer }
  const installer = installerOf({ own, paths, unit, files: companions }, { source, zookeeperHome: undefined })
  return { ...installer, script: `${installer.files.at(-1)!.bytes}` }
}

test("a java.env with the caller's variables does not get the member's mode", () => {
  const sections = [
    ['by-hand', '1024'],
    ['launcher', '/opt/zk/bin/zkServer.sh'],
  ]
  const scriptWith = (variables: string): string => {
    const received = [
      ...sections,
      ['variables', '', variables],
      ['account', 'zk', 'zk\n'],
      ['conf', '755 zk zk /etc/zk/1'],
      ['java.env', '644 root root'],
    ].map(([kind = '', detail = '', body = '']) => ({ kind, detail, body }))
    const peer = parsePeer(received, { id: 1, config: '/etc/zk/1/zoo.cfg', confNames: ['java.env'] })
    const companions = withCallerEnvironment([{ name: 'java.env', bytes: Buffer.from('') }], peer, null)
    return installerLike(peer, { companions }).script
  }
  expect(scriptWith('')).toMatch(/set_attributes.*644.*java\.env/)
  expect(scriptWith('JDK_JAVA_OPTIONS=-Dpassword=a')).not.toMatch(/set_attributes.*java\.env/)
  expect(scriptWith('JDK_JAVA_OPTIONS=-Dpassword=a')).toContain('\nprivate_file=java.env\n')
})

test("a copied file that names the member's host is reported, unless only a comment does", () => {
  const peer = withUnit(
    'zk.service',
    undefined,
    ['variable-file', '644 root root /etc/default/zk', 'AGENT=zk1.example.org:9000\n'],
    ['variable-file', '644 root root /etc/default/other', '# Written for zk1.\nAGENT=zk10\n'],
  )
  const texts = copiedTexts({
    source: { members: [base], companions: [], mode: undefined, peer },
    zookeeperHome: undefined,
  })
  expect(hostFindings(base, own.line, texts)).toMatchObject([
    { code: 'joiner.source-host', evidence: { key: '/etc/default/zk', host: 'zk1' } },
  ])
})

test('the files that a template unit names after its instance get the new name', () => {
  const peer = peerWith(
    ['service', 'zk@1.service'],
    [
      'unit',
      `644 root root ${SYSTEM}/zk@.service`,
      'EnvironmentFile=-/etc/default/zk-%i\nEnvironmentFile=/etc/%N.d/*\n',
    ],
    ['variable-file', '644 root root /etc/default/zk-1', 'A=b\n'],
    ['private', '/etc/zk@1.d/secret'],
  )
  expect(installerLike(peer, { unit: 'zk@4.service', confDir: '/etc/zk/4' }).requires).toMatchObject({
    variableFiles: ['/etc/default/zk-4'],
    serviceFiles: ['/etc/zk@4.d/secret'],
  })
})

test.each([
  ['/opt/jdk-17.0.9/bin/java', 'JAVA_HOME="/opt/jdk-17.0.9/"', '/opt/jdk-17.0.9/bin/java'],
  ['/opt/jdk/bin/java', 'PATH=/opt/jdk/bin:/bin', '/opt/jdk/bin/java'],
  ['/opt/jdk-17.0.9/bin/java', 'JAVA_HOME=$(readlink -f /opt/jdk)', undefined],
  ['/usr/bin/java', 'JAVA=/usr/bin/java', '/usr/bin/java'],
  ['/usr/bin/java', '', 'java'],
])('a member that runs %s with "%s" requires %s', (java, text, expected) => {
  const companions = [{ name: 'java.env', bytes: Buffer.from(text) }]
  const peer = withUnit('zk.service', undefined, ['java', java])
  expect(installerLike(peer, { companions }).requires.java).toBe(expected)
})

test('the programs of a unit are required unless they are copied', () => {
  const programs = ['/usr/bin/numactl', '/opt/prepare', '/opt/zkServer.sh'].map((path) => ['program', path])
  const copied = ['file', '755 root root /opt/prepare', '#!/bin/sh\n']
  const peer = withUnit('zk.service', undefined, ['launcher', '/opt/zkServer.sh'], copied, ...programs)
  expect(installerLike(peer).requires.serviceFiles).toEqual(['/usr/bin/numactl'])
})

test('a directory must be writable only if the server can write it on the member', () => {
  const directories = ['775 root hadoop /a', '775 root syslog /b', '700 zk zk /c'].map((entry) => ['directory', entry])
  const { requires } = installerLike(withUnit('zk.service', undefined, ...directories))
  expect(requires.directories.map(({ access, path }) => access + path)).toEqual(['w/etc/zk/1', 'w/a', 'r/b', 'w/c'])
})
