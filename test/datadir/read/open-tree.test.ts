import { copyFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { parseTreePointInTime } from '../../../src/cli/flags/tree.ts'
import type { OpenTreeOptions } from '../../../src/datadir/read/open-tree.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { create, log } from '../../helpers/builders/log.ts'
import { openTree } from '../../helpers/commands/open-input.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { isolatedCopy } from '../../helpers/fixtures/volumes.ts'

const PLACE = join(FIXTURES, '3.9.5/standalone')
const DATA = join(PLACE, 'data')
const LOGS = join(PLACE, 'datalog')

const open = (location: string | undefined, more: Partial<OpenTreeOptions> = {}) =>
  openTree({ location, juteMaxbuffer: 1_048_575, signal: new AbortController().signal, progress: noProgress, ...more })

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-open-tree-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

test('opens a single snapshot without the files next to it', async () => {
  const file = join(DATA, 'version-2/snapshot.49')
  const { zxid, logs, sources, digests, replay, snapshot } = await open(file)
  expect({ zxid, logs, sources, digests, file: snapshot!.file }).toEqual({
    zxid: 0x49n,
    logs: [],
    sources: [file],
    digests: true,
    file,
  })
  expect(replay).toMatchObject({ txns: 0, fromZxid: null })
  await expect(open(file, { at: { zxid: 0x49n } })).rejects.toMatchObject({ code: 'usage' })
})

test('replays the given log directory onto a snapshot', async () => {
  const { zxid, logs, replay } = await open(join(DATA, 'version-2/snapshot.49'), {
    logDir: LOGS,
    at: { zxid: 0x50n },
  })
  expect({ zxid, logs }).toEqual({ zxid: 0x50n, logs: [join(LOGS, 'version-2/log.4a')] })
  expect(replay).toMatchObject({ txns: 7, checked: 7, firstMismatch: null })
})

test('opens a directory at a point in time from the newest snapshot and later logs', async () => {
  const latest = await open(DATA, { logDir: LOGS })
  expect(latest).toMatchObject({ zxid: 0x73n, digests: true, findings: [] })
  expect(latest.timeMs).toBe(Number(latest.replay.lastTimeMs))
  const past = await open(DATA, { logDir: LOGS, at: { zxid: 0x40n } })
  expect(past.zxid).toBe(0x40n)
  const then = await open(DATA, { logDir: LOGS, at: { timeMs: past.timeMs! } })
  expect(then.zxid! >= 0x40n).toBe(true)
})

test('uses the newest snapshot of a directory without logs, but requires requested logs', async () => {
  const alone = await open(isolatedCopy(DATA))
  expect(alone).toMatchObject({ zxid: 0x69n, logs: [], findings: [{ code: 'tree.no-logs', severity: 'info' }] })
  await expect(open(DATA, { logDir: DATA })).rejects.toMatchObject({ code: 'input.no-logs' })
})

test('a configured log directory may be empty, as after a snapshot sync', async () => {
  const folder = scratch()
  cpSync(DATA, join(folder, 'data'), { recursive: true })
  mkdirSync(join(folder, 'datalog/version-2'), { recursive: true })
  const config = join(folder, 'zoo.cfg')
  writeFileSync(config, 'dataDir=data\ndataLogDir=datalog\n')
  for (const named of [{ config }, { location: config }, { location: join(folder, 'data') }]) {
    const { zxid, logs, findings } = await open(named.location, { config: named.config })
    expect({ zxid, logs, codes: findings.map(({ code }) => code) }).toEqual({
      zxid: 0x69n,
      logs: [],
      codes: ['tree.no-logs'],
    })
  }
})

test('reports a point in time inside a gap in the logs', async () => {
  const folder = scratch()
  const put = (zxids: readonly bigint[]) =>
    writeFileSync(
      join(folder, `log.${zxids[0]!.toString(16)}`),
      log(
        zxids.map((zxid) => create(zxid, `/${zxid}`)),
        32,
      ),
    )
  put([1n, 2n, 3n])
  put([9n, 10n])
  const at = async (moment: string) => {
    const { zxid, findings } = await open(folder, { at: parseTreePointInTime(moment, Date.now()) })
    return { zxid, findings: findings.map(({ code, severity, zxid }) => ({ code, severity, zxid })) }
  }
  const hole = [{ code: 'tree.hole', severity: 'error', zxid: 3n }]
  expect(await at('0x5')).toEqual({ zxid: 3n, findings: hole })
  expect(await at('before 0x9')).toEqual({ zxid: 3n, findings: hole })
  expect(await at('0x3')).toEqual({ zxid: 3n, findings: [] })
  expect(await at('0x2')).toEqual({ zxid: 2n, findings: [] })
})

test('reports a point in time after the end, and a gap before the logs', async () => {
  const short = await open(DATA, { logDir: LOGS, at: { zxid: 0x99n } })
  expect(short.findings).toMatchObject([{ code: 'tree.short', zxid: 0x73n }])
  const folder = scratch()
  cpSync(join(DATA, 'version-2/snapshot.49'), join(folder, 'snapshot.49'))
  cpSync(join(LOGS, 'version-2/log.6b'), join(folder, 'log.6b'))
  expect((await open(folder)).findings).toMatchObject([{ code: 'tree.hole', zxid: 0x6bn }, { code: 'tree.digest' }])
})

test('skips a damaged snapshot in a directory, but fails if it is named explicitly', async () => {
  const folder = scratch()
  cpSync(join(DATA, 'version-2'), folder, { recursive: true })
  const file = join(folder, 'snapshot.69')
  const bytes = readFileSync(file)
  bytes[500]! ^= 1
  writeFileSync(file, bytes)
  const { findings, zxid } = await open(folder)
  expect(findings).toMatchObject([
    { code: 'tree.no-logs' },
    { code: 'snapshot.passed-over', severity: 'warning', file },
  ])
  expect(zxid).toBe(0x49n)
  await expect(open(file)).rejects.toMatchObject({ code: 'input.damaged-snapshot', file })
})

test('reads the zxid of a renamed snapshot from its contents', async () => {
  const folder = scratch()
  copyFileSync(join(DATA, 'version-2/snapshot.69'), join(folder, 'copy'))
  expect((await open(join(folder, 'copy'))).zxid).toBe((await open(join(folder, 'copy'))).snapshot!.lastZxid)
  await expect(open(join(folder, 'none'))).rejects.toMatchObject({ code: 'input.missing' })
})

test('replays from the first transaction if no snapshot is old enough, as with 3.4 data', async () => {
  const location = join(FIXTURES, '3.4.14/standalone')
  const folder = scratch()
  cpSync(join(location, 'datalog'), folder, { recursive: true })
  const alone = await open(folder)
  expect(alone).toMatchObject({ snapshot: null, digests: false, findings: [] })
  const all = await open(join(location, 'data'), { logDir: join(location, 'datalog') })
  expect(alone.zxid).toBe(all.zxid)
  // 3.4 has no /zookeeper/config
  expect(alone.tree.kernel.rows().length).toBe(all.tree.kernel.rows().length)
  expect(alone.tree.lookup('/zookeeper/config')).toBeUndefined()
  expect(alone.tree.acls().size).toBe(all.tree.acls().size)
  expect(
    (await open(join(location, 'data'), { logDir: join(location, 'datalog'), at: { zxid: 0x10n } })).snapshot,
  ).toBeNull()
  // a log from the middle of a history is none to begin with
  rmSync(join(folder, 'version-2/log.1'))
  await expect(open(folder)).rejects.toMatchObject({ code: 'input.no-snapshots' })
})

test('parses points in time', () => {
  expect(parseTreePointInTime('latest', 0)).toEqual({})
  expect(parseTreePointInTime('0x10', 0)).toEqual({ zxid: 16n })
  expect(parseTreePointInTime('16', 0)).toEqual({ zxid: 16n, hexReading: 0x16n })
  expect(parseTreePointInTime('2m', 300_000)).toEqual({ timeMs: 180_000 })
  expect(parseTreePointInTime('2026-01-01T00:00:00Z', 0)).toEqual({ timeMs: Date.UTC(2026, 0, 1) })
  expect(parseTreePointInTime('before 0x1f', 0)).toEqual({ beforeZxid: 0x1fn })
  expect(parseTreePointInTime('before delete /a b', 0)).toEqual({ beforeDelete: '/a b' })
  const wrong = [
    '',
    'x',
    '0xg',
    '-1',
    'now',
    'before',
    'before delete',
    'before delete a',
    'before /a',
    '1f',
    'after 0x1',
  ]
  for (const one of wrong) expect(() => parseTreePointInTime(one, 0), one).toThrow(/invalid point in time/)
})

test('opens the tree just before a deletion', async () => {
  const path = '/app/queue/item-0000000001'
  const { tree, zxid } = await open(join(FIXTURES, 'examples'), { at: { beforeDelete: path } })
  expect(zxid).toBe(0xfn)
  expect(tree.lookup(path)).toBeDefined()
  const never = open(join(FIXTURES, 'examples'), { at: { beforeDelete: '/app' } })
  await expect(never).rejects.toMatchObject({ code: 'input.not-deleted' })
})

test('snapshots that are too new are reported in one finding', async () => {
  const { timeMs } = await open(DATA, { logDir: LOGS, at: { zxid: 0x5n } })
  const { findings } = await open(DATA, { logDir: LOGS, at: { timeMs: timeMs! } })
  const skipped = findings.filter(({ code }) => code === 'snapshot.passed-over')
  expect(skipped).toMatchObject([{ severity: 'info', message: expect.stringMatching(/^\d snapshots are newer/) }])
})
