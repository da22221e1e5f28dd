import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { changeLockFor } from '../../../src/change/files/change-lock.ts'
import { type InitOptions, planInit } from '../../../src/operations/data/init.ts'
import { run } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { loadEpochs } from '../../helpers/oracles/zookeeper.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-init-'))
afterAll(() => rmSync(folder, { recursive: true }))
const fresh = () => mkdtempSync(join(folder, 'case-'))

async function made(options: InitOptions) {
  const change = await planInit(options)
  expect(change.refused).toBe(null)
  const result = await change.apply()
  expect(result.verified.map(({ ok }) => ok)).not.toContain(false)
  return result
}

test('creates only myid and version-2 for a joining member', async () => {
  const data = join(fresh(), 'deep/data')
  await made({ directory: data, myid: 4, role: 'joiner' })
  expect(readdirSync(data).sort()).toEqual(['myid', 'version-2'])
  expect(readFileSync(join(data, 'myid'), 'utf8')).toBe('4\n')
})

test('uses the directories of a zoo.cfg, and puts the marker of a first member with the logs', async () => {
  const place = fresh()
  const config = join(place, 'zoo.cfg')
  writeFileSync(config, 'dataDir=data dir\ndataLogDir=logs\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n')
  const { undo } = await made({ config, myid: 2, role: 'first' })
  expect(readdirSync(join(place, 'data dir')).sort()).toEqual(['myid', 'version-2'])
  expect(readdirSync(join(place, 'logs')).sort()).toEqual(['initialize', 'version-2'])
  expect((await planInit({ config, myid: 2, role: 'first' })).refused?.code).toBe('refused.exists')
  expect((await run('sh', ['-c', undo!])).exitCode).toBe(0)
  expect(readdirSync(place)).toEqual(['zoo.cfg'])
  expect((await planInit({ config, myid: 9, role: 'first' })).refused?.code).toBe('refused.not-listed')
})

/** Who owns a directory and everything in it. */
const owners = (place: string) =>
  new Set(
    [place, ...readdirSync(place, { recursive: true, encoding: 'utf8' }).map((name) => join(place, name))].map(
      (one) => statSync(one).uid,
    ),
  )

describe.runIf(process.getuid?.() === 0)('run as root', () => {
  test('gives all new files the owner of the parent directory, also on a separate log disk', async () => {
    const [place, disk] = [fresh(), fresh()]
    chownSync(place, 4242, 4242)
    const change = await planInit({
      directory: join(place, 'a/b/data'),
      logDir: join(disk, 'logs'),
      myid: 1,
      role: 'first',
    })
    expect(change.findings).toEqual([])
    await change.apply()
    expect(owners(join(place, 'a'))).toEqual(new Set([4242]))
    expect(owners(join(disk, 'logs'))).toEqual(new Set([4242]))
  })

  test('warns if root owns all parent directories', async () => {
    const { findings } = await planInit({ directory: join(fresh(), 'my data'), myid: 1, role: 'joiner' })
    expect(findings.map(({ code }) => code)).toEqual(['data.root-owned'])
    expect(findings[0]!.remedy).toMatch(/chown -R zookeeper: '.*my data'$/)
  })
})

describe('refused, and nothing is changed', () => {
  test.each([
    ['a myid', (data: string) => writeFileSync(join(data, 'myid'), '1')],
    ['data', (data: string) => mkdirSync(join(data, 'version-2/log.1'), { recursive: true })],
    ['a marker', (data: string) => writeFileSync(join(data, 'initialize'), '')],
  ])('%s', async (_name, prepare) => {
    const data = fresh()
    prepare(data)
    const before = readdirSync(data, { recursive: true })
    const change = await planInit({ directory: data, myid: 1, role: 'joiner' })
    expect(change.refused?.code).toBe('refused.exists')
    await expect(change.apply()).rejects.toMatchObject({ code: 'refused' })
    expect(readdirSync(data, { recursive: true })).toEqual(before)
  })

  test('the path is a file', async () => {
    const data = join(fresh(), 'data')
    writeFileSync(data, '')
    await expect(planInit({ directory: data, myid: 1, role: 'first' })).rejects.toMatchObject({ code: 'input.missing' })
  })

  test('no directory is specified', async () => {
    await expect(planInit({ myid: 1, role: 'first' })).rejects.toMatchObject({ code: 'usage' })
  })
})

test('resumes after an interruption at any step', async () => {
  const data = join(fresh(), 'data')
  mkdirSync(join(data, 'version-2'), { recursive: true })
  writeFileSync(join(data, 'initialize'), '')
  const { stepsDone } = await made({ directory: data, myid: 1, role: 'first' })
  expect(stepsDone).toBe(1)
  expect(existsSync(join(data, 'myid'))).toBe(true)
})

test.each(FULL ? ['3.6.4', '3.7.2', '3.8.6', '3.9.7', '3.10.0'] : ['3.9.7'])(
  'with db.autocreate=false, a first member of %s may vote and a joining member may not',
  async (release) => {
    const cases = (['first', 'joiner'] as const).map((role) => ({ role, place: fresh() }))
    for (const { role, place } of cases) {
      await made({ directory: join(place, 'data'), logDir: join(place, 'logs'), myid: 1, role })
    }
    const places = cases.map(({ place }) => [join(place, 'data'), join(place, 'logs')] as const)
    const loaded = await loadEpochs(release, places, ['-Dzookeeper.db.autocreate=false'])
    expect(loaded.map(({ zxid }) => zxid)).toEqual(['0x0', '0xffffffffffffffff'])
    // consumed
    expect(existsSync(join(places[0]![1], 'initialize'))).toBe(false)
  },
)

test('refuses the second of two initializations', async () => {
  const data = join(fresh(), 'data')
  const planned = (myid: number) => planInit({ directory: data, myid, role: 'joiner' })
  const changes = [await planned(1), await planned(2)] as const
  const alone = await changeLockFor(data)
  await alone(() => expect(changes[0].apply()).rejects.toMatchObject({ code: 'refused.busy' }))
  expect(readdirSync(data)).toEqual([])
  await changes[0].apply()
  await expect(changes[1].apply()).rejects.toMatchObject({ code: 'refused.exists' })
  expect(readFileSync(join(data, 'myid'), 'utf8')).toBe('1\n')
  expect(readdirSync(data).sort()).toEqual(['myid', 'version-2'])
})
