import { copyFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { logsFrom } from '../../../src/datadir/data-files.ts'
import { restore } from '../../../src/datadir/read/restore.ts'
import type { RestorePoint } from '../../../src/datadir/read/restore-point.ts'
import { noProgress } from '../../../src/support/progress.ts'
import type { TreeKernel } from '../../../src/tree/kernel/tree-kernel.ts'
import { create, log, writeOldFile } from '../../helpers/builders/log.ts'
import { BASE, node, snapshot as snapshotBytes } from '../../helpers/builders/snapshot.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { createPlainTree } from '../../helpers/oracles/kernels/tree.ts'

const PLACE = join(FIXTURES, '3.9.5/standalone')
const LOGS = join(PLACE, 'datalog')

/** A copy of the fixture's snapshots. */
function snapshots(): string {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-restore-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  cpSync(join(PLACE, 'data'), folder, { recursive: true })
  return folder
}

const KERNELS = [
  ['wasm', undefined],
  ['plain', createPlainTree()],
] as const

const run = (
  places: readonly string[],
  until: RestorePoint = {},
  logs: readonly string[] = [LOGS],
  kernel?: TreeKernel,
) =>
  restore({
    ...(kernel && { tree: { kernel } }),
    snapshots: places,
    logs,
    until,
    juteMaxbuffer: 1_048_575,
    signal: new AbortController().signal,
    progress: noProgress,
  })

test('restores and verifies the newest snapshot and all later logs', async () => {
  const { snapshot, logs, sources, proof, rejected, stopped } = await run([PLACE.concat('/data')])
  expect(snapshot).toMatchObject({ zxid: 0x69n, digest: { zxid: 0x6an, version: 2 } })
  expect(rejected).toEqual([])
  expect(stopped).toBe(false)
  expect(logs.map(({ file }) => file.split('/').at(-1))).toEqual(['log.4a', 'log.6b'])
  expect(sources[0]).toMatch(/snapshot\.69$/)
  expect(proof).toMatchObject({
    fromZxid: 0x6an,
    toZxid: 0x73n,
    txns: 10,
    checked: 10,
    mismatches: 0,
    firstMismatch: null,
    snapshotDigest: 'right',
  })
})

test('restores up to a zxid from a snapshot that is not newer', async () => {
  const { snapshot, proof, rejected, stopped } = await run([snapshots()], { zxid: 0x40n })
  expect(snapshot!.zxid <= 0x40n).toBe(true)
  expect(proof).toMatchObject({ toZxid: 0x40n, firstMismatch: null })
  expect(stopped).toBe(true)
  expect(rejected).toEqual([])
})

test('skips a fuzzy snapshot that has changes after the restore point', async () => {
  // its digest is of 0x6a, so what it holds is not the tree of 0x69
  const { snapshot, rejected, proof } = await run([snapshots()], { zxid: 0x69n })
  expect(rejected).toMatchObject([{ reason: expect.stringContaining('0x6a') }])
  expect(snapshot!.zxid).toBe(0x49n)
  expect(proof).toMatchObject({ toZxid: 0x69n, firstMismatch: null })
})

test('restores up to a time, or up to the first record that matches a predicate', async () => {
  const whole = await run([snapshots()], { zxid: 0x50n })
  const timeMs = Number(whole.proof.lastTimeMs)
  const { proof } = await run([snapshots()], { timeMs })
  expect(proof.toZxid >= 0x50n).toBe(true)
  expect(Number(proof.lastTimeMs)).toBe(timeMs)
  const first = Number((await run([snapshots()], { zxid: 1n })).proof.lastTimeMs)
  const start = await run([snapshots()], { timeMs: first })
  expect(start.snapshot!.zxid).toBe(0n)
  expect(start.rejected.length).toBeGreaterThan(0)
  const until = await run([snapshots()], { before: ({ view, table }, i) => view.getInt32(table[2 * i]! + 40) === -11 })
  expect(until.tree.lookup('/app/members')).toBeDefined()
})

test('reports and skips a damaged newest snapshot', async () => {
  const folder = snapshots()
  const file = join(folder, 'version-2/snapshot.69')
  const bytes = readFileSync(file)
  bytes[500]! ^= 1
  writeFileSync(file, bytes)
  copyFileSync(join(PLACE, 'data/version-2/snapshot.49'), join(folder, 'version-2/snapshot.60.gz'))
  const { snapshot, rejected, tree } = await run([folder])
  expect(rejected).toMatchObject([{ file, reason: expect.stringMatching(/snapshot checksum/) }])
  expect(snapshot!.file).toBe(join(folder, 'version-2/snapshot.60.gz'))
  expect(tree.digest()).not.toBe(0n)
})

test.each(KERNELS)('a later server start does not change earlier points in time (%s)', async (_, kernel) => {
  const folder = snapshots()
  const file = join(folder, 'snapshot.1')
  // set at the start: the time of then, and the version of the configuration that it found
  const config = node('/zookeeper/config', { mzxid: 9n, mtimeMs: 1_790_000_000_000n })
  writeFileSync(file, snapshotBytes([...BASE, config, node('/a')]))
  const { snapshot } = await run([file], { timeMs: 1_780_000_000_000 }, [], kernel)
  expect(snapshot).toMatchObject({ zxid: 1n, highestZxid: 1n, highestTimeMs: 1_763_000_000_000n })
})

test('handles missing snapshots, snapshots that are too new, and missing logs', async () => {
  // logs that begin with the first transaction need none
  expect((await run([LOGS])).proof).toMatchObject({ fromZxid: 1n, checked: 106, firstMismatch: null })
  const later = join(snapshots(), 'later')
  cpSync(LOGS, later, { recursive: true })
  rmSync(join(later, 'version-2/log.1'))
  await expect(run([later], {}, [later])).rejects.toMatchObject({ code: 'input.no-snapshots' })
  await expect(run([join(PLACE, 'data/version-2/snapshot.69')], { zxid: 0x10n }, [later])).rejects.toMatchObject({
    code: 'input.no-snapshots',
  })
  await expect(run([join(PLACE, 'nothing')])).rejects.toMatchObject({ code: 'input.missing' })
  const { proof } = await run([snapshots()], {}, [])
  expect(proof).toMatchObject({ fromZxid: null, toZxid: 0x69n, txns: 0, snapshotDigest: 'waiting' })
})

test('a log that ends in damage ends the replay', async () => {
  const folder = snapshots()
  const logs = join(folder, 'logs')
  cpSync(LOGS, logs, { recursive: true })
  const file = join(logs, 'version-2/log.4a')
  const bytes = readFileSync(file)
  bytes[2000]! ^= 1
  writeFileSync(file, bytes)
  rmSync(join(folder, 'version-2/snapshot.69'))
  const { proof, findings } = await run([folder], {}, [logs])
  expect(proof.toZxid < 0x6an).toBe(true)
  expect(proof.firstMismatch).toBeNull()
  expect(findings.some(({ severity }) => severity === 'error')).toBe(true)
})

test('selects the logs that a server opens', () => {
  const log = (nameZxid: bigint) => ({ file: `log.${nameZxid}`, nameZxid, stray: false as const })
  const all = [1n, 5n, 9n].map(log)
  const from = (next: bigint) => logsFrom(all, next).map(({ nameZxid }) => nameZxid)
  expect([0n, 1n, 2n, 5n, 6n, 9n, 100n].map(from)).toEqual([
    [1n, 5n, 9n],
    [1n, 5n, 9n],
    [1n, 5n, 9n],
    [1n, 5n, 9n],
    [5n, 9n],
    [5n, 9n],
    [9n],
  ])
})

test('finds mismatches, the restore point and gaps if memory grows during a batch', {
  tags: ['slow'],
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-restore-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(
    join(folder, 'snapshot.1'),
    snapshotBytes(BASE, { blocks: { digest: { zxid: 0n, version: 2, value: 0n }, lastZxid: null } }),
  )
  const count = 40_000
  const long = 'n'.repeat(200)
  const txns = Array.from({ length: count }, (_, i) => create(BigInt(i + 2), `/${long}-${i}`, ''))
  const wrong = create(BigInt(count + 2), '/wrong', '', { digest: { version: 2, value: 7n } })
  const behindHole = create(BigInt(count + 10), '/behind', '')
  writeOldFile(join(folder, 'log.2'), log([...txns, wrong, behindHole]))
  const at = BigInt(count + 2)
  const whole = await run([folder], {}, [folder])
  expect(whole.tree.counts().nodes).toBe(BASE.length + count + 2)
  expect(whole.proof.firstMismatch).toMatchObject({ zxid: at, path: '/wrong' })
  expect(whole.findings).toMatchObject([{ code: 'log.gap', zxid: at + 8n }])
  const part = await run([folder], { zxid: at }, [folder])
  expect(part).toMatchObject({ stopped: true, nextZxid: at + 8n, findings: [], proof: { toZxid: at } })
})
