import { expect, test } from 'vitest'
import { firstRefusal } from '../../../src/ensemble/preflight/answer.ts'
import { nextStartFor } from '../../../src/ensemble/preflight/judge.ts'
import { pendingLaunch, pendingText } from '../../../src/ensemble/preflight/pending.ts'
import { judgeStart, withoutRepeatedFaults } from '../../../src/ensemble/preflight/proof.ts'
import { append, surveyedMember } from '../../helpers/builders/preflight-member.ts'

const STARTED = { trial: { result: 'started' } }
const FAILED = { trial: { result: 'failed', error: 'no such jar' } }
const ACCEPTED = { javaVerdict: { complaint: undefined } }

/** `input` is "KIND CHANGE PATH". */
function memberWith(input, { added = [], command = {}, setting, javaEnv, myid, packagesMs, ...probes } = {}) {
  const member = { ...surveyedMember(), ...probes }
  const [kind, change, path] = input.split(' ')
  if (input !== '') member.survey.inputs.changed.push({ kind, change, path, changedMs: 5 })
  if (packagesMs) member.survey.inputs.changed.push({ kind: 'packages', change, path: '/db', changedMs: packagesMs })
  Object.assign(member.nextCommand, command).flags.push(...added)
  if (setting !== undefined) append(member, setting)
  if (myid !== undefined) member.survey.files.myid.content = myid
  if (javaEnv !== undefined) member.survey.launchers[0].content = javaEnv
  return member
}

const judge = (member) => judgeStart(member, nextStartFor(member))

const JAVA_ENV = 'optional rewritten /conf/java.env'

test.each([
  ['', {}, 'unchanged'],
  ['optional maybe-gone /conf/zookeeper-env.sh', {}, 'unchanged'],
  ['', { isPlanned: true }, 'modelled'],
  ['library gone /lib/a.jar', {}, 'unknown'],
  ['library gone /lib/a.jar', STARTED, 'tried'],
  ['library gone /lib/a.jar', FAILED, 'config.rejected'],
  ['library retouched /lib/a.jar', STARTED, 'tried'],
  ['library rewritten /lib/a.jar', STARTED, 'unknown'],
  ['launcher rewritten /etc/systemd/system/zk.service', STARTED, 'tried'],
  ['launcher rewritten /etc/systemd/system/zk.service', { ...STARTED, needsReload: true }, 'unknown'],
  ['account replaced zk', {}, 'unknown'],
  ['config rewritten /conf/zoo.cfg', {}, 'modelled'],
  ['config rewritten /conf/zoo.cfg', { setting: 'serverCnxnFactory=NettyServerCnxnFactory' }, 'unknown'],
  ['config rewritten /data/myid', {}, 'modelled'],
  ['config rewritten /data/myid', { myid: '' }, 'unknown'],
  [JAVA_ENV, { command: { ...ACCEPTED, flags: [] } }, 'unknown'],
  ['named replaced /conf/jaas', {}, 'modelled'],
  ['named replaced /conf/jmx.password', {}, 'unknown'],
  ['system replaced /lib/libc.so.6', {}, 'unknown'],
  ['system replaced /lib/libc.so.6', { packagesMs: 9 }, 'modelled'],
  ['system replaced /lib/libc.so.6', { packagesMs: 1 }, 'unknown'],
  ['system retouched /usr/bin/ps', {}, 'unknown'],
  ['names rewritten /etc/hosts', {}, 'modelled'],
  ['names retouched /etc/hosts', {}, 'unknown'],
  ['program replaced /usr/bin/java', {}, 'unknown'],
  ['program replaced /usr/bin/java', { command: ACCEPTED }, 'modelled'],
  ['program replaced /usr/bin/java', { command: { javaVerdict: { complaint: 'no' } } }, 'config.jvm-flag-invalid'],
  ['java rewritten /jdk/lib/tzdb.dat', { command: ACCEPTED }, 'unknown'],
  [JAVA_ENV, { command: ACCEPTED, added: ['-Xmx2g', '-Xms1g'] }, 'modelled'],
  [JAVA_ENV, { command: ACCEPTED, added: ['-javaagent:/a.jar'] }, 'unknown'],
  [JAVA_ENV, { command: { ...ACCEPTED, isPartial: true } }, 'unknown'],
  [JAVA_ENV, { command: ACCEPTED, javaEnv: 'ZOOPIDFILE=/run/zk/pid\n' }, 'unknown'],
])('"%s" with %j: %s', (input, evidence, expected) => {
  const outcome = judge(memberWith(input, evidence))
  expect(outcome.proof ?? outcome.fault ?? outcome.answer).toBe(expected)
  if (outcome.answer !== 'yes') expect(outcome.inputs).toEqual([input.split(' ')[2]])
})

test.each([
  ['Environment=A=1 \\\n  B=2\nLimitNOFILE=65536\nType=forking\n# LimitAS=1G', 'tried'],
  ['LimitNOFILE=16', 'does not apply LimitNOFILE'],
  ['Type=notify\nMemoryDenyWriteExecute=yes', 'does not apply Type, MemoryDenyWriteExecute'],
])('a trial with the changed drop-in %j: %s', (text, expected) => {
  const path = '/etc/systemd/system/zk.service.d/a.conf'
  const member = memberWith(`launcher replaced ${path}`, STARTED)
  member.survey.launchers.push({ path, status: 'read', content: `[Service]\n${text}\n` })
  const { proof, why } = judge(member)
  expect(proof ?? why).toContain(expected)
})

test('inputs that are hidden, or not compared, prove nothing and warn of nothing', () => {
  for (const inputs of [undefined, { changed: [], hidden: ['/lib'] }]) {
    const member = surveyedMember()
    member.survey.inputs = inputs
    expect(judge(member)).toEqual({ answer: 'unknown', why: expect.any(String) })
  }
})

test("a failed trial is refused with the server's own error, unless another check has the fault", () => {
  const failed = { ...judge(memberWith('library gone /lib/a.jar', FAILED)), question: 'start', server: 1 }
  expect(firstRefusal([failed], [])).toMatchObject({
    code: 'refused.config',
    why: expect.stringMatching(/would not start: no such jar.*\/lib\/a.jar is gone/),
  })
  const disk = { answer: 'no', fault: 'disk', question: 'disk' }
  expect(withoutRepeatedFaults([failed, { ...disk, server: 1 }])).toHaveLength(1)
  expect(withoutRepeatedFaults([failed, { ...disk, server: 2 }])).toHaveLength(2)
})

test('the pending changes name Java, the release, the heap and new flags, but no secret', () => {
  const added = ['-Xmx2g', '-Dzookeeper.ssl.keyStore.password=hunter2', '-cp', '/zk/lib/zookeeper-3.9.7.jar']
  const member = memberWith('', { added, command: { javaVersion: '25.0.1' } })
  member.survey.process.javaVersion = '1.8.0_402'
  member.survey.flags.push('-Xmx1g')
  expect(pendingText(pendingLaunch(member, nextStartFor(member)))).toBe(
    'Java 8 → 25, release 3.9.5 → 3.9.7, heap -Xmx1g → -Xmx2g, new flag -Dzookeeper.ssl.keyStore.password=[redacted]',
  )
})
