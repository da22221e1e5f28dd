import { expect, test } from 'vitest'
import type { Survey } from '../../src/hosts/survey/model.ts'
import { surveyedJvm } from '../../src/input/member/jvm.ts'

const [ENV, UNIT] = ['/conf/java.env', '/etc/systemd/system/zk.service']

test.each([
  ['only the process', true, '/none', '', 0, '8', true],
  ['the process and an older file', true, ENV, 'SERVER_JVMFLAGS=-Da=4', 0, '8', true],
  ['a file that was edited after the start', true, ENV, 'SERVER_JVMFLAGS=-Da=4', 9000, '4', true],
  ['a unit that was edited after the start', true, UNIT, 'Environment=JVMFLAGS=-Da=4', 9000, '4', false],
  ['the unit of a stopped server', false, UNIT, 'Environment=JVMFLAGS=-Da=4', 0, '4', false],
  ['a variable that the launcher ignores', false, ENV, 'OTHER=-Da=4', 0, undefined, true],
])('JVM flags from %s', (_, isRunning, path, content, modifiedMs, value, isComplete) => {
  const launcherFlags = content.match(/-D\S+/g) ?? []
  const survey = {
    process: isRunning ? { pid: 7, startedAtMs: 1000 } : undefined,
    launchers: [{ path, content, modifiedMs, status: 'read' }],
    launcherFlags,
    variables: new Map(),
    flags: isRunning ? ['-Da=8'] : launcherFlags,
    flagsComplete: isRunning,
  } as unknown as Survey
  const { properties, unknown } = surveyedJvm(survey, '/conf/zoo.cfg', 'zk1:')!
  expect([properties.get('a')?.value, unknown.length === 0]).toEqual([value, isComplete])
})

test("the launcher's answer for a stopped server outranks its files", () => {
  const flags = ['-Xmx768m', '-Da=8']
  const survey = {
    installation: { jvm: { isExact: true } },
    launchers: [{ path: ENV, content: 'SERVER_JVMFLAGS="-Xmx1g -Da=4 $(more)"', modifiedMs: 0, status: 'read' }],
    launcherFlags: flags,
    flags,
    variables: new Map(),
  } as unknown as Survey
  const { properties, heapBytes, unknown } = surveyedJvm(survey, '/conf/zoo.cfg', 'zk1:')!
  expect([properties.get('a')?.value, heapBytes, unknown]).toEqual(['8', 768 << 20, []])
})
