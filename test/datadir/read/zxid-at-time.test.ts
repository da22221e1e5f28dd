import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, expect, test } from 'vitest'
import { listLogs } from '../../../src/datadir/data-files.ts'
import { zxidAtTime, zxidTimes } from '../../../src/datadir/startup/zxid-times.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'

const root = mkdtempSync(join(tmpdir(), 'zkops-moments-'))
afterAll(() => rmSync(root, { recursive: true }))
const options = { juteMaxbuffer: 1_048_575, progress: noProgress, signal: new AbortController().signal }

test('finds the log that covers a time, even if compressed', async () => {
  const plain = join(root, 'plain')
  const packed = join(root, 'packed')
  for (const to of [plain, packed])
    cpSync(join(FIXTURES, '3.8.6/ensemble/server.1/datalog/version-2'), to, { recursive: true })
  const { logs } = await listLogs(plain)
  for (const { file } of (await listLogs(packed)).logs) {
    writeFileSync(`${file}.gz`, gzipSync(readFileSync(file)))
    rmSync(file)
  }
  const gzipped = (await listLogs(packed)).logs
  expect(gzipped).toHaveLength(logs.length)
  const moments = await zxidTimes(plain, options)
  expect(moments.length).toBeGreaterThan(1)
  for (const { atMs } of moments) {
    const zxid = await zxidAtTime(logs, atMs, options)
    expect(zxid).not.toBeNull()
    expect(await zxidAtTime(gzipped, atMs, options)).toBe(zxid)
  }
  expect(await zxidAtTime(gzipped, moments[0]!.atMs - 1, options)).toBeNull()
  expect(await zxidAtTime(gzipped, Date.now(), options)).toBe(moments.at(-2)!.zxid)
})
