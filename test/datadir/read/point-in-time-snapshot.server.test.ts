/* The tree of a moment, read as if it were a snapshot. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { adler32 } from '../../../src/formats/checksum/adler32.ts'
import { planConvert } from '../../../src/operations/snapshot/convert/convert.ts'
import { dumpSnapshot } from '../../../src/operations/snapshot/dump.ts'
import { lintSnapshot } from '../../../src/operations/snapshot/lint/lint.ts'
import { verifySnapshot } from '../../../src/operations/snapshot/verify.ts'
import { nodeJson } from '../../../src/render/snapshot/json.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { loadWithServer } from '../../helpers/oracles/zookeeper.ts'

const DATA = join(FIXTURES, '3.9.5/standalone/data')
const LOGS = join(FIXTURES, '3.9.5/standalone/datalog')
const COMMON = { juteMaxbuffer: 1_048_575, signal: new AbortController().signal, progress: noProgress }
const CONVERT = { ...COMMON, keep: [], prune: [], sessions: 'keep' } as const

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-moment-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

/** A snapshot, and logs behind a hole. */
function holed(): string {
  const folder = scratch()
  cpSync(join(DATA, 'version-2/snapshot.49'), join(folder, 'snapshot.49'))
  cpSync(join(LOGS, 'version-2/log.6b'), join(folder, 'log.6b'))
  return folder
}

type Place = Partial<Parameters<typeof dumpSnapshot>[0]>

async function nodes(place: Place): Promise<readonly string[]> {
  const lines: string[] = []
  for await (const part of dumpSnapshot({ ...COMMON, ...place })) {
    if (part.kind !== 'nodes') continue
    for (let row = 0; row < part.count; row++) lines.push(JSON.stringify(nodeJson(part, row, { data: true })))
  }
  return lines.sort()
}

test('the tree at 0x49 equals the snapshot that the server wrote at that zxid', async () => {
  const folder = scratch()
  cpSync(join(DATA, 'version-2/snapshot.0'), join(folder, 'snapshot.0'))
  // usage beside quotas is counted by each server for itself
  const shared = async (place: Place) => (await nodes(place)).filter((line) => !line.includes('/zookeeper_stats"'))
  const written = await shared({ location: join(DATA, 'version-2/snapshot.49') })
  expect(written.length).toBeGreaterThan(30)
  const restored = await shared({ location: folder, logDir: LOGS, at: { zxid: 0x49n } })
  expect(restored.filter((line, i) => line !== written[i])).toEqual([])
  expect(restored.length).toBe(written.length)
})

test('convert writes a loadable snapshot of that point in time, with its digest', async () => {
  const files: string[] = []
  const at = { zxid: 0x40n }
  for (const compression of ['none', 'gzip', 'snappy'] as const) {
    const output = join(scratch(), 'out')
    const change = await planConvert({ ...CONVERT, location: DATA, logDir: LOGS, at, output, compression })
    expect(change).toMatchObject({ refused: null, plan: { base: { zxid: 0x40n, fuzzy: null } } })
    await change.apply()
    files.push(change.plan.steps[0]!.target)
  }
  const expected = await nodes({ location: DATA, logDir: LOGS, at })
  for (const file of files) {
    expect(await nodes({ location: file })).toEqual(expected)
    const { verdict, digest } = await verifySnapshot({ ...COMMON, location: file, digest: true })
    expect([verdict, digest]).toMatchObject(['valid', { match: true, zxid: 0x40n }])
  }
  const loaded = await loadWithServer('3.9.7', files)
  expect(loaded.map(({ outcome, nodes }) => [outcome, nodes])).toEqual(files.map(() => ['loads', expected.length]))
})

test('refuses to convert a tree that the logs contradict', async () => {
  const output = join(scratch(), 'out')
  const change = await planConvert({ ...CONVERT, location: holed(), at: {}, output })
  expect(change.refused).toMatchObject({ code: 'refused.not-proved', counterexample: { finding: 'tree.hole' } })
})

test('dump and convert also use the latest tree of a directory', async () => {
  const folder = scratch()
  for (const from of [DATA, LOGS]) cpSync(join(from, 'version-2'), folder, { recursive: true })
  expect(await nodes({ location: folder })).toEqual(await nodes({ location: folder, at: {} }))
  const { plan } = await planConvert({ ...CONVERT, location: folder, output: join(folder, 'out') })
  expect(plan.base.zxid).toBe(0x73n)
})

test('verify: checks the snapshot for a point in time and the logs after it', async () => {
  const whole = await verifySnapshot({ ...COMMON, location: DATA, logDir: LOGS, at: {}, digest: true })
  expect(whole).toMatchObject({ verdict: 'valid', nameZxid: 0x69n, proof: { toZxid: 0x73n, checked: 10 } })
  const { verdict, proof, findings } = await verifySnapshot({ ...COMMON, location: holed(), at: {}, digest: true })
  expect([verdict, findings.map(({ code }) => code)]).toEqual(['damaged', ['tree.hole', 'tree.digest']])
  expect(proof).toMatchObject({ firstMismatch: { zxid: 0x6bn } })
  // nothing is proved of what was not asked for
  expect(await verifySnapshot({ ...COMMON, location: DATA, digest: true })).not.toHaveProperty('proof')
})

test('verify: an outdated digest is not damage if the logs verify the tree', async () => {
  const location = scratch()
  const bytes = readFileSync(join(FIXTURES, 'examples/snapshot.184'))
  // its digest, and the seals behind it and behind the last zxid
  bytes[bytes.length - 35]! ^= 1
  for (const at of [bytes.length - 34, bytes.length - 13]) {
    bytes.writeBigInt64BE(BigInt(adler32(bytes.subarray(0, at))), at)
  }
  writeFileSync(join(location, 'snapshot.184'), bytes)
  expect((await verifySnapshot({ ...COMMON, location, digest: true })).verdict).toBe('damaged')
  cpSync(join(FIXTURES, 'examples/log.185'), join(location, 'log.185'))
  expect(await verifySnapshot({ ...COMMON, location, at: {}, digest: true })).toMatchObject({
    verdict: 'valid',
    serverAccepts: true,
    findings: [{ code: 'snapshot.digest-mismatch', severity: 'info' }],
  })
})

test('verify: reports a damaged snapshot even if the tree cannot be restored', async () => {
  const location = scratch()
  const file = join(location, 'snapshot.184')
  writeFileSync(file, readFileSync(join(FIXTURES, 'examples/snapshot.184')).subarray(0, 20_000))
  const damaged = { verdict: 'damaged', file, proof: null }
  expect(await verifySnapshot({ ...COMMON, location, at: {} })).toMatchObject(damaged)
  expect(await verifySnapshot({ ...COMMON, location: file, at: {} })).toMatchObject(damaged)
  cpSync(join(FIXTURES, 'examples/log.1'), join(location, 'log.1'))
  expect(await verifySnapshot({ ...COMMON, location, at: {} })).toMatchObject(damaged)
  await expect(verifySnapshot({ ...COMMON, location: holed(), at: { zxid: 1n } })).rejects.toMatchObject({
    code: 'input.no-snapshots',
  })
})

test('lint: checks the latest tree of a directory, without file offsets', async () => {
  const folder = scratch()
  cpSync(join(DATA, 'version-2'), folder, { recursive: true })
  const alone = await lintSnapshot({ ...COMMON, location: folder })
  expect(alone).toMatchObject({ logs: [], zxid: 0x69n })
  cpSync(join(LOGS, 'version-2'), folder, { recursive: true })
  const latest = await lintSnapshot({ ...COMMON, location: folder })
  expect(latest).toMatchObject({ zxid: 0x73n, nodes: (await nodes({ location: folder, at: {} })).length })
  expect(latest.logs.length).toBeGreaterThan(0)
  expect(latest.findings.length).toBeGreaterThan(0)
  for (const finding of latest.findings) expect(finding).not.toHaveProperty('offset')
  // a hole is one of the findings
  expect((await lintSnapshot({ ...COMMON, location: holed() })).findings[0]).toMatchObject({ code: 'tree.hole' })
})
