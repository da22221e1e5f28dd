/* The comparison of command lines. test/e2e/hosts/next-flags.hosts.test.ts predicts them with real launchers. */
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { firstRefusal } from '../../../src/ensemble/preflight/answer.ts'
import { nextStartFor } from '../../../src/ensemble/preflight/judge.ts'
import { judgeNextFlags } from '../../../src/ensemble/preflight/launcher.ts'
import { commandIn } from '../../../src/hosts/launcher/launcher-trace.ts'
import { listing, surveyedMember } from '../../helpers/builders/preflight-member.ts'

const wordsOf = (flags) => (Array.isArray(flags) ? flags : flags.split(' ').filter(Boolean))

function judge(running, next, { changedFlags = [], settings = '', ...command } = {}) {
  const member = surveyedMember(1, listing(1, 2, 3) + settings)
  member.survey.flags = wordsOf(running)
  const nextCommand = { ...member.nextCommand, flags: wordsOf(next), ...command }
  return judgeNextFlags({ id: 1, nextCommand, changedFlags }, nextStartFor(member))
}

const verdict = ({ answer, warning }) => (warning === undefined ? answer : `${answer}!`)
const KAFKA = { kind: 'kafka' }
const JUTE = '-Djute.maxbuffer=4000000'

test.each([
  [`-Xmx2g ${JUTE}`, `${JUTE} -Xmx2048m -cp /lib/a.jar`, {}, 'yes'],
  [JUTE, '', {}, 'no'],
  ['-Xmx1000m -Xmx2g', '-Xmx1000m', {}, 'no'],
  ['-Xmx128m', '-Xmx1000m', {}, 'no'],
  ['-Xmx2g', '', { kind: 'debian' }, 'no'],
  ['-Xmx2g', '-Xmx1000m -Xmx4g', {}, 'yes!'],
  ['-Xmx1000m', '-Xmx1000m -Xmx4g', {}, 'yes!'],
  ['', '-Xmx1000m', {}, 'yes'],
  ['-XX:+UseG1GC', '', {}, 'no'],
  ['-XX:+UseG1GC', '-XX:+UseZGC', {}, 'yes!'],
  ['-Xmx2g', '-Xmx512M -Xms512M', KAFKA, 'no'],
  ['-Xmx2g', '-Xmx512M', { ...KAFKA, environment: { KAFKA_HEAP_OPTS: '-Xmx512M' } }, 'yes!'],
  ['-XX:MaxGCPauseMillis=50', '-XX:MaxGCPauseMillis=20', KAFKA, 'no'],
  [
    '-XX:+DisableExplicitGC -Xloggc:/a -Dlog4j.configuration=a',
    '-Xlog:gc*:file=/b -XX:MaxInlineLevel=15',
    KAFKA,
    'yes',
  ],
  ['-Dzookeeper.log.dir=/old -Dzookeeper.root.logger=INFO', '-Dzookeeper.log.dir=/new', {}, 'yes'],
  ['-Dlog4j.configuration=a', '-Dlogback.configurationFile=b', {}, 'yes!'],
  ['-Xlog:gc:file=/gc-1.log -XX:HeapDumpPath=/1', '-Xlog:gc:file=/gc-2.log -XX:HeapDumpPath=/2', {}, 'yes'],
  ['-javaagent:/a/jmx-0.16.jar=7070', '-javaagent:/b/jmx-1.0.jar=7070', {}, 'yes!'],
  ['-javaagent:/a/jmx-0.16.jar=7070', '-javaagent:/a/other.jar', {}, 'no'],
  ['-Da=/zk/bin/../conf/a', '-Da=/zk/conf/a', {}, 'yes'],
  [['-Da="b"', '-XX:OnError=kill -9 %p'], '-Da=b -XX:OnError=kill -9 %p', {}, 'yes'],
  ['-Dzookeeper.snapCount=5', '', { settings: 'snapCount=5\n' }, 'yes'],
  [`-Xmx2g ${JUTE}`, '-Xmx1000m', { changedFlags: ['-Xmx', '-Djute.maxbuffer'] }, 'yes'],
  [`-Xmx2g ${JUTE}`, '-Xmx1000m', { changedFlags: ['-Xmx'] }, 'no'],
  ['-Xmx128m', '-Xmx1000m', { unpredictedNames: ['-Xmx'] }, 'yes'],
  ['', JUTE, {}, 'unknown'],
  [JUTE, '', { isPartial: true }, 'unknown'],
  [JUTE, JUTE, { isPartial: true }, 'yes'],
  [JUTE, JUTE, { mayChange: true }, 'unknown'],
  [JUTE, '', { mayChange: true }, 'no'],
])('from "%s" to "%s" with %j: %s', (running, next, options, expected) => {
  expect(verdict(judge(running, next, options))).toBe(expected)
})

test('the refusal names every lost flag without its secret, and --accept lifts it', () => {
  const outcome = judge(`-Xmx2g ${JUTE} -Dpassword=hunter2 -Dtoken=old`, '-Xmx1000m -Dtoken=new')
  const answers = [{ ...outcome, question: 'launcher', server: 1 }]
  const { code, why } = firstRefusal(answers, [])
  expect(code).toBe('refused.jvm-flags')
  expect(why).toContain(`-Xmx2g (the launcher's default is -Xmx1000m), ${JUTE}, -Dpassword=[redacted]`)
  expect(why).not.toMatch(/hunter2|=old|=new/)
  expect(firstRefusal(answers, ['jvm-flags'])).toBeNull()
})

test("no change between the recorded launchers of Apache's releases is reported", () => {
  const printed = JSON.parse(readFileSync(new URL('../../e2e/hosts/print-cmd.json', import.meta.url), 'utf8'))
  const commands = Object.values(printed).map((text) => commandIn(text.split('\n'), {}).flags)
  const verdicts = commands.flatMap((running) => commands.map((next) => verdict(judge(running, next))))
  expect(new Set(verdicts)).toEqual(new Set(['yes']))
})

test('a command line passes against itself, and never without one of its properties', async () => {
  const property = fc.tuple(fc.stringMatching(/^site\.[a-z]{1,5}$/), fc.string())
  const properties = fc.uniqueArray(property, { minLength: 1, selector: ([name]) => name })
  await fc.assert(
    fc.property(properties, (entries) => {
      const flags = entries.map(([name, value]) => `-D${name}=${value}`)
      expect([verdict(judge(flags, flags)), verdict(judge(flags, flags.slice(1)))]).toEqual(['yes', 'no'])
    }),
    { seed: 1 },
  )
})
