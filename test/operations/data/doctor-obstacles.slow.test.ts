/* One report of the doctor is enough to repair a directory with several faults. */
import { chmodSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { isHealthyResult } from '../../../src/operations/data/doctor/doctor.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { copyOf, doctor, EXTENDED_TYPES, repair } from '../../helpers/commands/data-doctor.ts'
import { runDoctor } from '../../helpers/oracles/server-start.ts'
import { sampled } from '../../helpers/runner/sample.ts'

const DAMAGES = {
  intact() {},
  compressed(file) {
    writeFileSync(`${file}.gz`, gzipSync(readFileSync(file)))
    rmSync(file)
  },
  'without magic number': (file) => writeFileSync(file, readFileSync(file).fill(0, 0, 4)),
}
const kinds = Object.keys(DAMAGES)
const COMBINATIONS = kinds.slice(1).flatMap((newest) => kinds.flatMap((a) => kinds.map((b) => [newest, a, b])))

test.each([['compressed', 'compressed', 'compressed'], ...sampled(COMBINATIONS, 5)])(
  'one plan repairs the logs, from the newest: %s, %s, %s',
  async (...damages) => {
    const directory = copyOf('3.8.6/standalone')
    const { lastZxid, digest } = (await doctor(directory.dir)).prediction
    // The start then needs several logs.
    directory.snapshot().remove()
    const files = damages.map((_, i) => directory.log(i).file)
    for (const [i, damage] of damages.entries()) DAMAGES[damage](files[i])
    await repair(directory.dir)
    const after = await doctor(directory.dir)
    expect([isHealthyResult(after), after.prediction]).toMatchObject([true, { lastZxid, digest }])
  },
)

test('faults behind the first are reported with it, and each repair before the last exits with 1', async () => {
  const member = copyOf('3.8.6/ensemble/server.3')
  member.write('log.2000000ff', '')
  member.write('acceptedEpoch', '')
  const { findings, remedies, followUps } = await doctor(member.dir)
  expect(findings.map(({ code }) => code)).toEqual(expect.arrayContaining(['log.empty', 'data.epoch-unreadable']))
  const exitCodes = []
  for (const { code } of [remedies[0], ...followUps]) {
    const flags = ['--zookeeper', '3.8.6', '--jvm-flag', EXTENDED_TYPES, '--execute']
    exitCodes.push([code, (await zkops(['data', 'repair', member.dir, '--remedy', code, ...flags])).exitCode])
  }
  expect(exitCodes).toEqual([
    ['log.empty', 1],
    ['epoch.repair', 0],
  ])
})

test('an invalid myid does not hide a fault in the data', async () => {
  const member = copyOf('3.8.6/ensemble/server.3')
  writeFileSync(join(member.dir, 'myid'), '3 \n')
  member.write('log.2000000ff', '')
  const { remedies, followUps } = await doctor(member.dir)
  expect([...remedies, ...followUps]).toMatchObject([
    { command: expect.stringMatching(/^echo 3 /) },
    { code: 'log.empty' },
  ])
})

test('a temporary epoch file that the member cannot overwrite is a fault', async () => {
  const member = copyOf('3.8.6/ensemble/server.3')
  member.write('acceptedEpoch.tmp', '')
  chmodSync(join(member.version2, 'acceptedEpoch.tmp'), 0o444)
  const asked = { role: 'quorum', dataDir: member.dir, logDir: member.dir, flags: [EXTENDED_TYPES.slice(2)] }
  expect((await runDoctor('3.8', asked)).prediction).toMatchObject({ outcome: 'refuses', reason: 'data.not-writable' })
})
