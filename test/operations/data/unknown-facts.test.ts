/* Changes whose outcome depends on a directory or release that the files do not reveal. */

import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { openInput } from '../../../src/input/open.ts'
import { showEpochs } from '../../../src/operations/data/epoch/inspect.ts'
import { planEpochRepair } from '../../../src/operations/data/epoch/repair.ts'
import { planPurge } from '../../../src/operations/data/purge.ts'
import { planRepair, type RepairOptions } from '../../../src/operations/data/repair/repair.ts'
import { planSeed } from '../../../src/operations/data/repair/seed.ts'
import { type BuildOptions, planBuild } from '../../../src/operations/snapshot/build/build.ts'
import type { Change } from '../../../src/support/change.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { isolatedCopy, scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const WORK = { juteMaxbuffer: 0xfffff, signal: new AbortController().signal, progress: noProgress }
const STANDALONE = join(FIXTURES, '3.8.6/standalone')
const MEMBER = join(FIXTURES, '3.8.6/ensemble/server.3')

const unknown = (fact: string, flag = '--log-dir') => ({
  code: 'refused.unknown-fact',
  why: expect.stringContaining(flag),
  counterexample: { fact, flag },
})

/** Copies parts of a fixture into a new volume. The keys are the names in the volume. */
function volume(parts: Readonly<Record<string, readonly string[]>>): string {
  const root = scratchDirectory()
  for (const [name, sources] of Object.entries(parts)) {
    for (const source of sources) cpSync(join(STANDALONE, source), join(root, name), { recursive: true })
  }
  return root
}

function build(location: string, options: Partial<BuildOptions> = {}): Promise<Change> {
  const output = join(scratchDirectory(), 'output')
  return planBuild({
    ...WORK,
    location,
    output,
    at: {},
    sessions: 'keep',
    compression: 'none',
    acceptLoss: false,
    ...options,
  })
}

async function repair(dir: string, options: Partial<RepairOptions> = {}): Promise<Change> {
  const given = { ...WORK, dir, server: undefined, jvmFlags: [], peers: [], acceptLoss: true }
  return (await planRepair({ ...given, ...options })).change
}

test('a build from snapshots whose logs were not found needs an explicit choice', async () => {
  const data = isolatedCopy(join(STANDALONE, 'data'))
  expect((await build(data)).refused).toEqual(unknown('dataLogDir'))
  for (const settled of [{ logDir: data }, { acceptLoss: true }, { at: { zxid: 0n } }]) {
    const { refused, findings } = await build(data, settled)
    expect([refused, findings[0]?.code]).toEqual([null, 'tree.no-logs'])
  }
  const complete = await build(data, { logDir: join(STANDALONE, 'datalog') })
  expect(complete).toMatchObject({ refused: null, plan: { base: { zxid: 0x73n } } })
})

test.each(['', '1', '2'])('currentEpoch "%s" is not judged without the logs', async (content) => {
  const data = isolatedCopy(join(MEMBER, 'data'))
  writeFileSync(join(data, 'version-2/currentEpoch'), content)
  const options = { ...WORK, directories: [data] }
  expect((await planEpochRepair(options)).refused).toEqual(unknown('dataLogDir'))
  expect((await showEpochs(options)).findings.map(({ code }) => code)).toContain('data.log-dir-unknown')
  const { refused, plan } = await planEpochRepair({ ...options, logDirs: [join(MEMBER, 'datalog')] })
  expect([refused, plan.steps.length]).toEqual([null, content === '2' ? 0 : 1])
})

test('no snapshot is written into a log directory whose dataDir was not found', { tags: ['slow'] }, async () => {
  const directory = join(volume({ log: ['datalog'] }), 'log')
  const seed = async (logDir?: string) =>
    planSeed({ ...WORK, location: await openInput({ directory, logDir }, 'server') })
  expect((await seed()).refused).toEqual(unknown('dataDir'))
  expect((await repair(directory)).refused).toEqual(unknown('dataDir'))
  expect(await seed(directory)).toMatchObject({ refused: null, findings: [] })
})

test('seeding a directory of logs under another name states the assumption', async () => {
  const location = await openInput({ directory: join(volume({ zk: ['datalog'] }), 'zk') }, 'server')
  expect(await planSeed({ ...WORK, location })).toMatchObject({
    refused: null,
    findings: [{ code: 'data.dir-unknown' }],
  })
})

test('nothing is changed while two directories could be the dataLogDir', async () => {
  const directory = join(volume({ data: ['data', 'datalog'], datalog: ['datalog'] }), 'data')
  expect((await planPurge({ ...WORK, directory, keep: 1 })).refused).toEqual(unknown('dataLogDir'))
  expect((await build(directory)).refused).toEqual(unknown('dataLogDir'))
  expect((await repair(directory)).refused).toEqual(unknown('dataLogDir'))
  expect((await planPurge({ ...WORK, directory, logDir: directory, keep: 1 })).refused).toBeNull()
})

test('a member is not wiped while its logs are unknown', async () => {
  const data = isolatedCopy(join(MEMBER, 'data'))
  expect((await repair(data, { remedy: 'data.resync' })).refused).toEqual(unknown('dataLogDir'))
})

test('logs that are healthy under 3.4 are seeded only for a given release', { tags: ['slow'] }, async () => {
  const directory = isolatedCopy(join(FIXTURES, '3.4.14/standalone/datalog'))
  expect((await repair(directory)).refused).toEqual({
    ...unknown('release', '--zookeeper'),
    why: expect.stringContaining('--zookeeper'),
  })
  expect(await repair(directory, { server: '3.8' })).toMatchObject({ refused: null, plan: { kind: 'data seed' } })
})

test('a new dataDir without version-2 is seeded from the logs next to it', { tags: ['slow'] }, async () => {
  const root = volume({ log: ['datalog'] })
  mkdirSync(join(root, 'data'))
  await (await repair(join(root, 'data'), { logDir: join(root, 'log') })).apply()
  expect(readdirSync(join(root, 'data/version-2'))).toEqual(['snapshot.73'])
})
