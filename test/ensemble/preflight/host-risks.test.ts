import { expect, test } from 'vitest'
import { InstallationRecord, unitOf } from '../../../src/datadir/installation/record.ts'
import { warningsOf } from '../../../src/ensemble/preflight/answer.ts'
import { bootFailureRisk, heapFits, startsAtBoot, volumesLast } from '../../../src/ensemble/preflight/host-risks.ts'
import { judgeMember } from '../../../src/ensemble/preflight/judge.ts'
import { parseSurvey } from '../../../src/hosts/survey/parse.ts'
import { surveyedMember } from '../../helpers/builders/preflight-member.ts'

const MIB = 2 ** 20
const EMPTY_DIR = '/pods/1/volumes/kubernetes.io~empty-dir/data'

/** `properties` are those of `systemctl show`. */
function unit(properties: string) {
  const lines = properties.split(' ').map((property) => `zk.service ${property.replace('=', ' ')}`)
  return unitOf(new InstallationRecord(lines.join('\n')), 'zk.service', undefined)
}
const surveyWith = (fields) => ({ ...surveyedMember().survey, ...fields })

test.each([
  ['UnitFileState=enabled WantedBy=multi-user.target', 'yes'],
  ['UnitFileState=generated WantedBy=graphical.target', 'yes'],
  ['UnitFileState=static WantedBy=multi-user.target', 'yes'],
  ['UnitFileState=disabled', 'no'],
  ['UnitFileState=static', 'no'],
  ['UnitFileState=generated', 'no'],
  ['UnitFileState=enabled-runtime WantedBy=multi-user.target', 'no'],
  ['UnitFileState=disabled WantedBy=multi-user.target', 'unknown'],
  ['UnitFileState=disabled RequiredBy=kafka.service', 'unknown'],
  ['UnitFileState=static TriggeredBy=zk.timer', 'unknown'],
])('whether a unit with %s starts at boot: %s', (properties, answer) => {
  expect(startsAtBoot(surveyWith({ units: [unit(properties)] })).answer).toBe(answer)
})

test('the start at boot is unknown without a unit, or if another unit may run the server', () => {
  expect(startsAtBoot(surveyWith({ units: [] })).answer).toBe('unknown')
  const units = [unit('UnitFileState=disabled')]
  expect(startsAtBoot(surveyWith({ units, hasUndecidedUnits: true })).answer).toBe('unknown')
})

test.each([
  [undefined, /emptied \/run and \/tmp: mock/, /RuntimeDirectory=/],
  ['/tmp/zookeeper', /loses its data .* \/tmp\/zookeeper$/, /^Use a persistent directory/],
])('a start that fails after a boot gets the remedy for its temporary data: %s', (temporaryData, problem, remedy) => {
  const risk = bootFailureRisk({ error: 'mock', temporaryData })
  expect(risk?.problem).toMatch(problem)
  expect(risk?.remedy).toMatch(remedy)
})

test.each([
  ['-Xmx1024m', 384, 'no'],
  ['-Xmx1024m -Xmx128m', 384, 'yes'],
  ['-Xmx512m', 1024, 'yes'],
  ['-Xmx512m -XX:MaxDirectMemorySize=512m', 1024, 'no'],
  ['-Xmx7g', 8192, 'no'],
  ['-XX:MaxRAMPercentage=50', 384, 'yes'],
])('whether %s fits into %i MiB: %s', (flags, mib, answer) => {
  expect(heapFits(surveyWith({ flags: flags.split(' '), memoryBytes: mib * MIB })).answer).toBe(answer)
})

test.each([{ memoryBytes: undefined }, { process: undefined }, { flagsComplete: false }])(
  'the fit of the heap is unknown with %o',
  (fields) => expect(heapFits(surveyWith(fields)).answer).toBe('unknown'),
)

test.each([
  ['8388608', 'max\n', 8192],
  ['8388608', `max\n${384 * MIB}\n9223372036854771712\n`, 384],
  ['', '', undefined],
])('the memory of a host with %s KiB and the limits %j is %s MiB', (detail, body, mib) => {
  const { memoryBytes } = parseSurvey({ sections: [{ kind: 'memory', detail, body, arrivedMs: 0 }], startedMs: 0 })
  expect(memoryBytes && memoryBytes / MIB).toBe(mib)
})

test.each([
  [EMPTY_DIR, 'no'],
  [`/var/lib/docker/volumes/${'0a'.repeat(32)}/_data`, 'no'],
  ['/var/lib/docker/volumes/logs/_data', 'yes'],
  [undefined, 'unknown'],
])('whether transaction logs on %s last: %s', (mountRoot, answer) => {
  expect(volumesLast(surveyWith({ dataLogDir: { path: '/logs', mountRoot } })).answer).toBe(answer)
})

test('the preflight warns of each risk, and leaves the heap to a roll that sets it', () => {
  const member = surveyedMember()
  member.survey.dataDir.mountRoot = EMPTY_DIR
  Object.assign(member.survey, { units: [unit('UnitFileState=disabled')], memoryBytes: 384 * MIB })
  for (const flags of [member.survey.flags, member.nextCommand.flags]) flags.push('-Xmx1g')
  const warnings = (fields = {}) => warningsOf(judgeMember({ ...member, ...fields })).map(({ message }) => message)

  expect(warnings().join('\n')).toMatch(/systemctl enable zk.service\n.*emptyDir.*\n.*1024 MiB.*384 MiB/)
  expect(judgeMember(member).filter(({ answer }) => answer === 'no')).toEqual([])
  expect(warnings({ changedFlags: ['-Xmx'] })).toHaveLength(2)
})

test('the preflight passes none of these questions without access to the host', () => {
  const answers = judgeMember({ ...surveyedMember(), survey: undefined })
  const unknowns = answers.filter(({ answer }) => answer === 'unknown').map(({ question }) => question)
  expect(unknowns).toEqual(expect.arrayContaining(['boot', 'memory', 'volume']))
})
