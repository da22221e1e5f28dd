/* What a joiner copies from a member, for the layouts that the tests on hosts do not have. */
import { expect, test } from 'vitest'
import { byHandFiles, callerFlags, withCallerEnvironment } from '../../../src/operations/config/joiner/by-hand.ts'
import { copyOf } from '../../../src/operations/config/joiner/copy.ts'
import { parsePeer } from '../../../src/operations/config/joiner/peer.ts'
import { unitLike } from '../../../src/operations/config/joiner/service.ts'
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
