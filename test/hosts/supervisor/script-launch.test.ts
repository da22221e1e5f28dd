import { execFileSync } from 'node:child_process'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  callerEnvironment,
  environmentText,
  parseEnvironment,
} from '../../../src/hosts/supervisor/caller-environment.ts'
import { flagsToBorrow, userOfStopped } from '../../../src/hosts/supervisor/inferred-launch.ts'
import { launcherCommand } from '../../../src/hosts/supervisor/start-script.ts'

/** A model of the assignments in zkEnv.sh and zkServer.sh. The host tests use the real scripts. */
const LAUNCHER = `CLASSPATH="/opt/zk/bin/../lib/zk.jar:/conf:$CLASSPATH"
export SERVER_JVMFLAGS="-Xmx\${ZK_SERVER_HEAP:-1000}m $SERVER_JVMFLAGS" CLIENT_JVMFLAGS="-Xmx256m $CLIENT_JVMFLAGS"
JVMFLAGS="$SERVER_JVMFLAGS $JVMFLAGS"`

const after = (script, env) =>
  parseEnvironment(execFileSync('/bin/sh', ['-c', `${script}\n/usr/bin/env -0`], { env }).toString())

test.each([
  [{}, ''],
  [{ JVMFLAGS: '-Djute.maxbuffer=4194304', ZK_SERVER_HEAP: '512' }, ''],
  [{ SERVER_JVMFLAGS: '-Xmx2g', CLASSPATH: '/opt/agent.jar' }, ''],
  [{ JVMFLAGS: '-Dtyped=1' }, 'export JVMFLAGS="$JVMFLAGS -Dfile=1"'],
  [{ LANG: 'C' }, 'export SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Xmx128m" JAVA_HOME=/opt/java'],
])('the caller had %j, with "%s" in java.env', (caller, javaEnv) => {
  expect(callerEnvironment(after(`${javaEnv}\n${LAUNCHER}`, caller), after(javaEnv, {}), '/conf')).toEqual(caller)
})

test('a heap that the caller gave to a launcher of 3.4 is kept', () => {
  expect(callerEnvironment({ SERVER_JVMFLAGS: '-Xmx512m' }, {})).toEqual({ SERVER_JVMFLAGS: '-Xmx512m' })
})

test('an environment keeps every value', async () => {
  const values = fc.string({ unit: 'binary' }).filter((value) => !value.includes('\0'))
  const environments = fc.dictionary(fc.stringMatching(/^[A-Z][A-Z_0-9]*$/), values, { noNullPrototype: true })
  const property = fc.property(environments, (environment) => {
    expect(parseEnvironment(environmentText(environment))).toEqual(environment)
  })
  await fc.assert(property, { seed: 1 })
})

test('a stopped server borrows only the shared flags that all running peers have, and that it lacks', () => {
  const common = [
    '-Xmx1000m',
    '-Xmx2g',
    '-Djute.maxbuffer=4194304',
    '-Dzookeeper.log.dir=/logs',
    '-Dzookeeper.forceSync=no',
  ]
  const peers = [{ flags: [...common, '-Dzookeeper.skipACL=yes'] }, { flags: common }]
  expect(flagsToBorrow(['-Xmx1000m', '-Dzookeeper.forceSync=yes'], peers)).toEqual([
    '-Xmx2g',
    '-Djute.maxbuffer=4194304',
  ])
  expect(flagsToBorrow(['-Xmx1000m'], [])).toEqual([])
})

test.each([
  ['zookeeper', '/etc/zk/zoo.cfg', '/etc/zk', '--config /etc/zk start zoo.cfg'],
  ['zookeeper', '/etc/zk/zoo.cfg', '/opt/zk/conf', '--config /opt/zk/conf start /etc/zk/zoo.cfg'],
  ['zookeeper', '/etc/zk/zoo.cfg', undefined, 'start /etc/zk/zoo.cfg'],
  ['kafka', '/etc/kafka/zookeeper.properties', undefined, '-daemon /etc/kafka/zookeeper.properties'],
])('the launcher of %s gets %s and %s as: %s', (kind, config, confDir, expected) => {
  expect(launcherCommand({ kind, path: 'launcher' }, { config, confDir }).slice(1).join(' ')).toBe(expected)
})

test("Kafka's launcher does not get its own additions back", () => {
  const server = {
    KAFKA_LOG4J_OPTS: '-Dkafka.logs.dir=/logs -Dlog4j.configuration=file:/log4j',
    CLASSPATH: '/opt/agent.jar:/opt/kafka/bin/../libs/zookeeper.jar',
  }
  expect(callerEnvironment(server, {})).toEqual({
    KAFKA_LOG4J_OPTS: '-Dlog4j.configuration=file:/log4j',
    CLASSPATH: '/opt/agent.jar',
  })
})

test.each([
  ['files of its user', 500, undefined, [500], 500],
  ['a new disk, and a pid file of its user', 0, 500, [], 500],
  ["root's files, and unprivileged peers", 0, 0, [500], undefined],
  ["root's files, and nothing else", 0, undefined, [], undefined],
  ["root's files and pid file", 0, 0, [], 0],
  ['peers that run as root', 0, undefined, [0, 0], 0],
])('the user of a stopped server with %s', (_, owner, pidFileOwner, peers, expected) => {
  const survey = { user: { uid: owner }, installation: { pidFile: { uid: pidFileOwner } } }
  expect(
    userOfStopped(
      survey,
      peers.map((uid) => ({ process: { uid } })),
    ),
  ).toBe(expected)
})
